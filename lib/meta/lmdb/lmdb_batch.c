/*
 * lmdb_batch.c - apply many writes in one LMDB transaction.
 *
 * A call that fails normally changes nothing. The exception is a
 * multi-operation call ("multi") that fails after some of its operations were
 * applied. To undo those operations, the transaction is aborted and repeated
 * without the multi. The writer lock is held throughout, so the other calls
 * have the same results the second time.
 *
 * If the commit fails, for example on a full disk, each call is retried alone,
 * because small writes and deletions may still succeed.
 */
#include "meta/lmdb/lmdb_batch.h"

#include "base/log/log.h"
#include "meta/lmdb/lmdb_guest.h"
#include "meta/lmdb/lmdb_reserve.h"

#include <errno.h>
#include <string.h>

/* Create a node. When the disk is nearly full, refuse a persistent node with
 * data, because the remaining space is reserved for deletions. */
static enum bk_status
create(struct bk_lmdb_txn *tx, const char *path, struct bk_bytes data,
    enum bk_node_kind kind, uint64_t session, char made[BK_PATH_MAX + 1])
{
	if (tx->store->is_short && data.len > 0 &&
	    (kind == BK_NODE_PERSISTENT || kind == BK_NODE_SEQUENTIAL))
		return (BK_ENOSPACE);
	return (bk_lmdb_create(tx, path, data, kind, session, made));
}

static enum bk_status
apply_op(struct bk_lmdb_txn *tx, const struct bk_meta_op *op, uint64_t session)
{
	char made[BK_PATH_MAX + 1];
	struct bk_node_stat stat;

	switch (op->kind) {
	case BK_OP_CREATE:
		return (
		    create(tx, op->path, op->data, op->node, session, made));
	case BK_OP_SET:
		return (
		    bk_lmdb_set(tx, op->path, op->data, op->version, &stat));
	case BK_OP_DELETE:
		return (bk_lmdb_delete(tx, op->path, op->version));
	case BK_OP_CHECK:
		return (bk_lmdb_check(tx, op->path, op->version));
	}
	return (BK_EINVAL);
}

/* Apply the operations of a multi-operation call in order. Set *partial if an
 * operation fails after an earlier operation has changed the tree. */
static enum bk_status
apply_multi(struct bk_lmdb_txn *tx, struct bk_meta_call *call, uint64_t session,
    bool *partial)
{
	size_t before = bk_buf_len(&tx->touched);
	enum bk_status status = BK_OK;
	size_t i;

	for (i = 0; i < call->nops && status == BK_OK; i++)
		status = apply_op(tx, &call->ops[i], session);
	if (status == BK_OK)
		return (BK_OK);
	call->reply.failed = i - 1;
	*partial = bk_buf_len(&tx->touched) > before;
	return (status);
}

static enum bk_status
apply_create(struct bk_lmdb_txn *tx, struct bk_meta_call *call,
    uint64_t session)
{
	char made[BK_PATH_MAX + 1];
	enum bk_status status;

	status = create(tx, call->path, call->data, call->node, session, made);
	if (status == BK_OK && bk_meta_call_copy_path(call, made) != 0)
		status = bk_lmdb_fail(tx, ENOMEM);
	return (status);
}

static enum bk_status
check_premises(struct bk_lmdb_txn *tx, struct bk_meta_call *call)
{
	struct bk_lmdb_node node;

	for (const struct bk_meta_premise *p = call->premises; p != NULL;
	     p = p->next) {
		enum bk_status status = bk_lmdb_node(tx, p->path, &node);
		bool holds = status == BK_OK ?
		    p->exists && node.version == p->version &&
			node.created_zxid == p->created_zxid :
		    !p->exists;

		if (status != BK_OK && status != BK_ENONODE)
			return (status);
		if (!holds) {
			call->reply.failed = BK_META_STALE_PREMISE;
			return (BK_EVERSION);
		}
	}
	return (BK_OK);
}

static enum bk_status
apply(struct bk_lmdb_txn *tx, struct bk_meta_call *call, uint64_t session,
    bool *partial)
{
	uint64_t guest = call->guest;
	enum bk_status status;

	if (call->kind == BK_META_CALL_END_GUEST && guest == 0)
		return (bk_lmdb_ephemerals_delete(tx, bk_lmdb_guest_id(0, 0),
		    UINT64_MAX));
	if (call->kind == BK_META_CALL_END_GUEST)
		return (bk_lmdb_ephemerals_delete(tx, guest, guest));
	/* A guest ends with the session of its host. */
	if (guest != 0 && guest != bk_lmdb_guest_id(session, (uint32_t)guest))
		return (BK_ESESSION);
	if (guest != 0)
		session = guest;
	if ((status = check_premises(tx, call)) != BK_OK)
		return (status);
	switch (call->kind) {
	case BK_META_CALL_CREATE:
		return (apply_create(tx, call, session));
	case BK_META_CALL_SET:
		return (bk_lmdb_set(tx, call->path, call->data, call->version,
		    &call->reply.stat));
	case BK_META_CALL_REMOVE:
		return (bk_lmdb_delete(tx, call->path, call->version));
	case BK_META_CALL_MULTI:
		return (apply_multi(tx, call, session, partial));
	default:
		return (BK_EINVAL);
	}
}

