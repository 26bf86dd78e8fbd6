/* moved_nodes.h - copies the nodes that a dump omits, but a move to ZooKeeper must keep. */
#ifndef LEDGER_MOVED_NODES_H
#define LEDGER_MOVED_NODES_H

#include "meta/ledger/ledger_tree.h"

/* Copy the cluster's settings, and its records of earlier events, blocking. The call can
 * be repeated. */
enum bk_status moved_nodes_copy(const struct bk_tree *from,
    const struct bk_tree *to);

#endif
