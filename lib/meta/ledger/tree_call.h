/*
 * tree_call.h - helpers for operations on a cluster's metadata tree: building
 * paths, sequencing the steps of an operation, and retrying after a lost
 * response.
 */
#ifndef BK_TREE_CALL_H
#define BK_TREE_CALL_H

#include "meta/ledger/ledger_tree.h"

/* Build a path from the tree's root and a formatted suffix. If the result is
 * too long, `path` is set to "", which the store rejects. */
void bk_tree_path(const struct bk_tree *tree, char path[BK_PATH_MAX + 1],
    const char *fmt, ...) __attribute__((format(printf, 3, 4)));

/* Parse a string of one or more decimal digits. Return -1 if it contains
 * anything else or exceeds INT64_MAX. */
int64_t bk_digits_value(const char *text);

/* Whether the layout has 63-bit ledger ids. */
bool bk_idgen_is_long(const struct bk_tree *tree);
/* Return the high 32 bits of the ledger ids now being generated. `reply` lists
 * the children of idgen-long; the result is the largest N among the names
 * "HOB-N", or 0. */
int64_t bk_idgen_high(const struct bk_meta_reply *reply);
/* Build the path of the node whose sequential children generate the ledger ids
 * with `high` as their high 32 bits. Append `suffix` to the path. */
void bk_idgen_path(const struct bk_tree *tree, int64_t high, const char *suffix,
    char path[BK_PATH_MAX + 1]);

/* The backoff state of an operation. Initialize it to zero. */
struct bk_retry {
	int64_t deadline;
	int64_t pause;
};

/* Call cb after a delay that doubles with each attempt, up to about a second.
 * If the tree's retry timeout has expired, return false and do not call cb. */
bool bk_retry_later(const struct bk_tree *tree, struct bk_retry *r,
    bk_meta_cb *cb, void *arg);

/* The common part of an asynchronous operation with several steps. It must be
 * the first member of the operation's struct. The op argument of the functions
 * below, and the argument of each step, points to that struct. */
typedef void bk_step_fn(void *op);
struct bk_tree_call {
	const struct bk_tree *tree;
	struct bk_retry retry;
	bk_step_fn *next; /* runs after the pending request or retry delay */
	bk_done_cb *cb;   /* receives the result of the operation */
	void *arg;
};

/* Allocate a zeroed operation of `size` bytes, which passes its result to cb.
 * When out of memory, call cb with BK_ENOMEM and return NULL. */
void *bk_tree_call_new(size_t size, const struct bk_tree *tree, bk_done_cb *cb,
    void *arg);

/* Allocate a zeroed operation that ends by calling report(op, status). Use this
 * instead of bk_tree_call_new() if the user's callback is not a bk_done_cb, or
 * if the operation has other memory to free. When out of memory, return NULL
 * without calling `report`. */
void *bk_tree_call_alloc(size_t size, const struct bk_tree *tree,
    bk_done_cb *report);

/* Report the result of an operation and free it. */
void bk_tree_call_finish(void *op, enum bk_status status);

/* Return a callback to pass to a store request, with op as its argument. The
 * callback runs the step `next` if the request succeeds, and otherwise finishes
 * op with the error. */
bk_meta_cb *bk_tree_call_then(void *op, bk_step_fn *next);

/* If `status` means that a response was lost and the retry timeout has not
 * expired, schedule the step `next` to run after a delay and return true. */
bool bk_tree_call_retry(void *op, enum bk_status status, bk_step_fn *next);

/* Create (with missing parents), set or delete one node. The request is
 * repeated each time its response is lost. The status `also_ok` is reported as
 * BK_OK; a repeated create, for example, may get BK_EEXIST. The path and data
 * are copied. */
void bk_tree_write(const struct bk_tree *tree, const struct bk_meta_op *request,
    enum bk_status also_ok, bk_done_cb *cb, void *arg);

/* Create a persistent node with bk_tree_write(). An existing node counts as
 * success. */
void bk_tree_ensure(const struct bk_tree *tree, const char *path,
    struct bk_bytes data, bk_done_cb *cb, void *arg);

/* Delete a node with bk_tree_write(). A missing node counts as success. */
void bk_tree_delete(const struct bk_tree *tree, const char *path,
    int32_t version, bk_done_cb *cb, void *arg);

#endif
