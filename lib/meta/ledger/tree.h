/*
 * tree.h - helpers for operations on a cluster's metadata tree: building paths,
 * and repeating a request whose response was lost.
 */
#ifndef BK_TREE_H
#define BK_TREE_H

#include "meta/ledger/ledger_tree.h"
#include "meta/store/node.h"

/* The parent of the nodes that bk_ledger_mark_forced() creates. */
#define BK_FORCED_PATH "-bk/forced"

/* Build a path from the tree's root and a formatted suffix. If the result is
 * too long, `path` is set to "", which the store rejects. */
void bk_tree_path(const struct bk_tree *tree, char path[BK_PATH_MAX + 1],
    const char *fmt, ...) __attribute__((format(printf, 3, 4)));

/* Parse a string of one or more decimal digits. Return -1 if it contains
 * anything else or exceeds INT64_MAX. */
int64_t bk_digits_value(const char *text);
/* Like bk_digits_value(), for the data of a node. */
int64_t bk_digits_parse(struct bk_bytes data);

/* Return whether the cluster's layout supports 63-bit ledger ids. */
bool bk_idgen_is_long(const struct bk_tree *tree);
/* Read the high 32 bits of the ledger ids now being generated, blocking. The
 * children of the node "idgen-long" are named "HOB-N" (high-order bits). The
 * result is the largest N, or 0 if there is no such child. If `prune` is set,
 * also delete old children. */
enum bk_status bk_idgen_read_high(const struct bk_tree *tree, bool prune,
    int64_t *high);
/* Build the path of the node that generates the ledger ids whose high 32 bits
 * are `high`, and append `suffix`. A client generates an id by creating a
 * sequential child of that node. The child's number becomes the low bits of the
 * id. */
void bk_idgen_path(const struct bk_tree *tree, int64_t high, const char *suffix,
    char path[BK_PATH_MAX + 1]);

/* The backoff state of an operation. Initialize it to zero. */
struct bk_retry {
	int64_t deadline;
	int64_t pause;
};

/* If *status means that the store's response was lost, block for a growing
 * delay and return true: the caller repeats its request. Return false for any
 * other status, and once the tree's retry timeout has expired. If the delay is
 * interrupted, store the reason in *status and return false. */
bool bk_tree_retry(const struct bk_tree *tree, struct bk_retry *r,
    enum bk_status *status);

/* Like bk_node_get() without a watch, but repeat the request if its response is lost. */
enum bk_status bk_tree_get(const struct bk_tree *tree, const char *path,
    struct bk_node *node);
/* Do the same for the children of the node ROOT`suffix`. A missing node has none. */
enum bk_status bk_tree_list(const struct bk_tree *tree, const char *suffix,
    struct bk_node *node);

/* Create, set or delete one node, blocking. A create also creates missing
 * parents. The request is repeated each time its response is lost. A repeated
 * request may fail because the first one succeeded, for example with BK_EEXIST.
 * Pass that status as `also_ok` to have it returned as BK_OK. */
enum bk_status bk_tree_write(const struct bk_tree *tree,
    const struct bk_meta_op *request, enum bk_status also_ok);
/* Create a persistent node with bk_tree_write(). An existing node counts as
 * success. */
enum bk_status bk_tree_ensure(const struct bk_tree *tree, const char *path,
    struct bk_bytes data);
/* Delete a node with bk_tree_write(). A missing node counts as success. */
enum bk_status bk_tree_delete(const struct bk_tree *tree, const char *path,
    int32_t version);

#endif
