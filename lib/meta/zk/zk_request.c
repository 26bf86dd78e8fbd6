/*
 * zk_request.c - pass queued calls to ZooKeeper's C client. Each request that
 * the client accepts is completed exactly once, in zk_response.c.
 */
#include "base/log/log.h"
#include "meta/zk/zk_path.h"
#include "meta/zk/zk_response.h"

#include <stdlib.h>
#include <string.h>

/* The bytes of a check in a transaction, without its path. */
#define OP_OVERHEAD 20

static int
flags_of(enum bk_node_kind kind)
{
	switch (kind) {
	case BK_NODE_PERSISTENT:
		return (0);
	case BK_NODE_EPHEMERAL:
		return (ZOO_EPHEMERAL);
	case BK_NODE_SEQUENTIAL:
		return (ZOO_SEQUENCE);
	case BK_NODE_EPHEMERAL_SEQUENTIAL:
		return (ZOO_EPHEMERAL | ZOO_SEQUENCE);
	}
	return (0);
}

static void
set_op(const struct meta_zk *m, const struct bk_meta_op *op, const char *path,
    zoo_op_t *zop, struct bk_zk_results *results)
{
	const char *data = (const char *)op->data.data;
	int len = (int)op->data.len;

	switch (op->kind) {
	case BK_OP_CREATE:
		zoo_create_op_init(zop, path, data, len,
		    bk_zk_acl_of(m, bk_zk_is_ephemeral(op->node)),
		    flags_of(op->node), results->path, sizeof(results->path));
		break;
	case BK_OP_SET:
		zoo_set_op_init(zop, path, data, len, op->version,
		    &results->stat);
		break;
	case BK_OP_DELETE:
		zoo_delete_op_init(zop, path, op->version);
		break;
	case BK_OP_CHECK:
		zoo_check_op_init(zop, path, op->version);
		break;
	}
}

/* A transaction that is being built. */
struct transaction {
	zoo_op_t *ops;
	char (*paths)[BK_ZK_PATH_SIZE];
	size_t n;
};

static bool
is_guarded(const struct meta_zk *m, const struct bk_meta_call *call)
{
	return (m->link != NULL && *m->link->fence != '\0' &&
	    call->kind >= BK_META_CALL_CREATE &&
	    call->kind <= BK_META_CALL_MULTI);
}

/* Add the checks of a link's fence and of the call's premises. ZooKeeper cannot check that
 * a node is missing, but creating and deleting it has the same effect. */
static void
add_guards(const struct meta_zk *m, const struct bk_meta_call *call,
    struct transaction *t)
{
	zoo_check_op_init(&t->ops[t->n++], m->link->fence,
	    m->link->fence_version);
	for (const struct bk_meta_premise *p = call->premises; p != NULL;
	     p = p->next) {
		const char *path = bk_zk_path_encode(p->path, t->paths[t->n]);

		if (p->exists) {
			zoo_check_op_init(&t->ops[t->n++], path, p->version);
			continue;
		}
		zoo_create_op_init(&t->ops[t->n++], path, "", 0,
		    &ZOO_OPEN_ACL_UNSAFE, 0, NULL, 0);
		zoo_delete_op_init(&t->ops[t->n++], path, BK_ANY_VERSION);
	}
}

/* Send a multi, or a guarded write, as one transaction. The ZooKeeper client fills in the
 * results when the response arrives, so they are kept in call->owned. */
static int
send_transaction(struct meta_zk *m, struct bk_meta_call *call)
{
	struct bk_meta_op single = {BK_OP_DELETE, call->path, call->data,
	    call->version, call->node};
	bool is_multi = call->kind == BK_META_CALL_MULTI;
	const struct bk_meta_op *ops = is_multi ? call->ops : &single;
	size_t nops = is_multi ? call->nops : 1, most = nops + 1;
	struct bk_zk_results *results;
	struct transaction t = {0};
	int rc = ZSYSTEMERROR;

	if (call->kind != BK_META_CALL_REMOVE)
		single.kind =
		    call->kind == BK_META_CALL_SET ? BK_OP_SET : BK_OP_CREATE;
	for (const struct bk_meta_premise *p = call->premises; p != NULL;
	     p = p->next)
		most += 2;
	bk_meta_call_reset(call);
	call->owned = results =
	    calloc(1, sizeof(*results) + most * sizeof(*results->ops));
	t.ops = calloc(most, sizeof(*t.ops));
	t.paths = reallocarray(NULL, most, sizeof(*t.paths));
	if (results != NULL && t.ops != NULL && t.paths != NULL) {
		if (is_guarded(m, call))
			add_guards(m, call, &t);
		results->nguards = t.n;
		for (size_t i = 0; i < nops; i++, t.n++)
			set_op(m, &ops[i],
			    bk_zk_path_encode(ops[i].path, t.paths[t.n]),
			    &t.ops[t.n], results);
		rc = zoo_amulti(m->zh, (int)t.n, t.ops, results->ops,
		    bk_zk_multi_done, call);
	}
	free(t.paths);
	free(t.ops);
	return (rc);
}

