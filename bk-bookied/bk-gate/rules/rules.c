/*
 * rules.c - passes each operation to the rule for its node, and filters the responses.
 *
 * An operation that no rule lists is refused. bk-internals(7) describes the rules.
 */
#include "bk-bookied/bk-gate/rules/rules_impl.h"

#include "base/xalloc.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

/* The longest transaction of a writer has a record, a page and two more operations. */
#define OPS_MAX 4

struct rules_peer *
rules_peer_new(const struct bk_tree *tree, struct bk_client *client,
    struct bk_server_conn *conn, struct growth *growth)
{
	struct rules_peer *peer = xmalloc(sizeof(*peer));

	*peer = (struct rules_peer){.tree = tree,
	    .client = client,
	    .conn = conn,
	    .growth = growth};
	return (peer);
}

void
rules_peer_free(struct rules_peer *peer)
{
	if (peer == NULL)
		return;
	rules_forget_logs(peer);
	free(peer->drawn);
	free(peer);
}

size_t
rules_peer_size(const struct rules_peer *peer)
{
	return (peer != NULL ? peer->log_bytes : 0);
}

/* The functions below decide which peers the rules do not restrict. */

static bool
manages_all_logs(struct rules_peer *peer)
{
	return (rules_may(peer, BK_MAY_ADD, "") &&
	    !bk_server_conn_is_append_only(peer->conn));
}

static bool
sees_all_logs(struct rules_peer *peer)
{
	return (rules_may(peer, BK_MAY_READ, "") ||
	    rules_may(peer, BK_MAY_MONITOR, "") || manages_all_logs(peer));
}

/* A peer that could write the list of admitted keys could give itself all rights. */
static bool
is_list_of_keys(const struct check *k, const char *path)
{
	char list[BK_PATH_MAX + 1];

	bk_tree_path(k->tree, list, "-bk/admitted");
	return (strncmp(path, list, strlen(list)) == 0);
}

/* The functions below judge one operation. */

static enum bk_status
refuse_path(struct check *k, const char *verb, const char *path)
{
	char what[RULES_WHY / 2];

	(void)snprintf(what, sizeof(what), "%s the metadata node %s", verb,
	    path);
	if (is_list_of_keys(k, path))
		return (rules_refuse_without(k, what, "the right 'admin'"));
	return (rules_refuse(k, what));
}

static enum bk_status
need_ledger(struct check *k, enum bk_right right, int64_t id)
{
	struct bk_node_stat stat;
	struct bk_ledger_meta m;
	enum bk_status status = rules_need_ledger(k, right, id, &m, &stat);

	bk_ledger_meta_fini(&m);
	return (status);
}

static enum bk_status
check_read(struct check *k, enum bk_meta_call_kind kind, const char *path)
{
	struct target t = rules_target(k->tree, path);

	if (sees_all_logs(k->peer) && !is_list_of_keys(k, path))
		return (BK_OK);
	switch (t.kind) {
	case TARGET_PUBLIC:
	case TARGET_NAMES: /* rules_filter() removes the names of other logs. */
		return (BK_OK);
	case TARGET_DIRECTORY:
	case TARGET_CHAINS:
		if (kind == BK_META_CALL_EXISTS)
			return (BK_OK);
		return (rules_refuse(k, "list the data of all logs"));
	case TARGET_NAME:
		return (rules_need_log(k, BK_MAY_READ, t.name));
	case TARGET_CHAIN:
	case TARGET_PAGE:
	case TARGET_LOCK:
	case TARGET_INDEXES:
		return (rules_need_chain(k, BK_MAY_READ, t.id));
	case TARGET_LEDGER:
	case TARGET_MARK:
		return (need_ledger(k, BK_MAY_READ, t.id));
	case TARGET_SHIPPER:
	case TARGET_RUNNING:
		return (rules_access_shipper(k, NULL, t));
	default:
		return (refuse_path(k, "read", path));
	}
}

/* The gate creates the parents that a node needs, and leaves pruning to the servers. */
static enum bk_status
check_directory(struct check *k, const struct bk_meta_op *op)
{
	if (op->kind == BK_OP_SET)
		return (refuse_path(k, "write", op->path));
	return (op->kind == BK_OP_CREATE ? BK_EEXIST : DECLINED);
}

/* A truncation by age reads the store's clock by a write; see age_clock.c. Only the servers
 * may store the clock's history, by which all logs expire. */
