/*
 * time_moves.h - keeps the times of --line-time ascending within each ledger. This is
 * used only in clusters that do not allow lagged ledgers.
 */
#ifndef ADD_TIME_MOVES_H
#define ADD_TIME_MOVES_H

#include "bk-add/writer/conf/options.h"

/* The most ledgers that steps back in time may start within a minute. */
#define TIME_STEPS_MAX 10

struct time_moves {
	const struct options *o;
	int64_t previous_ms;
	/* The last time in a continued ledger, until an entry is accepted, or 0. */
	int64_t parked_ms;
	/* The monotonic times at which the latest steps stop counting. */
	int64_t steps[TIME_STEPS_MAX];
	unsigned oldest_step;
	bool has_moved_far; /* A time was moved by more than a minute. */
};

/* See time_order_choose() and time_order_choose_many(). */
int64_t time_moves_choose(struct time_moves *t,
    const struct bk_entry_time *time);
size_t time_moves_choose_many(const struct time_moves *t,
    const struct bk_split_entry *cuts, size_t n, int64_t *times_ms);

#endif
