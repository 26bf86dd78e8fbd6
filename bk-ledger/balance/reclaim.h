/*
 * reclaim.h - has the bookies free the copies that have moved away.
 *
 * The bookies would do that by themselves, but much later. One whose compaction the
 * operator has paused is left alone. The functions with a runtime block, and return an
 * exit status.
 */
#ifndef LEDGER_BALANCE_RECLAIM_H
#define LEDGER_BALANCE_RECLAIM_H

#include "bk-ledger/balance/survey.h"

/* Make each bookie that takes part collect garbage and compact its entry logs. */
int balance_reclaim(struct bk_runtime *s, const struct balance_survey *v);
/* Return whether a bookie kept many entries that the metadata does not assign to it. */
bool balance_has_surplus(const struct balance_survey *v);
/* Repeat the compaction on such bookies, and warn about those that keep the entries. */
int balance_reclaim_rest(struct bk_runtime *s, const struct balance_survey *v);

#endif
