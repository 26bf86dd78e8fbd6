/*
 * mark_node.h - locates and deletes the node that marks a ledger as under-replicated.
 *
 * A mark is deleted with its ledger. underrep.h creates, reads and lists marks.
 */
#ifndef BK_MARK_NODE_H
#define BK_MARK_NODE_H

#include "meta/ledger/ledger_tree.h"

/* The node name of a ledger's under-replication mark or repair lock: "urL" and
 * the ledger id in at least ten digits. */
#define BK_UNDERREP_LEAF "urL%010" PRId64

/* The node that marks a ledger as under-replicated is nested in this many
 * levels of directory nodes. Each directory is named by four hex digits of the
 * ledger id. */
#define BK_MARK_LEVELS 4

/* Build the path of the node that marks a ledger as under-replicated, or of one
 * of its ancestors. If `components` is BK_MARK_LEVELS or less, the path ends after that
 * many directory levels. Otherwise it is the full path of the node. */
void bk_mark_path(const struct bk_tree *tree, int64_t id, int components,
    char path[BK_PATH_MAX + 1]);
/* After a repair, delete the node that marks the ledger as under-replicated, if
 * the node still has this version. Also delete parent nodes that become empty.
 * Return BK_EVERSION if the ledger was marked again in the meantime. A missing
 * node counts as success. */
enum bk_status bk_underrep_unmark(const struct bk_tree *tree, int64_t ledger_id,
    int32_t version);
/* Delete the mark of a deleted ledger, if it has one.
 * Errors are ignored, because the next repair also deletes such a mark. */
void bk_underrep_forget(const struct bk_tree *tree, int64_t ledger_id);

#endif
