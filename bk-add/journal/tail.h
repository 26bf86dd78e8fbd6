/*
 * tail.h - the journalctl that follows and filters the whole journal for -F.
 *
 * Its output waits in a pipe until the position has passed it. The process can miss
 * entries, so it supplies only those that merge.h expects, or that a vacuum has deleted.
 */
#ifndef ADD_JOURNAL_TAIL_H
#define ADD_JOURNAL_TAIL_H

#include "bk-add/journal/outline.h"

struct tail {
	struct journalctl child; /* The caller sets its public members. */
	uint64_t missed; /* The number of an entry that is overdue, or 0. */
	/* The position, or a later entry that tail_next() has passed. */
	struct stamp passed;
	/* True if the sequence numbers from the position to `passed` have a gap. */
	bool has_gap;
};

/* Start the process, unless it is running and has missed no entry. */
void tail_start(struct tail *t);
/* End the process, and discard its entries. */
void tail_stop(struct tail *t);
/* Discard the entries up to the cursor of the position. */
void tail_advance(struct tail *t, const char *cursor);
/* Get the first entry after t->passed, without waiting or consuming it. */
bool tail_peek(struct tail *t, struct stamp *entry);
/* Find the next entry that precedes all that the journal has of its boot.
 * It is the next line of t->child, which the caller must consume. */
bool tail_next(struct tail *t, const struct outline *o, struct stamp *entry);
/* Return whether tail_next() has passed every entry between the position and the files. */
bool tail_has_closed_gap(const struct tail *t, const struct outline *o);

#endif
