/*
 * index_parked.h - the part of a plan that concerns a parked ledger.
 *
 * The entries up to a parking note never change, so their index stays true while the
 * ledger grows. Such an index covers nothing else and gets no stamp. An ordinary index
 * replaces it after the ledger has been closed.
 */
#ifndef INDEXER_PARKED_H
#define INDEXER_PARKED_H

#include "bk-ledger/index/index_plan.h"

/* Set the state and `parked_bytes` of an index that has the parked mark `mark`. The table
 * is empty if it could not be read. */
void indexer_parked_judge(const struct indexer_plan *plan,
    const struct bk_index_node *node, const struct bk_index_table *table,
    int64_t mark, struct plan_index *index);
/* Add a piece for the parked ledger, if it has `min_bytes` without an index. The rest of
 * the plan must be complete. */
void indexer_parked_plan(struct indexer_plan *plan, bool has_keyring,
    int64_t min_bytes);

#endif
