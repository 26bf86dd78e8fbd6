/* all_ledgers.h - the ids of all ledgers at once. */
#ifndef BK_ALL_LEDGERS_H
#define BK_ALL_LEDGERS_H

#include "meta/ledger/ledger_tree.h"

/* BK_OK: ids, ascending, which are the callee's to free. Else NULL and 0, for the
 * reasons of bk_ledger_walk(), or ENOMEM. */
typedef void bk_all_ledgers_cb(void *arg, enum bk_status status, int64_t *ids,
    size_t n);
void bk_all_ledgers(const struct bk_tree *tree, bk_all_ledgers_cb *cb,
    void *arg);

#endif
