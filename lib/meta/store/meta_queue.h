/*
 * meta_queue.h - the request queue that the metadata store backends use.
 *
 * For most functions of struct bk_meta_ops, a backend only has to queue a
 * struct bk_meta_call. This module implements those functions. It also makes it
 * safe to close the store from a callback, because it frees the store only
 * after the callback has returned.
 */
#ifndef BK_META_QUEUE_H
#define BK_META_QUEUE_H

#include "meta/store/meta_call.h"

/* A backend embeds this as the first member of its struct. */
struct bk_meta_queue {
	struct bk_meta base;
	struct bk_loop *loop;
	/* Calls that the backend has not started yet. */
	struct bk_meta_calls calls;
	struct bk_pauses pauses;
	bool closed; /* True once bk_meta_close() has been called. */
	/* The number of bk_meta_enter() calls without a matching
	 * bk_meta_leave(). While it is nonzero, the store is not freed. */
	unsigned depth;
	/* Called after a call has been appended to the queue. */
	void (*on_enqueued)(struct bk_meta_queue *q, struct bk_meta_call *call);
	/* Frees the backend, once it is closed and no callback is running. */
	void (*destroy)(struct bk_meta_queue *q);
};

void bk_meta_queue_init(struct bk_meta_queue *q, struct bk_loop *loop);

/* Call bk_meta_enter() before running user callbacks and bk_meta_leave()
 * afterwards. A callback may close the store, and the store is then not freed
 * until the outermost bk_meta_leave(). */
void bk_meta_enter(struct bk_meta_queue *q);
void bk_meta_leave(struct bk_meta_queue *q);

/* Call the user's state callback, unless the store is closed. */
void bk_meta_report_state(struct bk_meta_queue *q, enum bk_meta_state state,
    enum bk_status status, const char *reason);

/* Queue a valid call that the caller has built, and take ownership of it. */
void bk_meta_queue_submit(struct bk_meta *m, struct bk_meta_call *call);

/* The functions below queue one request each. A backend puts them into its
 * struct bk_meta_ops. */
void bk_meta_queue_create(struct bk_meta *m, const char *path,
    struct bk_bytes data, enum bk_node_kind kind, bk_meta_cb *cb, void *arg);
void bk_meta_queue_get(struct bk_meta *m, const char *path, struct bk_watch w,
    bk_meta_cb *cb, void *arg);
void bk_meta_queue_exists(struct bk_meta *m, const char *path,
    struct bk_watch w, bk_meta_cb *cb, void *arg);
void bk_meta_queue_set(struct bk_meta *m, const char *path,
    struct bk_bytes data, int32_t version, bk_meta_cb *cb, void *arg);
void bk_meta_queue_remove(struct bk_meta *m, const char *path, int32_t version,
    bk_meta_cb *cb, void *arg);
void bk_meta_queue_children(struct bk_meta *m, const char *path,
    struct bk_watch w, bk_meta_cb *cb, void *arg);
void bk_meta_queue_multi(struct bk_meta *m, const struct bk_meta_op *ops,
    size_t nops, bk_meta_cb *cb, void *arg);
void bk_meta_queue_sync(struct bk_meta *m, const char *path, bk_meta_cb *cb,
    void *arg);
void bk_meta_queue_verify(struct bk_meta *m, bk_meta_cb *cb, void *arg);
void bk_meta_queue_get_acl(struct bk_meta *m, const char *path, bk_meta_cb *cb,
    void *arg);
void bk_meta_queue_set_acl(struct bk_meta *m, const char *path,
    struct bk_bytes acl, bk_meta_cb *cb, void *arg);
void bk_meta_queue_pause(struct bk_meta *m, int64_t delay, bk_meta_cb *cb,
    void *arg);
int64_t bk_meta_queue_now(struct bk_meta *m);

#endif