static int
send_acl(struct meta_zk *m, struct bk_meta_call *call, const char *path)
{
	struct ACL_vector acl;
	int rc;

	if (bk_zk_acl_vector(call->data, &acl) != 0)
		return (ZSYSTEMERROR);
	rc = zoo_aset_acl(m->zh, path, call->version, &acl, bk_zk_void_done,
	    call);
	free(acl.data);
	return (rc);
}

static int
submit(struct meta_zk *m, struct bk_meta_call *call)
{
	watcher_fn watcher = call->watch.fn != NULL ? bk_zk_watcher : NULL;
	const char *data = (const char *)call->data.data;
	int len = (int)call->data.len;
	char path[BK_ZK_PATH_SIZE];

	if (call->result_final || call->kind == BK_META_CALL_END_GUEST)
		return (zoo_aexists(m->zh, "/", 0, bk_zk_turn_done, call));
	if (is_guarded(m, call))
		return (send_transaction(m, call));
	(void)bk_zk_path_encode(call->path, path);
	switch (call->kind) {
	case BK_META_CALL_GET:
		return (
		    zoo_awget(m->zh, path, watcher, m, bk_zk_data_done, call));
	case BK_META_CALL_EXISTS:
		return (zoo_awexists(m->zh, path, watcher, m, bk_zk_stat_done,
		    call));
	case BK_META_CALL_CHILDREN:
		return (zoo_awget_children2(m->zh, path, watcher, m,
		    bk_zk_strings_done, call));
	case BK_META_CALL_SYNC:
	case BK_META_CALL_VERIFY:
		return (zoo_async(m->zh, path, bk_zk_string_done, call));
	case BK_META_CALL_CREATE:
		return (zoo_acreate(m->zh, path, data, len,
		    bk_zk_acl_of(m, bk_zk_is_ephemeral(call->node)),
		    flags_of(call->node), bk_zk_string_done, call));
	case BK_META_CALL_SET:
		return (zoo_aset(m->zh, path, data, len, call->version,
		    bk_zk_stat_done, call));
	case BK_META_CALL_REMOVE:
		return (zoo_adelete(m->zh, path, call->version, bk_zk_void_done,
		    call));
	case BK_META_CALL_MULTI:
		return (send_transaction(m, call));
	case BK_META_CALL_GET_ACL:
		return (zoo_aget_acl(m->zh, path, bk_zk_acl_done, call));
	case BK_META_CALL_SET_ACL:
		return (send_acl(m, call, path));
	case BK_META_CALL_END_GUEST:
		break;
	}
	return (ZBADARGUMENTS);
}

/* The status does not say which limit is reached, so log that once. */
static enum bk_status
refuse(struct meta_zk *m, const char *what, unsigned limit)
{
	if (!m->limit_reported)
		bk_log(BK_LOG_WARNING,
		    "ZooKeeper: too many %s for one session: their paths exceed %u KiB; "
		    "divide the logs or topics among several processes",
		    what, limit >> 10);
	m->limit_reported = true;
	return (BK_ETOOBIG);
}

/* Return a bound for the size of a call that has premises, and otherwise 0. */
static size_t
size_with_premises(const struct bk_meta_call *call)
{
	size_t size = call->premises != NULL ? call->size + call->data.len : 0;

	for (const struct bk_meta_premise *p = call->premises; p != NULL;
	     p = p->next)
		size += (strlen(p->path) + OP_OVERHEAD) * (p->exists ? 1 : 3);
	return (size);
}

/* Enforce the limits on the total length of watched paths and of ephemeral
 * paths (see zk_limits.h). Exceeding them could make the server drop the
 * connections of all its clients. */
static enum bk_status
check_limits(struct meta_zk *m, const struct bk_meta_call *call)
{
	size_t watched = m->watches.bytes + 4 * m->watches.n;

	if (size_with_premises(call) > BK_NODE_MAX)
		return (BK_ETOOBIG);
	/* A link never reconnects, so it never sends all its watches at once. */
	if (call->watch.fn != NULL && m->link == NULL &&
	    watched + strlen(call->path) > BK_ZK_WATCH_BYTES)
		return (refuse(m, "watches", BK_ZK_WATCH_BYTES));
	if (bk_zk_makes_ephemeral(call) &&
	    !bk_zk_ephemerals_reserve(&m->ephemerals, strlen(call->path)))
		return (refuse(m, "locks", BK_ZK_EPHEMERAL_BYTES));
	return (BK_OK);
}

