/*
 * index_lock.h - the ephemeral node that a process holds while it changes a log's
 * indexes. It only prevents wasted work: searches stay correct without it. All
 * functions block.
 */
#ifndef INDEXER_LOCK_H
#define INDEXER_LOCK_H

#include "meta/ledger/ledger_tree.h"

/* Take or confirm the lock. Return BK_EHELD if a process that may be running has it. */
enum bk_status indexer_lock(const struct bk_tree *tree, int64_t chain_id);
void indexer_unlock(const struct bk_tree *tree, int64_t chain_id);

#endif
