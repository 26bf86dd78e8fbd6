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

/*
 * A write that is repeated while its answer is lost. fine: what counts as done
 * although it was not us, or our own lost try (BK_OK: nothing).
 */
struct bk_under_write {
	const struct bk_tree *tree;
	struct bk_meta_op op; /* CREATE (with parents), SET, DELETE */
	enum bk_status fine;
};
/* Path and data are copied. */
void bk_under_do(const struct bk_under_write *w, bk_done_cb *cb, void *arg);

#endif
