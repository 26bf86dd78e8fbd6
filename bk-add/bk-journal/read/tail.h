/*
 * tail.h - the journalctl that follows the whole journal for -F.
 *
 * Its output waits in a pipe until the position has passed it. The process can miss
 * entries, so it supplies only those that merge.h expects, or that a vacuum has deleted.
 * Only unbroken output proves that it has missed none, so it filters only in a flood.
 */
#ifndef ADD_JOURNAL_TAIL_H
#define ADD_JOURNAL_TAIL_H

#include "bk-add/bk-journal/filter.h"
#include "bk-add/bk-journal/read/outline.h"

/* More omitted entries than this between two renewals cost more than searches do. */
#define TAIL_FLOOD 1000

struct tail {
	struct journalctl child; /* The caller sets its public members. */
	struct filter *filter;   /* The caller sets this member. */
	bool filters;            /* True if the process applies the matches. */
	bool omits; /* True if they omit the entry of tail_peek(). */
	/* The last entry that the matches or --omit have discarded. */
	struct stamp omitted;
	/* The entries that the matches have discarded since the last renewal, and
	 * passed.number at the last periodic renewal. */
	uint64_t nomitted, renewed_at;
	uint64_t missed; /* The number of an entry that is overdue, or 0. */
	/* The position, or a later entry that was supplied or omitted. */
	struct stamp passed;
	/* True if the sequence numbers from the position to `passed` have a gap. */
	bool has_gap;
};

/* Start the process, unless it is running. */
void tail_start(struct tail *t);
/* Replace the process if it has missed an entry, or if a flood has begun or ended. */
void tail_renew(struct tail *t);
/* End the process, and discard its entries. */
void tail_stop(struct tail *t);
/* Discard the entries up to the cursor of the position. */
void tail_advance(struct tail *t, const char *cursor);
/* Get the first entry after t->passed, without waiting or consuming it. */
bool tail_peek(struct tail *t, struct stamp *entry);
/* Find the next wanted entry that precedes all that the journal has of its boot.
 * It is the next line of t->child, which the caller must consume. */
bool tail_next(struct tail *t, const struct outline *o, struct stamp *entry);

#endif
