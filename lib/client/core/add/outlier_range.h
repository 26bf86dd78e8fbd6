/*
 * outlier_range.h - separates the far outliers among a ledger's times from its main range.
 *
 * One entry from a clock in the year 2000 makes the bounds and the lag in BK_TIMES_KEY
 * useless for a search. An entry is an outlier if it is more than BK_OUTLIER_MS older than
 * an earlier entry, or if a later entry exceeds all before it by that much.
 */
#ifndef BK_OUTLIER_RANGE_H
#define BK_OUTLIER_RANGE_H

#include <stdint.h>

#define BK_OUTLIER_MS (INT64_C(30) * 24 * 3600 * 1000)

struct bk_outliers {
	/* The highest time of an outlier, or 0 if there is none. */
	int64_t max_ms;
	/* The lowest time and the largest lag of the other entries. */
	int64_t main_ms, lag_ms;
};

/* Account for an entry that follows entries with times up to `max_ms`, which is 0 if there
 * are none. The call is needless if the entry is newer by at most BK_OUTLIER_MS. */
void bk_outliers_note(struct bk_outliers *o, int64_t max_ms, int64_t time_ms);

#endif
