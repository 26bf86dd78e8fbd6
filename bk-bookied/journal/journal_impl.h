/*
 * journal_impl.h - the state that journal.c and journal_append.c share. It
 * belongs to the event loop thread.
 */
#ifndef BOOKIE_JOURNAL_IMPL_H
#define BOOKIE_JOURNAL_IMPL_H

#include "bk-bookied/journal/journal.h"
#include "bk-bookied/journal/segment.h"
#include "bk-bookied/journal/spares.h"
#include "bk-bookied/journal/syncer.h"

struct journal {
	struct journal_events events;
	void *arg;
	struct bk_wake *wake;
	struct spares *spares;
	struct syncer *syncer;
	struct segment_list live; /* Segments in use, oldest first. */
	struct segment *current;  /* Segment being appended to, or NULL. */
	struct slot *filling;
	size_t limit; /* Size limit of the open batch. */
	/* The open batch was offered to the syncer thread, which may take it at
	 * any time. */
	bool offered;
	uint64_t offered_number;
	uint64_t next;     /* Number of the next batch. */
	uint64_t reported; /* Last position passed to synced(). */
	uint64_t checkpoint;
	bool full;
	bool refused; /* An append was refused, so a capacity() event is due. */
	bool failed;
};

/* Deliver the failed(), synced() and capacity() events that are due. */
void journal_deliver(struct journal *j);
/* Close the open batch, if any, and queue it for writing. */
void journal_push(struct journal *j);

#endif
