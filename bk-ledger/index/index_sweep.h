/* index_sweep.h - deletes the word indexes that no search can use any more. */
#ifndef INDEXER_SWEEP_H
#define INDEXER_SWEEP_H

#include "meta/ledger/ledger_tree.h"

/* Delete the indexes whose ledgers are all gone, those that a killed process has left
 * unfinished, and those without a node. The call blocks, and reads the metadata of
 * every ledger outside the indexed logs. It depends on no clock and no bookie. */
enum bk_status indexer_sweep(const struct bk_tree *tree);

#endif
