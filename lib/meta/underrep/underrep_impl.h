/*
 * underrep_impl.h - node formats shared by the files of the under-replication
 * tree.
 */
#ifndef BK_UNDERREP_IMPL_H
#define BK_UNDERREP_IMPL_H

#include "meta/ledger/tree.h"
#include "meta/underrep/underrep.h"

/* Encode the owner of a repair lock or of a vote in the auditor election. The
 * format is protobuf text with the single field "bookieId". A name that is too
 * long is truncated. Return 0, or -1 if out of memory. */
int bk_underrep_owner_encode(const char *who, struct bk_buf *out);
/* Read the owner from a node, blocking. Return BK_EBADMETA for invalid text.
 * After any failure, `who` is "". */
enum bk_status bk_underrep_owner_read(const struct bk_tree *tree,
    const char *path, char who[BK_OWNER_MAX]);

#endif
