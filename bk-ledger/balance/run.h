/*
 * run.h - balances the cluster's disks from start to end.
 *
 * A run takes the lock, plans once, makes the moves, and then has the bookies free their
 * surplus copies. It stores no state, so it may be killed at any time.
 */
#ifndef LEDGER_BALANCE_RUN_H
#define LEDGER_BALANCE_RUN_H

#include "bk-ledger/balance/survey.h"

/* A survey with the list that it refers to, and the plan for it. */
struct balance_view {
	struct bookie_list list;
	struct balance_survey survey;
	struct balance_plan plan;
};

/* Survey the cluster and make a plan, blocking. The caller calls balance_view_fini()
 * even after a failure. */
enum bk_status balance_view_read(struct bk_runtime *s, struct balance_view *w);
void balance_view_fini(struct balance_view *w);

/* Balance the cluster, and return an exit status. Copy at most `rate` bytes per second,
 * unless that is 0. */
int balance_run(struct bk_runtime *s, int64_t rate);

#endif
