/*
 * underrep_impl.h - node formats shared by the files of the under-replication
 * tree.
 */
#ifndef BK_UNDERREP_IMPL_H
#define BK_UNDERREP_IMPL_H

#include "meta/ledger/tree_call.h"
#include "meta/underrep/underrep.h"

/* The node name of a ledger's under-replication mark or repair lock: "urL" and
 * the ledger id in at least ten digits. */
#define BK_UNDERREP_LEAF "urL%010" PRId64

/* Encode or decode the owner of a repair lock or of a vote in the auditor
 * election. The format is protobuf text with the single field "bookieId". A
 * name that is too long is truncated. Return 0, or -1 for invalid text or lack
 * of memory. */
int bk_underrep_owner_encode(const char *who, struct bk_buf *out);
int bk_underrep_owner_decode(struct bk_bytes data, char *who, size_t size);

#endif
