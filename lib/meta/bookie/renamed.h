/*
 * renamed.h - bookies that got another id, with all that they store: which
 * one, until a new bookie takes the old id. The bookie's own directories say
 * the old one when it starts next, and this proves that it may go on.
 *
 *   ROOT-bk/renamed/OLD   the new id, as text
 */
#ifndef BK_RENAMED_H
#define BK_RENAMED_H

#include "meta/ledger/ledger_tree.h"

/* EEXIST: it is noted already, with the same id or another one. */
void bk_renamed_note(const struct bk_tree *tree, const char *old,
    const char *new, bk_meta_cb *cb, void *arg);
/* The new id as the reply's data; ENONODE when there is none. */
void bk_renamed_read(const struct bk_tree *tree, const char *old,
    bk_meta_cb *cb, void *arg);
/* ENONODE when there was none. */
void bk_renamed_forget(const struct bk_tree *tree, const char *old,
    bk_meta_cb *cb, void *arg);

#endif
