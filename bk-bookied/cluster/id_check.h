/* id_check.h - keep the cluster's id counter ahead of this bookie's ledgers. */
#ifndef BOOKIE_ID_CHECK_H
#define BOOKIE_ID_CHECK_H

#include "meta/ledger/ledger_tree.h"

struct store;

/* Advance the counter if it could issue the id of a ledger that is stored
 * here. Failures are logged. done may be NULL, and may be called before this
 * function returns. The ledger storage is not used after the return. */
void id_check(const struct bk_tree *tree, struct store *store, bk_done_cb *done,
    void *arg);

#endif
