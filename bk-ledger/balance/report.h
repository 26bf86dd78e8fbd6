/* report.h - tells the user on standard error what balancing does, and why it stops. */
#ifndef LEDGER_BALANCE_REPORT_H
#define LEDGER_BALANCE_REPORT_H

#include "bk-ledger/balance/moves.h"

/* Warn about each bookie that is left out. */
void balance_report_exclusions(const struct balance_survey *v);
/* Summarize a plan, or say why it is empty. A dry run also says why the disks would stay
 * uneven. */
void balance_report_plan(const struct balance_survey *v,
    const struct balance_plan *plan, bool is_dry_run);
/* Say how long the plan takes at this rate, unless that is 0. This blocks. */
void balance_report_rate(struct bk_runtime *s, const struct balance_survey *v,
    const struct balance_plan *plan, int64_t rate);
/* Summarize the moves that were made. `v` and `next` describe the cluster afterwards. */
void balance_report_outcome(const struct balance_survey *v,
    const struct balance_plan *next, const struct balance_outcome *outcome);

#endif
