/*
 * zk_response.c - handle responses and watch events from ZooKeeper's C client.
 *
 * After a connection loss, the outcome of a request is unknown. Reads are sent
 * again. Writes complete with BK_ESTORE, and the caller must check the result.
 */
#include "meta/zk/zk_response.h"

#include "base/log/log.h"
#include "meta/store/acl.h"
#include "meta/zk/zk_path.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>

/* Errors of ZooKeeper's servers that its C client does not define. */
#define REQUEST_TIMEOUT (-122)
#define QUOTA_EXCEEDED (-125)
#define REFUSAL_INTERVAL (60 * BK_SECOND)

enum bk_status
bk_zk_status(int rc)
{
	switch (rc) {
	case ZOK:
		return (BK_OK);
	case ZNONODE:
		return (BK_ENONODE);
	case ZNODEEXISTS:
		return (BK_EEXIST);
	case ZBADVERSION:
		return (BK_EVERSION);
	case ZNOTEMPTY:
		return (BK_ENOTEMPTY);
	case ZNOAUTH:
	case ZINVALIDACL:
	case ZAUTHFAILED:
		return (BK_EACCESS);
	case ZNOCHILDRENFOREPHEMERALS:
	case ZBADARGUMENTS:
		return (BK_EINVAL);
	case ZSESSIONEXPIRED:
		return (BK_ESESSION);
	case ZSESSIONCLOSEDREQUIRESASLAUTH:
		return (BK_ESASL);
	case ZTHROTTLEDOP:
		return (BK_ETOOMANY);
	case QUOTA_EXCEEDED:
		return (BK_ENOSPACE);
	case ZUNIMPLEMENTED:
	case ZEPHEMERALONLOCALSESSION:
		return (BK_EBADREQ);
	case ZSYSTEMERROR:
		return (BK_ENOMEM);
	default:
		return (BK_ESTORE);
	}
}

bool
bk_zk_is_ephemeral(enum bk_node_kind kind)
{
	return (
	    kind == BK_NODE_EPHEMERAL || kind == BK_NODE_EPHEMERAL_SEQUENTIAL);
}

bool
bk_zk_makes_ephemeral(const struct bk_meta_call *call)
{
	return (call->kind == BK_META_CALL_CREATE &&
	    bk_zk_is_ephemeral(call->node));
}

void
bk_zk_fail_by_sasl(struct meta_zk *m)
{
	const char *server = zoo_get_current_server(m->zh);
	char reason[256];

	(void)snprintf(reason, sizeof(reason),
	    "%s: the ZooKeeper server requires SASL authentication, "
	    "which is not supported, or a digest password, which --auth-file supplies",
	    server);
	bk_zk_fail(m, BK_ESASL, reason);
}

static struct meta_zk *
store_of(const struct bk_meta_call *call)
{
	return (call->store);
}

static void
set_stat(struct bk_meta_call *call, const struct Stat *stat)
{
	call->reply.stat = (struct bk_node_stat){
	    .version = stat->version,
	    .cversion = stat->cversion,
	    .created_ms = stat->ctime,
	    .modified_ms = stat->mtime,
	    .created_zxid = (uint64_t)stat->czxid,
	    .modified_zxid = (uint64_t)stat->mzxid,
	    .owner = (uint64_t)stat->ephemeralOwner,
	    .nchildren = (uint32_t)stat->numChildren,
	};
}

static enum bk_status
set_watch(struct meta_zk *m, struct bk_meta_call *call)
{
	static const struct bk_watch_seen unused;
	enum bk_watch_kind kind = BK_WATCH_NODE;

	if (call->kind == BK_META_CALL_CHILDREN)
		kind = BK_WATCH_LIST;
	if (bk_watches_add(&m->watches, call->path, kind, call->watch,
		&unused) != 0)
		return (BK_ENOMEM);
	return (BK_OK);
}

