/*
 * lmdb_batch.h - group commit for the embedded metadata store.
 *
 * A batch applies queued writes and session changes in one LMDB transaction. It
 * runs on the event loop's thread or on a worker thread. While it runs, no
 * other code may access its struct bk_lmdb_batch.
 */
#ifndef BK_LMDB_BATCH_H
#define BK_LMDB_BATCH_H

#include "loop/core/loop.h"
#include "meta/lmdb/lmdb_session.h"

/* Limits on the number of calls in a batch and on their total size. */
#define BK_LMDB_BATCH_CALLS 1000
#define BK_LMDB_BATCH_BYTES (8U << 20)

struct bk_lmdb_batch {
	struct bk_lmdb *store;
	struct bk_lmdb_session *session;
	/* If true, the batch starts this process's metadata session before it
	 * applies the calls. */
	bool open_session;
	/* If true, the batch only ends this process's metadata session, and
	 * contains no calls. */
	bool end_session;
	/* If true, the batch also ends the sessions of processes that have
	 * exited. */
	bool reap;
	struct bk_meta_calls calls;
	enum bk_status status; /* result of the batch as a whole */
};

/* Apply and commit a batch of writes, and store a result in each call. If the
 * whole batch fails, its calls get that error. The caller must hold the store's
 * writer lock. */
void bk_lmdb_batch_run(struct bk_lmdb_batch *batch);

#endif
