/*
 * renamed.h - records of bookies whose id was changed.
 *
 * When the bookie id OLD is changed, the node ROOT-bk/renamed/OLD stores the
 * new id as text. The bookie's directories still carry the old id when it next
 * starts. The bookie then reads this node to verify that it may use those
 * directories under its new id. The node is kept until another bookie takes the
 * old id. All functions block.
 */
#ifndef BK_RENAMED_H
#define BK_RENAMED_H

#include "meta/ledger/ledger_tree.h"
#include "meta/store/node.h"

/* Record that the bookie id `old` was changed to `new`. Return BK_EEXIST if a
 * rename of `old` is already recorded. */
enum bk_status bk_renamed_create(const struct bk_tree *tree, const char *old,
    const char *new);
/* Read the new id of the renamed bookie `old` into new->data. Return BK_ENONODE
 * if no rename is recorded. */
enum bk_status bk_renamed_read(const struct bk_tree *tree, const char *old,
    struct bk_node *new);
/* List the old ids of all renamed bookies as the children of `old`. Return
 * BK_ENONODE if no bookie was ever renamed. */
enum bk_status bk_renamed_list(const struct bk_tree *tree, struct bk_node *old);
/* Delete the node that maps the bookie id `old` to its new id. Return
 * BK_ENONODE if there was no such node. */
enum bk_status bk_renamed_remove(const struct bk_tree *tree, const char *old);

#endif