static bool
watch_is_set(const struct bk_meta_call *call)
{
	return (call->status == BK_OK ||
	    (call->status == BK_ENONODE && call->kind == BK_META_CALL_EXISTS));
}

/* If the first connection fails for good, its reads are queued again to get that error. */
static bool
should_resend(struct meta_zk *m, struct bk_meta_call *call)
{
	return (bk_meta_call_reads(call) && !m->q.closed &&
	    !call->result_final && (m->failed == BK_OK || m->session == 0) &&
	    (call->status == BK_ESTORE || call->status == BK_ESESSION) &&
	    call->tries < BK_ZK_TRIES);
}

/* Return ZooKeeper's reason for an error whose status would not tell it, or NULL
 * for any other result. */
static const char *
refusal_reason(int rc)
{
	switch (rc) {
	case QUOTA_EXCEEDED:
		return ("a hard quota is used up; raise it with setquota in "
			"zkCli.sh, or delete ledgers");
	case ZEPHEMERALONLOCALSESSION:
		return ("a local session cannot create ephemeral nodes; set "
			"localSessionsUpgradingEnabled in zoo.cfg");
	case ZINVALIDACL:
		return ("the access control list is invalid");
	case ZNOTREADONLY:
		return ("the server is read-only, because it has no quorum");
	case ZTHROTTLEDOP:
	case REQUEST_TIMEOUT:
		return ("the server is overloaded");
	case ZCONNECTIONLOSS:
	case ZOPERATIONTIMEOUT:
	case ZINVALIDSTATE:
	case ZCLOSING:
	case ZSESSIONMOVED:
		return (NULL);
	case ZUNIMPLEMENTED:
	case ZSYSTEMERROR:
		return (zerror(rc));
	default:
		return (bk_zk_status(rc) == BK_ESTORE ? zerror(rc) : NULL);
	}
}

/* Log why ZooKeeper refused a request. Repetitions are counted, and logged once a
 * minute. */
static void
log_refusal(struct meta_zk *m, const struct bk_meta_call *call, int rc)
{
	const char *reason = refusal_reason(rc);
	char repeats[48] = "";

	if (reason == NULL || m->q.closed)
		return;
	if (rc == m->refusal && bk_clock_now() < m->refusal_due) {
		m->refusals++;
		return;
	}
	if (rc == m->refusal && m->refusals > 0)
		(void)snprintf(repeats, sizeof(repeats), " and %u more",
		    m->refusals);
	bk_log(BK_LOG_WARNING,
	    "metadata store: ZooKeeper refused a request for %s%s (error %d): %s",
	    call->nops > 0 ? call->ops[call->reply.failed].path : call->path,
	    repeats, rc, reason);
	m->refusal = rc;
	m->refusals = 0;
	m->refusal_due = bk_clock_now() + REFUSAL_INTERVAL;
}

static void
complete_call(struct bk_meta_call *call, int rc)
{
	struct meta_zk *m = store_of(call);

	STAILQ_REMOVE(&m->in_flight, call, bk_meta_call, next);
	m->outstanding--;
	if (!call->result_final)
		call->status = bk_zk_status(rc);
	m->lost_write |= call->status == BK_ESTORE && !bk_meta_call_reads(call);
	if (rc != ZOK)
		log_refusal(m, call, rc);
	else if (call->serial == m->serial)
		m->round_trip =
		    MIN(m->round_trip, bk_clock_now() - m->queued_at);
	if (bk_zk_makes_ephemeral(call) && !call->result_final)
		bk_zk_ephemerals_release(&m->ephemerals, strlen(call->path));
	/* A NULL callback means that closing the store has already reported
	 * this call as canceled, so only free the call. */
	if (call->cb == NULL) {
		bk_meta_call_free(call);
		return;
	}
	if (should_resend(m, call)) {
		STAILQ_INSERT_TAIL(&m->resend, call, next);
		return;
	}
	if (call->watch.fn != NULL && watch_is_set(call) &&
	    set_watch(m, call) != BK_OK)
		call->status = BK_ENOMEM;
	if (call->status == BK_ESASL)
		bk_zk_fail_by_sasl(m);
	bk_meta_enter(&m->q);
	bk_meta_call_finish(call);
	bk_meta_leave(&m->q);
}

