/*
 * outliers.h - separates the far outliers among a ledger's timestamps from its main range.
 *
 * One entry from a clock in the year 2000 makes the bounds and the lag in BK_TIMES_KEY
 * useless for a search. An entry is an outlier if it is more than BK_OUTLIER_MS older than
 * an earlier entry, or if a later entry exceeds all before it by that much.
 */
#ifndef BK_OUTLIERS_H
#define BK_OUTLIERS_H

#include <stdbool.h>
#include <stdint.h>

struct bk_ledger_meta;

/* The value is "ENTRIES MAX MAIN LAG". Release 0.5.0 keeps it when it appends to a parked
 * ledger, so it is valid only for a ledger with exactly ENTRIES entries. */
#define BK_OUTLIERS_KEY "bk.outliers"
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
/* Return false, and leave *o alone, unless `m` has a valid record for this many entries. */
bool bk_outliers_get(const struct bk_ledger_meta *m, int64_t entries,
    struct bk_outliers *o);
/* Record the outliers, if there are any. A failure only makes searches slower. */
void bk_outliers_set(struct bk_ledger_meta *m, int64_t entries,
    const struct bk_outliers *o);

#endif
