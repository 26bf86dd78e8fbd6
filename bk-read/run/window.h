/*
 * window.h - the period of --since and --until, and how far a source has got in it.
 *
 * The window includes its start and excludes its end. The selection sets it up for
 * each ledger, the filter applies it to entries, and the reader waits no longer
 * than it lasts.
 */
#ifndef READ_WINDOW_H
#define READ_WINDOW_H

#include "bk-read/conf/options.h"

struct window {
	const struct options *o;
	/* The value of --since, or INT64_MIN if a saved cursor position
	 * overrides that option. */
	int64_t since;
	int64_t skip; /* How many more entries -n +N has to skip. */
	/* True if all remaining entries of the current ledger are too new for
	 * --until. */
	bool past_until;
	/* The first entry of the current ledger that can set `past_until`.
	 * Earlier entries that are too new are followed by matching ones. */
	int64_t final_from;
	int64_t too_new; /* The entry at which `past_until` was set. */
	int64_t latest;  /* The time of the last entry that was not too new. */
};

/* Returns whether the clock of this host decides when -f or -F ends. The writer's
 * clock decides if it was already ahead at the last entry before --until. */
bool window_uses_own_clock(const struct window *w);
/* Returns whether -f or -F reads on after an entry that is too new. Before the
 * time of --until, such an entry can only come from a clock that is ahead. */
bool window_is_ongoing(const struct window *w);
/* Returns whether -f or -F can stop, because the time of --until and a short
 * grace period have passed. */
bool window_expired(const struct window *w);
/* Returns how many more milliseconds -f or -F must wait for entries that are
 * older than --until. */
int64_t window_time_left(const struct window *w);
/* Returns whether an entry is within the window, and notes if it ends the window. */
bool window_admits(struct window *w, const struct bk_read_entry *e);
/* Returns whether a time is later than a difference between clocks can explain. */
bool window_is_future(int64_t time_ms);

#endif