void
bk_zk_void_done(int rc, const void *data)
{
	struct bk_meta_call *call = (struct bk_meta_call *)(uintptr_t)data;

	if (call->kind == BK_META_CALL_REMOVE && (rc == ZOK || rc == ZNONODE))
		bk_zk_ephemerals_remove(&store_of(call)->ephemerals,
		    call->path);
	complete_call(call, rc);
}

void
bk_zk_stat_done(int rc, const struct Stat *stat, const void *data)
{
	struct bk_meta_call *call = (struct bk_meta_call *)(uintptr_t)data;

	if (rc == ZOK && stat != NULL)
		set_stat(call, stat);
	complete_call(call, rc);
}

void
bk_zk_data_done(int rc, const char *value, int len, const struct Stat *stat,
    const void *data)
{
	struct bk_meta_call *call = (struct bk_meta_call *)(uintptr_t)data;

	if (rc == ZOK && stat != NULL)
		set_stat(call, stat);
	if (rc == ZOK && value != NULL && len > 0)
		call->reply.data =
		    (struct bk_bytes){(const uint8_t *)value, (size_t)len};
	complete_call(call, rc);
}

void
bk_zk_acl_done(int rc, struct ACL_vector *acl, struct Stat *stat,
    const void *data)
{
	struct bk_meta_call *call = (struct bk_meta_call *)(uintptr_t)data;
	struct bk_buf entries = {0};

	for (int32_t i = 0; rc == ZOK && i < acl->count; i++)
		if (strlen(acl->data[i].id.id) >=
		    sizeof((struct bk_acl_entry){0}.id))
			rc = ZBADARGUMENTS;
		else if (bk_acl_add(&entries, acl->data[i].perms,
			     acl->data[i].id.scheme, acl->data[i].id.id) != 0)
			rc = ZSYSTEMERROR;
	if (rc == ZOK) {
		set_stat(call, stat);
		call->reply.data = bk_buf_content(&entries);
	}
	complete_call(call, rc);
	bk_buf_fini(&entries);
}

/* Undo the "%XX" escaping in a path that ZooKeeper returned. Skip the ledgers
 * root at the start of the path: the root is never escaped, but may contain
 * text that looks like an escape. */
static void
decode_path(const struct meta_zk *m, const char *stored,
    char path[BK_ZK_PATH_SIZE])
{
	size_t n = strlen(m->root);

	(void)snprintf(path, BK_ZK_PATH_SIZE, "%s", stored);
	bk_zk_path_decode(strncmp(path, m->root, n) == 0 ? path + n : path);
}

void
bk_zk_string_done(int rc, const char *value, const void *data)
{
	struct bk_meta_call *call = (struct bk_meta_call *)(uintptr_t)data;
	char path[BK_ZK_PATH_SIZE];

	if (rc == ZOK && call->kind == BK_META_CALL_CREATE && value != NULL) {
		decode_path(store_of(call), value, path);
		call->reply.path = path;
		if (bk_zk_makes_ephemeral(call))
			bk_zk_ephemerals_add(&store_of(call)->ephemerals, path);
	}
	complete_call(call, rc);
}

static int
compare_names(const void *a, const void *b)
{
	return (strcmp(*(const char *const *)a, *(const char *const *)b));
}

/* Complete a request for the children of a node. The names belong to the
 * ZooKeeper client. Decoding and sorting them in place is safe, because the
 * client does not read them again. */