static enum bk_status
check_clock(struct check *k, const struct bk_meta_op *op, enum target_kind kind)
{
	if (op->kind != BK_OP_SET || !rules_may_any(k->peer, BK_MAY_MANAGE))
		return (check_directory(k, op));
	return (kind == TARGET_CHAINS && op->data.len == 0 ? BK_OK : DECLINED);
}

/* A mark only asks the servers to check the copies of a ledger. */
static enum bk_status
check_mark(struct check *k, const struct bk_meta_op *op, int64_t ledger_id)
{
	if (op->kind == BK_OP_DELETE)
		return (DECLINED);
	if (op->kind == BK_OP_CREATE && op->node != BK_NODE_PERSISTENT)
		return (rules_refuse(k, "create this kind of node"));
	return (need_ledger(k, BK_MAY_ADD, ledger_id));
}

/* The rules for these nodes do not begin with the peer's rights for a log. */
static bool
is_for_writers(enum target_kind kind)
{
	return (kind == TARGET_ID_RANGE || kind == TARGET_ID_PREFIX ||
	    kind == TARGET_ID || kind == TARGET_SHIPPER ||
	    kind == TARGET_RUNNING);
}

static enum bk_status
check_write(struct check *k, struct bk_meta_op *op)
{
	struct target t = rules_target(k->tree, op->path);

	if (op->kind == BK_OP_CHECK)
		return (check_read(k, BK_META_CALL_EXISTS, op->path));
	if (manages_all_logs(k->peer) && !is_list_of_keys(k, op->path))
		return (BK_OK);
	if (is_for_writers(t.kind) && !rules_may_any(k->peer, BK_MAY_ADD))
		return (rules_refuse_without(k, "write logs",
		    "the rights 'add' and 'read', which can be limited to a log"));
	switch (t.kind) {
	case TARGET_DIRECTORY:
		return (check_directory(k, op));
	case TARGET_CHAINS:
	case TARGET_NAMES:
		return (check_clock(k, op, t.kind));
	case TARGET_ID_RANGE:
	case TARGET_ID_PREFIX:
	case TARGET_ID:
		return (rules_write_ids(k, op, t));
	case TARGET_CHAIN:
		return (rules_write_chain(k, op, t.id));
	case TARGET_PAGE:
	case TARGET_LOCK:
	case TARGET_INDEXES:
	case TARGET_INDEX:
	case TARGET_WAITER:
		return (rules_write_chain_part(k, op, t));
	case TARGET_LEDGER:
		return (rules_write_ledger(k, op, t.id));
	case TARGET_MARK:
		return (check_mark(k, op, t.id));
	case TARGET_SHIPPER:
	case TARGET_RUNNING:
		return (rules_access_shipper(k, op, t));
	default:
		return (refuse_path(k, "write", op->path));
	}
}

/* The functions below judge a call. */

/* Each operation is judged against the stored nodes, so a transaction may write only one
 * chain and one ledger. */
static bool
is_simple(const struct check *k)
{
	size_t chains = 0, ledgers = 0;

	for (size_t i = 0; i < k->nops && i < OPS_MAX; i++) {
		enum target_kind kind =
		    rules_target(k->tree, k->ops[i].path).kind;

		chains += kind == TARGET_CHAIN;
		ledgers += kind == TARGET_LEDGER;
	}
	return (k->nops <= OPS_MAX && chains <= 1 && ledgers <= 1);
}

static enum bk_status
create_parent(struct check *k, const char *path)
{
	char parent[BK_PATH_MAX + 1] = "";
	enum target_kind kind;
	enum bk_status status;

	memcpy(parent, path, (size_t)(strrchr(path, '/') - path));
	kind = rules_target(k->tree, parent).kind;
	if (kind != TARGET_DIRECTORY && kind != TARGET_CHAINS &&
	    kind != TARGET_NAMES)
		return (BK_OK);
	status = bk_node_exists(k->tree->meta, parent, BK_NO_WATCH, NULL);
	if (status == BK_ENONODE)
		status = bk_tree_ensure(k->tree, parent, (struct bk_bytes){0});
	return (status);
}

static enum bk_status
check_writes(struct check *k)
{
	enum bk_status status = BK_OK;

	if (!manages_all_logs(k->peer) && !is_simple(k))
		return (rules_refuse(k, "combine these changes"));
	for (size_t i = 0; status == BK_OK && i < k->nops; i++)
		if (&k->ops[i] != k->companion &&
		    (status = check_write(k, &k->ops[i])) != BK_OK)
			k->call->reply.failed = i;
	if (manages_all_logs(k->peer))
		return (status);
	for (size_t i = 0; status == BK_OK && i < k->nops; i++)
		if (k->ops[i].kind == BK_OP_CREATE)
			status = create_parent(k, k->ops[i].path);
	return (status);
}

