/*
 * lmdb_batch.h - changes at hand, in one transaction: what a group commit
 * does, in the loop's thread or in a helper.
 */
#ifndef BK_LMDB_BATCH_H
#define BK_LMDB_BATCH_H

#include "loop/core/loop.h"
#include "meta/lmdb/lmdb_session.h"

/* So many calls, or bytes of them, make a batch. */
#define BK_LMDB_BATCH_CALLS 1000
#define BK_LMDB_BATCH_BYTES (8U << 20)

struct bk_lmdb_batch {
	struct bk_lmdb *store;
	struct bk_lmdb_session *session;
	bool open_session; /* begin it before the calls */
	bool end_session;  /* end it instead of them */
	bool reap;         /* end the sessions of dead processes */
	struct bk_meta_calls calls;
	enum bk_status status; /* of session, reaping and commit */
};

/* Do it; the writer's lock is had. Every call has its own answer then; where
 * the batch as a whole failed, that status is theirs too. */
void bk_lmdb_batch_run(struct bk_lmdb_batch *batch);

#endif
