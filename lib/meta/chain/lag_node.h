/*
 * lag_node.h - the node without which a writer of release 0.7.0 creates no lagged ledgers,
 * and moves the times of unsorted lines instead. Today's programs never read it.
 */
#ifndef BK_LAG_NODE_H
#define BK_LAG_NODE_H

#include "meta/ledger/ledger_tree.h"

#define BK_LAG_NODE_DATA "0.5.0"
/* Every dump and backup has a record of this kind, with the node's data. Without it, a load
 * or restore by release 0.7.0 deletes the node. */
#define BK_LAG_RECORD "lag"

/* Create the node unless it exists, blocking. */
enum bk_status bk_lag_node_ensure(const struct bk_tree *tree);

#endif
