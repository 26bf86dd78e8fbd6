/* moves.h - makes the moves of a plan, a few ledgers at a time, with a progress line. */
#ifndef LEDGER_BALANCE_MOVES_H
#define LEDGER_BALANCE_MOVES_H

#include "bk-ledger/balance/survey.h"

struct balance_outcome {
	size_t moved;
	int64_t bytes;
	/* The moves that were not made although their ledger still exists. */
	size_t skipped;
	int code; /* The exit status for a failure that waiting cannot cure. */
};

/*
 * Make the moves, blocking, and copy at most `rate` bytes per second unless that is 0.
 * The caller must hold the lock of run_lock.h.
 *
 * A bookie that fails is reported once, and its remaining moves are skipped. Only an
 * error of the metadata store ends the run, and is returned.
 */
enum bk_status balance_make_moves(struct bk_runtime *s,
    const struct balance_survey *v, const struct balance_plan *plan,
    int64_t rate, struct balance_outcome *outcome);

#endif