static int
send_request(struct meta_zk *m, struct bk_meta_call *call)
{
	int rc;

	call->store = m;
	STAILQ_INSERT_TAIL(&m->in_flight, call, next);
	m->outstanding++;
	if ((rc = submit(m, call)) != ZOK) {
		STAILQ_REMOVE(&m->in_flight, call, bk_meta_call, next);
		m->outstanding--;
	}
	return (rc);
}

static void
fail_call(struct meta_zk *m, struct bk_meta_call *call, enum bk_status status)
{
	call->status = status;
	bk_meta_call_reset(call);
	/* A link's calls complete in order, so send a dummy request for this one. */
	if (m->link != NULL && m->outstanding > 0) {
		call->result_final = true;
		if (send_request(m, call) == ZOK)
			return;
		bk_zk_fail(m, call->status = BK_ESTORE, bk_status_text(status));
	}
	bk_meta_enter(&m->q);
	bk_meta_call_finish(call);
	bk_meta_leave(&m->q);
}

/* Pass one call to the ZooKeeper client. Return false if the client accepts no
 * more requests, in which case the call is queued to be sent again. */
static bool
send_call(struct meta_zk *m, struct bk_meta_call *call)
{
	enum bk_status status = check_limits(m, call);
	int rc;

	if (status != BK_OK) {
		fail_call(m, call, status);
		return (true);
	}
	if (m->serving)
		call->tries++;
	if ((rc = send_request(m, call)) == ZOK)
		return (true);
	if (bk_zk_makes_ephemeral(call))
		bk_zk_ephemerals_release(&m->ephemerals, strlen(call->path));
	if (rc == ZINVALIDSTATE) {
		STAILQ_INSERT_HEAD(&m->resend, call, next);
		return (false);
	}
	fail_call(m, call,
	    rc == ZMARSHALLINGERROR ? BK_ENOMEM : bk_zk_status(rc));
	return (true);
}

/* The first connection accepts any instance id, so reads need not await its verification. */
static bool
may_read_early(const struct meta_zk *m)
{
	const struct bk_meta_call *next =
	    STAILQ_FIRST(STAILQ_EMPTY(&m->resend) ? &m->q.calls : &m->resend);

	return (m->verifying && m->session == 0 && m->instance[0] == '\0' &&
	    next != NULL && bk_meta_call_reads(next));
}

bool
bk_zk_can_send(const struct meta_zk *m)
{
	return ((m->serving || may_read_early(m)) && !m->q.closed &&
	    !m->expired && m->outstanding < BK_ZK_OUTSTANDING &&
	    (!STAILQ_EMPTY(&m->resend) ||
		(!STAILQ_EMPTY(&m->q.calls) && !m->parent.pending)));
}

void
bk_zk_send_queued(struct meta_zk *m)
{
	while (bk_zk_can_send(m)) {
		bool is_new = STAILQ_EMPTY(&m->resend);
		struct bk_meta_calls *calls = is_new ? &m->q.calls : &m->resend;
		struct bk_meta_call *call = STAILQ_FIRST(calls);
		enum bk_status status =
		    is_new ? bk_zk_acl_prepare(m, call) : BK_OK;

		if (is_new && m->parent.pending)
			continue;
		STAILQ_REMOVE_HEAD(calls, next);
		if (status != BK_OK)
			fail_call(m, call, status);
		else if (!send_call(m, call))
			break;
	}
}

static void
finish_where(struct meta_zk *m, struct bk_meta_calls *calls,
    bool (*match)(const struct bk_meta_call *, int64_t), int64_t arg,
    enum bk_status status)
{
	struct bk_meta_calls matched = STAILQ_HEAD_INITIALIZER(matched), rest;
	struct bk_meta_call *call;

	STAILQ_INIT(&rest);
	while ((call = STAILQ_FIRST(calls)) != NULL) {
		STAILQ_REMOVE_HEAD(calls, next);
		if (match(call, arg))
			STAILQ_INSERT_TAIL(&matched, call, next);
		else
			STAILQ_INSERT_TAIL(&rest, call, next);
	}
	STAILQ_CONCAT(calls, &rest);
	bk_meta_enter(&m->q);
	bk_meta_calls_fail(&matched, status);
	bk_meta_leave(&m->q);
}

static bool
is_expired(const struct bk_meta_call *call, int64_t now)
{
	return (call->deadline <= now);
}

static bool
is_write(const struct bk_meta_call *call, int64_t unused)
{
	(void)unused;
	return (!bk_meta_call_reads(call));
}

void
bk_zk_expire_calls(struct meta_zk *m, int64_t now)
{
	finish_where(m, &m->resend, is_expired, now, BK_ESTORE);
	finish_where(m, &m->q.calls, is_expired, now, BK_ESTORE);
}

void
bk_zk_fail_writes(struct meta_zk *m, enum bk_status status)
{
	finish_where(m, &m->resend, is_write, 0, status);
	finish_where(m, &m->q.calls, is_write, 0, status);
}