static enum bk_status
check_single_write(struct check k)
{
	struct bk_meta_call *call = k.call;
	struct bk_meta_op op = rules_operation_of(call);
	enum bk_status status;

	k.ops = &op;
	k.nops = 1;
	status = check_writes(&k);
	call->data = op.data;
	call->version = op.version;
	return (status);
}

static enum bk_status
check_call(struct check k)
{
	struct bk_meta_call *call = k.call;
	struct rules_peer *peer = k.peer;

	if (rules_may(peer, BK_MAY_ADMIN, ""))
		return (BK_OK);
	switch (call->kind) {
	case BK_META_CALL_SYNC:
		return (BK_OK);
	case BK_META_CALL_GET:
	case BK_META_CALL_EXISTS:
	case BK_META_CALL_CHILDREN:
		return (check_read(&k, call->kind, call->path));
	case BK_META_CALL_CREATE:
	case BK_META_CALL_SET:
	case BK_META_CALL_REMOVE:
		return (check_single_write(k));
	case BK_META_CALL_MULTI:
		k.ops = call->ops;
		k.nops = call->nops;
		return (check_writes(&k));
	default:
		if (call->kind != BK_META_CALL_VERIFY)
			return (rules_refuse_without(&k,
			    "administer the metadata store",
			    "the right 'admin'"));
		return (sees_all_logs(peer) ?
			BK_OK :
			rules_refuse(&k, "verify the metadata store"));
	}
}

enum bk_status
rules_check(struct rules_peer *peer, struct bk_meta_call *call,
    struct rules_verdict *verdict, char why[RULES_WHY])
{
	enum bk_status status;

	*verdict = (struct rules_verdict){};
	if (peer->nchecks++ == 0)
		rules_trim_logs(peer);
	status = check_call((struct check){.peer = peer,
	    .tree = peer->tree,
	    .client = peer->client,
	    .call = call,
	    .verdict = verdict,
	    .why = why});
	peer->nchecks--;
	return (status);
}

/* The functions below inspect results. */

static void
hide_other_logs(struct rules_peer *peer, struct bk_meta_reply *reply)
{
	const char **names = (const char **)reply->children;
	size_t n = 0;

	for (size_t i = 0; i < reply->nchildren; i++) {
		const char *name = names[i];

		if (rules_may_see(peer, name)) {
			names[i] = names[n];
			names[n++] = name;
		}
	}
	reply->nchildren = n;
}

static void
note_creation(struct rules_peer *peer, const char *path, struct bk_bytes data)
{
	struct target t = rules_target(peer->tree, path);

	if (t.kind == TARGET_CHAIN || t.kind == TARGET_LEDGER)
		rules_note_used(peer, t.id);
	else if (t.kind == TARGET_NAME)
		rules_learn_log(peer, bk_digits_parse(data), t.name);
}

void
rules_filter(struct rules_peer *peer, const struct bk_meta_call *call,
    struct bk_meta_reply *reply)
{
	struct target t;

	if (manages_all_logs(peer))
		return;
	if (call->kind == BK_META_CALL_MULTI) {
		for (size_t i = 0; i < call->nops; i++)
			if (call->ops[i].kind == BK_OP_CREATE)
				note_creation(peer, call->ops[i].path,
				    call->ops[i].data);
		return;
	}
	t = rules_target(peer->tree, call->path);
	if (call->kind == BK_META_CALL_CREATE && t.kind == TARGET_ID_PREFIX)
		rules_note_drawn(peer, t.id, reply->path);
	else if (call->kind == BK_META_CALL_CREATE)
		note_creation(peer, call->path, call->data);
	else if (call->kind == BK_META_CALL_GET && t.kind == TARGET_NAME)
		rules_learn_log(peer, bk_digits_parse(reply->data), t.name);
	else if (t.kind == TARGET_NAMES && !sees_all_logs(peer))
		hide_other_logs(peer, reply);
}

/* Finding a ledger's log would block, so events of ledgers are always allowed. A watch
 * fires once, and reveals only a change of a node that the peer was allowed to read. */
bool
rules_allow_event(struct rules_peer *peer, const char *path)
{
	struct target t = rules_target(peer->tree, path);
	const char *log = t.kind == TARGET_NAME ? t.name : NULL;

	if (rules_is_chain_part(t.kind))
		log = rules_known_log(peer, t.id);
	return (log == NULL || sees_all_logs(peer) || rules_may_see(peer, log));
}
