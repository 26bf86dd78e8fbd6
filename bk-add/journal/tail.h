/*
 * tail.h - keeps the newest entries for -F, in case a vacuum deletes them before a round.
 *
 * One journalctl follows the whole journal, and its output waits in a pipe until the
 * position has passed it. That process can miss entries, so it supplies only those that
 * no file has any longer.
 */
#ifndef ADD_JOURNAL_TAIL_H
#define ADD_JOURNAL_TAIL_H

#include "bk-add/journal/filter.h"
#include "bk-add/journal/outline.h"

struct tail {
	/* The caller sets `filter` and the public members of `child`. */
	struct journalctl child;
	struct filter *filter;

	/* The position, or a later entry that tail_next() has passed. */
	struct stamp passed;
	/* True if the sequence numbers from the position to `passed` have a gap. */
	bool has_gap;
};

/* Start the process, unless it is running. */
void tail_start(struct tail *t);
/* End the process, and discard its entries. */
void tail_stop(struct tail *t);
/* Discard the entries up to the cursor of the position. */
void tail_advance(struct tail *t, const char *cursor);
/* Find the next entry that passes the filter and precedes all that the journal has of
 * its boot. It is the next line of t->child, which the caller must consume. */
bool tail_next(struct tail *t, const struct outline *o, struct stamp *entry);
/* Return whether tail_next() has passed every entry between the position and the files. */
bool tail_has_closed_gap(const struct tail *t, const struct outline *o);

#endif
