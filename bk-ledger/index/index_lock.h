/*
 * index_lock.h - the ephemeral node that a process holds while it changes a log's
 * indexes. It only prevents wasted work: searches stay correct without it. All
 * functions block.
 */
#ifndef BK_INDEX_LOCK_H
#define BK_INDEX_LOCK_H

#include "meta/ledger/ledger_tree.h"

/* Take or confirm the lock. Return BK_EHELD if a process that may be running has it. */
enum bk_status bk_index_lock(const struct bk_tree *tree, int64_t chain_id);
void bk_index_unlock(const struct bk_tree *tree, int64_t chain_id);

#endif
