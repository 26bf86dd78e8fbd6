/*
 * meta_call.h - a pending request to a metadata store backend.
 *
 * A call holds a copy of the request and storage for the reply. The backends
 * queue calls until they complete. The header also has two small helpers for
 * the backends: lists of child names, and cancelable delays.
 */
#ifndef BK_META_CALL_H
#define BK_META_CALL_H

#include "meta/store/meta.h"

#include <bsd/sys/queue.h>

enum bk_meta_call_kind {
	BK_META_CALL_GET,
	BK_META_CALL_EXISTS,
	BK_META_CALL_CHILDREN,
	BK_META_CALL_SYNC,
	BK_META_CALL_GET_ACL,
	BK_META_CALL_VERIFY,
	BK_META_CALL_CREATE,
	BK_META_CALL_SET,
	BK_META_CALL_REMOVE,
	BK_META_CALL_MULTI,
	BK_META_CALL_SET_ACL,
	/* Only for gates: delete the ephemeral nodes of the session `guest`. A link to
	 * ZooKeeper does that when it is closed afterwards. */
	BK_META_CALL_END_GUEST,
};

/* A state that a node must still have when a write commits. */
struct bk_meta_premise {
	struct bk_meta_premise *next;
	bool exists;
	int32_t version;
	uint64_t created_zxid;
	char path[];
};
/* The value of reply.failed, with BK_EVERSION, if a premise no longer holds. */
#define BK_META_STALE_PREMISE SIZE_MAX

struct bk_meta_call {
	STAILQ_ENTRY(bk_meta_call) next;
	enum bk_meta_call_kind kind;
	/* `path`, `data` and `ops` point into the same allocation as this
	 * struct, and are freed with it. */
	const char *path;
	struct bk_bytes data;
	/* The operations of an atomic multi-operation request. */
	struct bk_meta_op *ops;
	size_t nops;
	int32_t version;
	enum bk_node_kind node;
	struct bk_watch watch;
	bk_meta_cb *cb;
	void *arg;

	/* Only a gate sets the following three fields, and only the embedded store and
	 * links honor them. `guest` is the session (see lmdb_guest.h) that owns the
	 * ephemeral nodes which the call creates. */
	uint64_t guest;
	struct bk_meta_premise *premises;
	void *backing; /* Memory that is freed with the call, or NULL. */

	/* The result of the call. */
	enum bk_status status;
	struct bk_meta_reply reply;
	/* Memory that `reply` points into and that is freed with the call, or
	 * NULL. */
	void *owned;

	/* The backend sets and uses the following fields. */
	void *store;
	/* The call fails if it has not been sent by this monotonic time
	 * (ns). */
	int64_t deadline;
	uint64_t serial; /* Counts the queued calls, from 1. */
	int tries;
	bool result_final;
	size_t size; /* bytes allocated for the call */
};
STAILQ_HEAD(bk_meta_calls, bk_meta_call);

/* Allocate a call with copies of its arguments. Return NULL when out of
 * memory. */
struct bk_meta_call *bk_meta_call_new(enum bk_meta_call_kind kind,
    const char *path, struct bk_bytes data, bk_meta_cb *cb, void *arg);
struct bk_meta_call *bk_meta_call_new_multi(const struct bk_meta_op *ops,
    size_t nops, bk_meta_cb *cb, void *arg);
void bk_meta_call_free(struct bk_meta_call *call);

/* Make a write depend on the node at `path` being unchanged since a read returned
 * `seen`, or still missing if `seen` is NULL. Return BK_OK or BK_ENOMEM. */
enum bk_status bk_meta_call_require(struct bk_meta_call *call, const char *path,
    const struct bk_node_stat *seen);

/* Return the error with which the functions of meta.h would refuse the call's
 * arguments, or BK_OK. */
enum bk_status bk_meta_call_check(const struct bk_meta_call *call);

/* Return whether the call leaves the metadata store unchanged. */
bool bk_meta_call_reads(const struct bk_meta_call *call);

/* Copy data or a path into the reply. Return 0, or -1 when out of memory. */
int bk_meta_call_copy_data(struct bk_meta_call *call, const void *data,
    size_t len);
int bk_meta_call_copy_path(struct bk_meta_call *call, const char *path);

/* Clear the reply and free the memory that it points to. */
void bk_meta_call_reset(struct bk_meta_call *call);

/* Run the call's callback with call->status and call->reply, and free the
 * call. */
void bk_meta_call_finish(struct bk_meta_call *call);
/* Run the callback of each call in the list, in order, and free the calls. */
void bk_meta_calls_finish(struct bk_meta_calls *calls);
/* Finish all calls in a list, in order, with the given error. */
void bk_meta_calls_fail(struct bk_meta_calls *calls, enum bk_status status);

/* Collects child names, which are then sorted and copied into a reply. */
struct bk_names {
	char *text; /* the names, each terminated by NUL */
	size_t len;
	size_t cap;
	size_t n;
};
int bk_names_add(struct bk_names *names, const char *name, size_t len);
void bk_names_fini(struct bk_names *names);
int bk_meta_call_copy_names(struct bk_meta_call *call,
    const struct bk_names *names);

/* The list of bk_meta_pause() calls whose delay has not yet ended. */
struct bk_pause;
LIST_HEAD(bk_pauses, bk_pause);
/* Call cb after delay ns. Return 0, or -1 when out of memory. */
int bk_pauses_add(struct bk_pauses *pauses, struct bk_loop *loop, int64_t delay,
    bk_meta_cb *cb, void *arg);
/* Call the callback of every pending bk_meta_pause() now, with BK_ECANCELED. */
void bk_pauses_cancel(struct bk_pauses *pauses);

#endif
