/*
 * runs.h - sets of entry ids as ascending runs: what a bookie has, lacks, or
 * what was given up.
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
	struct bk_run *run; /* ascending, with gaps between them */
	size_t n, cap;
};

void bk_runs_fini(struct bk_runs *r);
/* Add a run; those that touch become one. -1 when out of memory. */
int bk_runs_add(struct bk_runs *r, int64_t first, int64_t last);
bool bk_runs_have(const struct bk_runs *r, int64_t entry);
/* The smallest member that is not below entry; -1 if none. */
int64_t bk_runs_next(const struct bk_runs *r, int64_t entry);
/* Whether all of first to last are members. */
bool bk_runs_cover(const struct bk_runs *r, int64_t first, int64_t last);

#endif