void
bk_zk_strings_done(int rc, const struct String_vector *strings,
    const struct Stat *stat, const void *data)
{
	struct bk_meta_call *call = (struct bk_meta_call *)(uintptr_t)data;

	if (rc == ZOK && stat != NULL)
		set_stat(call, stat);
	if (rc == ZOK && strings != NULL && strings->count > 0) {
		for (int32_t i = 0; i < strings->count; i++)
			bk_zk_path_decode(strings->data[i]);
		qsort(strings->data, (size_t)strings->count,
		    sizeof(strings->data[0]), compare_names);
		call->reply.children =
		    (const char *const *)(uintptr_t)strings->data;
		call->reply.nchildren = (size_t)strings->count;
	}
	complete_call(call, rc);
}

void
bk_zk_turn_done(int rc, const struct Stat *stat, const void *data)
{
	struct bk_meta_call *call = (struct bk_meta_call *)(uintptr_t)data;

	(void)stat;
	if (call->kind == BK_META_CALL_END_GUEST)
		store_of(call)->ends_session = rc == ZOK;
	complete_call(call, rc);
}

/* If a guard has failed the transaction with `rc`, return the call's result instead. */
static int
check_guards(struct bk_meta_call *call, int rc)
{
	const struct bk_zk_results *results = call->owned;
	size_t i = 0;

	if (rc != ZBADVERSION && rc != ZNONODE && rc != ZNODEEXISTS)
		return (rc);
	while (i < results->nguards && results->ops[i].err == ZOK)
		i++;
	if (i == results->nguards)
		return (rc);
	if (i == 0) {
		bk_zk_fail(store_of(call), BK_ESTORE, "the session has moved");
		return (ZSESSIONMOVED);
	}
	call->reply.failed = BK_META_STALE_PREMISE;
	return (ZBADVERSION);
}

void
bk_zk_multi_done(int rc, const void *data)
{
	struct bk_meta_call *call = (struct bk_meta_call *)(uintptr_t)data;
	struct bk_zk_ephemerals *e = &store_of(call)->ephemerals;
	const struct bk_zk_results *all = call->owned;
	const zoo_op_result_t *results = all->ops + all->nguards;
	const struct bk_meta_op *op;

	rc = check_guards(call, rc);
	if (call->kind != BK_META_CALL_MULTI) {
		if (call->kind == BK_META_CALL_CREATE)
			bk_zk_string_done(rc, all->path, call);
		else if (call->kind == BK_META_CALL_SET)
			bk_zk_stat_done(rc, &all->stat, call);
		else
			bk_zk_void_done(rc, call);
		return;
	}
	for (size_t i = 0; i < call->nops && call->reply.failed == 0; i++) {
		op = &call->ops[i];
		if (rc != ZOK && results[i].err != ZOK) {
			call->reply.failed = i;
			break;
		}
		if (rc == ZOK && op->kind == BK_OP_CREATE &&
		    bk_zk_is_ephemeral(op->node))
			bk_zk_ephemerals_add(e, op->path);
		if (rc == ZOK && op->kind == BK_OP_DELETE)
			bk_zk_ephemerals_remove(e, op->path);
	}
	complete_call(call, rc);
}

void
bk_zk_watcher(zhandle_t *zh, int type, int state, const char *stored, void *ctx)
{
	struct meta_zk *m = ctx;
	char path[BK_ZK_PATH_SIZE];

	(void)zh;
	(void)state;
	if (m->q.closed || stored == NULL)
		return;
	decode_path(m, stored, path);
	if (type == ZOO_CREATED_EVENT)
		bk_watches_fire(&m->watches, path, BK_WATCH_CREATED);
	else if (type == ZOO_CHANGED_EVENT)
		bk_watches_fire(&m->watches, path, BK_WATCH_CHANGED);
	else if (type == ZOO_DELETED_EVENT)
		bk_watches_fire(&m->watches, path, BK_WATCH_DELETED);
	else if (type == ZOO_CHILD_EVENT)
		bk_watches_fire(&m->watches, path, BK_WATCH_CHILDREN);
	bk_zk_deliver_events(m);
}
