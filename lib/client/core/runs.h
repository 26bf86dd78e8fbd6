/*
 * runs.h - a set of entry ids, stored as runs (ranges of consecutive ids).
 *
 * It describes, for example, the entries that a bookie has or lacks. The runs
 * are sorted and never overlap or touch. A zeroed struct bk_runs is an empty
 * set.
 */
#ifndef BK_RUNS_H
#define BK_RUNS_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

struct bk_run {
	int64_t first, last;
};

struct bk_runs {
	struct bk_run *run;
	size_t n, cap;
};

void bk_runs_fini(struct bk_runs *r);
/* Add the ids from `first` to `last`, inclusive. Return 0, or -1 if out of
 * memory. */
int bk_runs_add(struct bk_runs *r, int64_t first, int64_t last);
bool bk_runs_contain(const struct bk_runs *r, int64_t entry);
/* Return the smallest id in the set that is at least `entry`, or -1. */
int64_t bk_runs_next(const struct bk_runs *r, int64_t entry);
/* Return the smallest id that is at least `entry` and not in the set. */
int64_t bk_runs_skip(const struct bk_runs *r, int64_t entry);
/* Return whether the set contains every id from `first` to `last`. */
bool bk_runs_cover(const struct bk_runs *r, int64_t first, int64_t last);

#endif
