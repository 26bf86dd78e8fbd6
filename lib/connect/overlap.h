/*
 * overlap.h - handles several operands at once, and reports on them in order.
 *
 * Each operand has a fiber. Its diagnostics are withheld until its turn, which comes when
 * all earlier operands are finished. A ledger id is handled alone, because the ledger may
 * belong to a log among the other operands. A repeated name waits for its predecessor.
 */
#ifndef BK_OVERLAP_H
#define BK_OVERLAP_H

#include "env/env.h"

/* Handles the ith operand, and returns an exit status. It may block. */
typedef int bk_overlap_fn(void *arg, int i);

/* Call fn for each of the n operands, and return the exit status of the last failure, or 0.
 * Calls must not be nested. */
int bk_overlap(struct bk_env *env, const char *const *operands, int n,
    bk_overlap_fn *fn, void *arg);
/* Like bk_overlap(), but the first failure cancels and silences the later operands. */
int bk_overlap_until_failure(struct bk_env *env, const char *const *operands,
    int n, bk_overlap_fn *fn, void *arg);
/* Block until it is the turn of the caller's operand, if it has one. Call this before
 * writing to standard output, and before work that cannot run beside that of another
 * operand. */
void bk_overlap_await_turn(void);

#endif
