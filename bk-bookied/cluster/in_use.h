/*
 * in_use.h - lists the ledgers that named logs and hub shards refer to.
 *
 * A program that deletes such a ledger first removes the reference to it. A
 * ledger that is still referred to but has no metadata has therefore lost its
 * metadata by mistake.
 */
#ifndef BOOKIE_IN_USE_H
#define BOOKIE_IN_USE_H

#include "meta/ledger/ledger_tree.h"

/* Call each(arg, id) for every ledger in use, in no particular order, and then
 * call cb. Named logs and shards with unreadable metadata are skipped. */
void in_use_list(const struct bk_tree *tree,
    void (*each)(void *arg, int64_t ledger_id), bk_done_cb *cb, void *arg);

#endif
