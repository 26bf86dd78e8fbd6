/*
 * underrep_impl.h - node formats shared by the files of the under-replication
 * tree.
 */
#ifndef BK_UNDERREP_IMPL_H
#define BK_UNDERREP_IMPL_H

#include "meta/ledger/tree_call.h"
#include "meta/underrep/underrep.h"

/* The name of a ledger's mark or lock node: "urL" and at least ten digits. */
#define BK_UNDERREP_LEAF "urL%010" PRId64

/* Encode or decode the owner of a lock or vote: protobuf text with the single
 * field "bookieId". A name that is too long is truncated. Return 0, or -1 for
 * invalid text or lack of memory. */
int bk_underrep_owner_encode(const char *who, struct bk_buf *out);
int bk_underrep_owner_decode(struct bk_bytes data, char *who, size_t size);

#endif
