/* under_impl.h - what the files under_*.c share. Private to lib/meta. */
#ifndef BK_UNDER_IMPL_H
#define BK_UNDER_IMPL_H

#include "meta/ledger/tree_call.h"
#include "meta/underrep/under.h"

/* A ledger's leaf: urL and ten digits at least. */
#define BK_UNDER_LEAF "urL%010" PRId64

/* Text with one field "bookieId", as locks and votes have; and back, cut to
 * fit. -1: out of memory, or unreadable. */
int bk_under_who_encode(const char *who, struct bk_buf *out);
int bk_under_who_decode(struct bk_bytes data, char *who, size_t size);

#endif
