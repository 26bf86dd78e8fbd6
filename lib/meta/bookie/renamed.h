/*
 * renamed.h - records of bookies whose id was changed.
 *
 * The node ROOT-bk/renamed/OLD holds the new id as text, until another bookie
 * takes the old id. When a renamed bookie next starts, its directories still
 * carry the old id, and this node proves that it may use them under the new id.
 */
#ifndef BK_RENAMED_H
#define BK_RENAMED_H

#include "meta/ledger/ledger_tree.h"

/* Record that the bookie id `old` was changed to `new`. Report BK_EEXIST if a
 * rename of `old` is already recorded. */
void bk_renamed_create(const struct bk_tree *tree, const char *old,
    const char *new, bk_meta_cb *cb, void *arg);
/* Read the new id of the renamed bookie `old` into the reply's data. Report
 * BK_ENONODE if no rename is recorded. */
void bk_renamed_read(const struct bk_tree *tree, const char *old,
    bk_meta_cb *cb, void *arg);
/* Delete the record of a rename. Report BK_ENONODE if there was none. */
void bk_renamed_remove(const struct bk_tree *tree, const char *old,
    bk_meta_cb *cb, void *arg);

#endif
