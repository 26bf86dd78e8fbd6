/*
 * all_ledgers.h - list all ledgers, and read the metadata of many. All
 * functions block.
 */
#ifndef BK_ALL_LEDGERS_H
#define BK_ALL_LEDGERS_H

#include "meta/ledger/ledger_tree.h"

/* Return the ids of all ledgers in ascending order. The caller frees *ids,
 * which is NULL after a failure. */
enum bk_status bk_all_ledgers(const struct bk_tree *tree, int64_t **ids,
    size_t *n);

/* The result of bk_ledger_read() for one ledger of a list. */
struct bk_visit {
	size_t index; /* The ledger's position in the list. */
	int64_t id;
	enum bk_status status;
	struct bk_ledger_meta meta;
	int32_t version;
	/* The node's creation, by the store's clock and in its order of transactions. */
	int64_t created_ms;
	uint64_t created_zxid;
};

/* A visitor may block. It may keep v->meta by copying the struct and calling
 * bk_ledger_meta_init() on the original. Any result but BK_OK ends the loop,
 * which then returns that result. */
typedef enum bk_status bk_visit_fn(void *arg, struct bk_visit *v);

/* Call fn for each of the ledgers `ids` in order, even if its read failed. The
 * metadata is read ahead concurrently, so a visitor that blocks for long may
 * get an outdated version. */
enum bk_status bk_ledgers_visit(const struct bk_tree *tree, const int64_t *ids,
    size_t n, bk_visit_fn *fn, void *arg);
/* Visit all ledgers in ascending order, except those that have been deleted
 * meanwhile. v->status is BK_OK or BK_EBADMETA; any other error ends the
 * loop. */
enum bk_status bk_all_ledgers_visit(const struct bk_tree *tree, bk_visit_fn *fn,
    void *arg);

#endif