/* Apply the calls of a batch. If a multi-operation call fails partway, record
 * its error and set *again. The caller must then abort the transaction to undo
 * the partial change, and repeat the batch without that call. */
static enum bk_status
apply_calls(struct bk_lmdb_txn *tx, struct bk_lmdb_batch *batch, bool *again)
{
	struct bk_meta_call *call;
	size_t failed;

	STAILQ_FOREACH(call, &batch->calls, next) {
		if (call->result_final)
			continue;
		bk_meta_call_reset(call);
		tx->zxid = tx->state.zxid + 1;
		call->status = apply(tx, call, batch->session->id, again);
		if (tx->error != 0)
			return (call->status);
		if (*again) {
			call->result_final = true;
			failed = call->reply.failed;
			bk_meta_call_reset(call);
			call->reply.failed = failed;
			return (BK_OK);
		}
		if (call->status == BK_OK && tx->changed)
			tx->state.zxid = tx->zxid;
	}
	return (BK_OK);
}

static enum bk_status
apply_session(struct bk_lmdb_txn *tx, struct bk_lmdb_batch *batch)
{
	struct bk_lmdb_session *session = batch->session;
	struct bk_bytes session_info;
	enum bk_status status = BK_OK;

	tx->zxid = tx->state.zxid + 1;
	if (batch->reap)
		status = bk_lmdb_reap(tx);
	if (status == BK_OK && batch->end_session)
		status = bk_lmdb_session_delete(tx, session->id);
	if (status == BK_OK && bk_buf_len(&tx->touched) > 0)
		tx->state.zxid = tx->zxid;
	if (status != BK_OK)
		return (status);
	if (batch->open_session)
		return (bk_lmdb_session_begin(tx, session));
	if (STAILQ_EMPTY(&batch->calls))
		return (BK_OK);
	status = bk_lmdb_session_get(tx, session->id, &session_info);
	return (status == BK_ENONODE ? BK_ESESSION : status);
}

static enum bk_status
run_once(struct bk_lmdb_batch *batch, bool *again)
{
	struct bk_lmdb_txn tx;
	enum bk_status status;

	*again = false;
	status = bk_lmdb_begin(&tx, batch->store, true);
	if (status != BK_OK)
		return (status);
	status = apply_session(&tx, batch);
	if (status == BK_OK)
		status = apply_calls(&tx, batch, again);
	if (status == BK_OK && !*again)
		return (bk_lmdb_commit(&tx));
	bk_lmdb_abort(&tx);
	return (status);
}

static void
run(struct bk_lmdb_batch *batch)
{
	enum bk_status status = BK_OK;
	struct bk_meta_call *call;
	bool again;

	if (batch->open_session)
		status = bk_lmdb_session_prepare(batch->store, batch->session);
	do {
		again = false;
		if (status == BK_OK)
			status = run_once(batch, &again);
	} while (again);
	if (status != BK_OK && batch->open_session)
		bk_lmdb_session_drop(batch->store, batch->session);
	batch->status = status;
	STAILQ_FOREACH(call, &batch->calls, next) {
		if (status != BK_OK && !call->result_final) {
			bk_meta_call_reset(call);
			call->status = status;
		}
	}
}

static void
run_singly(struct bk_lmdb_batch *batch)
{
	struct bk_meta_calls calls = STAILQ_HEAD_INITIALIZER(calls), done;
	struct bk_meta_call *call;

	STAILQ_INIT(&done);
	STAILQ_CONCAT(&calls, &batch->calls);
	while ((call = STAILQ_FIRST(&calls)) != NULL) {
		STAILQ_REMOVE_HEAD(&calls, next);
		STAILQ_INSERT_TAIL(&batch->calls, call, next);
		if (!call->result_final)
			run(batch);
		STAILQ_CONCAT(&done, &batch->calls);
	}
	STAILQ_CONCAT(&batch->calls, &done);
}

static bool
several(const struct bk_meta_calls *calls)
{
	return (!STAILQ_EMPTY(calls) &&
	    STAILQ_NEXT(STAILQ_FIRST(calls), next) != NULL);
}

void
bk_lmdb_batch_run(struct bk_lmdb_batch *batch)
{
	int dead;

	if (batch->open_session)
		(void)mdb_reader_check(batch->store->env, &dead);
	batch->store->is_short = !bk_lmdb_reserve(batch->store);
	run(batch);
	if ((batch->status == BK_ENOSPACE || batch->status == BK_EIO) &&
	    !batch->open_session && several(&batch->calls))
		run_singly(batch);
	if (batch->reap && batch->status == BK_OK)
		bk_lmdb_sweep_files(batch->store);
}
