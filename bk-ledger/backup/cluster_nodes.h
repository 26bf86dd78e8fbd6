/*
 * cluster_nodes.h - saves the metadata nodes that concern the whole cluster,
 * such as its settings. BACKUPS in bk-disk(5) lists the saved and the omitted nodes.
 *
 * The record of such a node has the kind NODE_RECORD, and its key is the node's path after
 * the cluster's root.
 */
#ifndef LEDGER_BACKUP_CLUSTER_NODES_H
#define LEDGER_BACKUP_CLUSTER_NODES_H

#include "bk-ledger/backup/manifest.h"

#include "connect/runtime.h"
#include "meta/ledger/tree.h"

#define NODE_RECORD "node"
/* The key of the node that holds the history of the store's clock. */
#define CLOCK_HISTORY "-bk/names"

/* Save the nodes, blocking. Call this after saving the logs, so that each of their forced
 * deletions is included. */
enum bk_status cluster_nodes_save(const struct bk_runtime *s,
    struct manifest_output *out);
/* Return whether the record is one that cluster_nodes_save() writes. */
bool cluster_nodes_is_known(const struct manifest_record *record);
/* Return the id of the ledger whose forced deletion the record notes, or -1. */
int64_t cluster_nodes_forced_id(const struct manifest_record *record);

#endif
