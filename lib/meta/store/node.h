/*
 * node.h - the calls of meta.h as blocking functions (see env/fiber.h).
 *
 * Each function also fails with BK_ECANCELED if its fiber is cancelled or the
 * store is closed, and with BK_ETIMEOUT at the limit of bk_fiber_limit(). A
 * write may then still take effect, and a watch may still be set. A result
 * pointer may be NULL if the caller does not need the result.
 */
#ifndef BK_META_NODE_H
#define BK_META_NODE_H

#include "env/fiber.h"
#include "meta/store/meta.h"

/* The result of a read. It is empty after a failure. The caller frees it with
 * bk_node_fini(). */
struct bk_node {
	struct bk_bytes data;
	struct bk_node_stat stat;
	const char *const *children; /* Sorted by strcmp(). */
	size_t nchildren;
	void *memory;
};

/* A watch callback that signals its argument, a struct bk_event. */
bk_watch_cb bk_watch_signal;

/* Free the result, and leave it empty. */
void bk_node_fini(struct bk_node *node);

/* Read a node's data, the names of its children, or its access control list,
 * which is returned as the data. Each call also reads the node's stat. */
enum bk_status bk_node_get(struct bk_meta *m, const char *path,
    struct bk_watch w, struct bk_node *node);
enum bk_status bk_node_children(struct bk_meta *m, const char *path,
    struct bk_watch w, struct bk_node *node);
enum bk_status bk_node_get_acl(struct bk_meta *m, const char *path,
    struct bk_node *node);
enum bk_status bk_node_exists(struct bk_meta *m, const char *path,
    struct bk_watch w, struct bk_node_stat *stat);

/* Create a node. `created` has space for BK_PATH_MAX + 1 bytes, and gets the
 * path with its sequence number, if any. */
enum bk_status bk_node_create(struct bk_meta *m, const char *path,
    struct bk_bytes data, enum bk_node_kind kind, char *created);
/* Like bk_node_create(), but also create missing parents as empty persistent
 * nodes, even if another client deletes them in the meantime. */
enum bk_status bk_node_create_path(struct bk_meta *m, const char *path,
    struct bk_bytes data, enum bk_node_kind kind, char *created);
enum bk_status bk_node_set(struct bk_meta *m, const char *path,
    struct bk_bytes data, int32_t version, struct bk_node_stat *stat);
enum bk_status bk_node_set_acl(struct bk_meta *m, const char *path,
    struct bk_bytes acl);
enum bk_status bk_node_remove(struct bk_meta *m, const char *path,
    int32_t version);
/* *failed gets the index of the operation that the store refused, if any. */
enum bk_status bk_node_multi(struct bk_meta *m, const struct bk_meta_op *ops,
    size_t nops, size_t *failed);

enum bk_status bk_node_sync(struct bk_meta *m, const char *path);
enum bk_status bk_node_verify(struct bk_meta *m);

/* These functions send a request without waiting, so that it shares a round trip
 * with the following ones. The store executes requests in order. The caller must
 * pass the result, even NULL, to bk_node_end(), which blocks and returns the
 * status. */
struct bk_node_call;
struct bk_node_call *bk_node_begin_get(struct bk_meta *m, const char *path,
    struct bk_watch w, struct bk_node *node);
struct bk_node_call *bk_node_begin_exists(struct bk_meta *m, const char *path,
    struct bk_watch w, struct bk_node_stat *stat);
struct bk_node_call *bk_node_begin_sync(struct bk_meta *m, const char *path);
enum bk_status bk_node_end(struct bk_meta *m, struct bk_node_call *call);

/* Like bk_sleep(), but closing the store also ends the wait. */
enum bk_status bk_node_pause(struct bk_meta *m, int64_t ns);

#endif
