/*
 * chains.c - the rules for creating, locking, extending and deleting named logs.
 *
 * A name or a page changes only in one transaction with the record of its chain. The rule
 * for the record judges that second operation too, and marks it as its companion.
 */
#include "bk-bookied/bk-gate/rules/rules_impl.h"

#include "client/name/named_log.h"

#include <inttypes.h>
#include <stdio.h>
#include <string.h>
#include <sys/param.h>

/* Return the second operation, if it is of this kind and directly follows `op`. */
static const struct bk_meta_op *
take_companion(struct check *k, const struct bk_meta_op *op, int kind)
{
	if (op != k->ops || k->nops < 2 || (int)op[1].kind != kind ||
	    (kind == BK_OP_CREATE && op[1].node != BK_NODE_PERSISTENT))
		return (NULL);
	return (k->companion = &op[1]);
}

static bool
encodes_chain(struct bk_bytes data, const struct bk_chain *chain)
{
	struct bk_buf text = {0};
	bool is_equal = bk_chain_encode(chain, &text) == 0 &&
	    bk_bytes_equal(data, bk_buf_content(&text));

	bk_buf_fini(&text);
	return (is_equal);
}

static enum bk_status
check_number_of_logs(struct check *k)
{
	const struct bk_peer_line *line = bk_server_conn_peer(k->peer->conn);
	uint32_t limit = bk_rights_limit(&line->rights, BK_MAX_LOGS), n = 0;
	char path[BK_PATH_MAX + 1];
	struct bk_node_stat all = {};
	enum bk_status status;
	struct bk_node names;

	bk_tree_path(k->tree, path, "-bk/names");
	status = bk_node_exists(k->tree->meta, path, BK_NO_WATCH, &all);
	if (status != BK_OK && status != BK_ENONODE)
		return (status);
	if (all.nchildren < limit) {
		k->verdict->free_logs = limit - (uint32_t)all.nchildren;
		return (BK_OK);
	}
	status = bk_tree_list(k->tree, "-bk/names", &names);
	for (size_t i = 0; i < names.nchildren; i++)
		n += rules_may(k->peer, BK_MAY_ADD, names.children[i]);
	bk_node_fini(&names);
	k->verdict->free_logs = limit - n;
	if (status != BK_OK || n < limit)
		return (status);
	(void)snprintf(k->why, RULES_WHY,
	    "this key has reached its limit of %" PRIu32
	    " logs; delete logs, or raise max-logs among its rights",
	    limit);
	return (BK_EACCESS);
}

static enum bk_status
check_creation(struct check *k, struct bk_meta_op *op, int64_t chain_id)
{
	const struct bk_meta_op *naming = take_companion(k, op, BK_OP_CREATE);
	struct target name = {TARGET_UNLISTED, -1, NULL};
	enum bk_status status;
	struct bk_chain c;

	if (naming != NULL)
		name = rules_target(k->tree, naming->path);
	if (name.kind != TARGET_NAME || !bk_named_log_valid(name.name) ||
	    bk_digits_parse(naming->data) != chain_id ||
	    op->node != BK_NODE_PERSISTENT)
		return (rules_refuse(k, "create a chain without its name"));
	if ((status = rules_need_log(k, BK_MAY_ADD, name.name)) != BK_OK)
		return (status);
	if (bk_chain_decode(op->data, &c) != BK_OK)
		return (rules_refuse(k, "store this record of a log"));
	if (c.id != chain_id || c.count != 0 || c.state == BK_CHAIN_DELETED ||
	    c.restored != 0 || c.total.to != 0 || !encodes_chain(op->data, &c))
		return (rules_refuse(k, "create a log that is not empty"));
	if (!rules_was_drawn(k->peer, chain_id))
		return (BK_EEXIST);
	return (check_number_of_logs(k));
}

/* Retention deletes whatever a page lists. It also assumes that all earlier ledgers were
 * closed when a ledger was created, so this checks that too. */
static enum bk_status
check_new_member(struct check *k, const struct bk_chain_snapshot *at,
    int64_t id)
{
	int64_t last = bk_chain_last_ledger(at);
	struct bk_node_stat stat;
	struct bk_ledger_meta m;
	enum bk_status status = rules_need_ledger(k, BK_MAY_ADD, id, &m, &stat);
	bool belongs = bk_ledger_chain_id(&m) == at->chain.id;
	bool follows = last == -1 || rules_predecessor(&m) == last;

	bk_ledger_meta_fini(&m);
	if (status != BK_OK)
		return (status);
	if (!belongs || id <= last)
		return (
		    rules_refuse(k, "list a ledger twice or in another log"));
	if (follows)
		return (BK_OK);
	/* An operator may have deleted the last ledger. */
	status = rules_need_ledger(k, BK_MAY_ADD, last, &m, &stat);
	bk_ledger_meta_fini(&m);
	if (status == BK_OK)
		return (rules_refuse(k,
		    "append a ledger that began before the end of the log"));
	return (status == BK_ENONODE ? BK_OK : status);
}

/* Check the page that follows `op`, and append its new ledger to `next`. */
static enum bk_status
check_append(struct check *k, const struct bk_meta_op *op,
    struct bk_chain_snapshot *next)
{
	uint64_t position = next->chain.count;
	size_t used = (size_t)(position % BK_CHAIN_PAGE);
	const struct bk_meta_op *listing =
	    take_companion(k, op, used == 0 ? BK_OP_CREATE : BK_OP_SET);
	char path[BK_PATH_MAX + 1];
	struct bk_chain_page page;
	enum bk_status status;

	(void)bk_chain_page_path(k->tree, next->chain.id,
	    position / BK_CHAIN_PAGE, path);
	if (listing == NULL || strcmp(listing->path, path) != 0 ||
	    bk_chain_page_decode(listing->data, &page) != BK_OK ||
	    page.n != used + 1 || page.ledgers[used] < 0 ||
	    memcmp(page.ledgers, next->last_page.ledgers,
		used * sizeof(*page.ledgers)) != 0)
		return (rules_refuse(k, "change the ledgers that a log lists"));
	if ((status = check_new_member(k, next, page.ledgers[used])) == BK_OK)
		bk_chain_append(next, page.ledgers[used]);
	return (status);
}

enum bk_status
rules_each_listed(struct check *k, const struct bk_chain *chain,
    bk_ledger_id_fn *fn, void *arg)
{
	enum bk_status status = BK_OK;
	struct bk_chain_page page;

	for (uint64_t at = chain->first; status == BK_OK && at < chain->count;
	     at++) {
		size_t i = (size_t)(at % BK_CHAIN_PAGE);

		if (i == 0 || at == chain->first)
			status = bk_chain_page_read(k->tree, chain->id,
			    at / BK_CHAIN_PAGE, &page, NULL);
		if (status == BK_OK && i < page.n && page.ledgers[i] >= 0)
			status = fn(arg, page.ledgers[i]);
	}
	return (status);
}

static enum bk_status
check_empty(void *arg, int64_t id)
{
	struct bk_node_stat stat;
	struct bk_ledger_meta m;
	enum bk_status status =
	    rules_need_ledger(arg, BK_MAY_ADD, id, &m, &stat);

	if (status == BK_OK &&
	    (m.state != BK_LEDGER_CLOSED || m.last_entry >= 0))
		status = BK_ENOTEMPTY;
	bk_ledger_meta_fini(&m);
	return (status == BK_ENONODE ? BK_OK : status);
}

/* Check the removal of the name that follows `op`, and mark `c` as deleted. */
static enum bk_status
check_deletion(struct check *k, const struct bk_meta_op *op, struct bk_chain *c)
{
	const struct bk_meta_op *unnaming = take_companion(k, op, BK_OP_DELETE);
	char path[BK_PATH_MAX + 1];
	enum bk_status status;
	struct bk_node name;

	(void)bk_named_log_path(k->tree, rules_known_log(k->peer, c->id), path);
	if (unnaming == NULL || strcmp(unnaming->path, path) != 0)
		return (rules_refuse(k, "delete a chain without its name"));
	/* An import may have given the name to another chain. */
	status = rules_fetch(k, path, &name);
	if (status == BK_OK && bk_digits_parse(name.data) != c->id)
		status = BK_ENONODE;
	bk_node_fini(&name);
	if (status == BK_OK &&
	    !rules_may_for_chain(k->peer, BK_MAY_MANAGE, c->id))
		status = rules_each_listed(k, c, check_empty, k);
	if (status == BK_ENOTEMPTY)
		status = rules_need_manager(k, c->id,
		    "delete a log before its entries have expired");
	c->first = c->count;
	c->undeleted = 0;
	return (status);
}

/* Apply a truncation and new settings to `c`. The last ledger stays, and no ledger
 * becomes listed or undeleted again. */
static void
take_management(struct bk_chain *c, const struct bk_chain *asked)
{
	if (asked->first >= c->first && asked->first < c->count &&
	    asked->first - asked->undeleted >= c->first - c->undeleted) {
		c->first = asked->first;
		c->undeleted = asked->undeleted;
	}
	c->ensemble_size = asked->ensemble_size;
	c->write_quorum = asked->write_quorum;
	c->ack_quorum = asked->ack_quorum;
	c->allow_degraded = asked->allow_degraded;
	c->keep_age_ms = asked->keep_age_ms;
	c->keep_bytes = asked->keep_bytes;
	c->keep_count = asked->keep_count;
	c->roll_bytes = asked->roll_bytes;
	c->roll_age_ms = asked->roll_age_ms;
	c->total = asked->total;
}

static void
take_writing(struct bk_chain *c, const struct bk_chain *asked)
{
	c->state = asked->state;
	c->epoch += asked->epoch > c->epoch;
	c->is_lagged |= asked->is_lagged;
	memcpy(c->lock_owner, asked->lock_owner, sizeof(c->lock_owner));
}

/* Apply the permitted changes to the stored record `next`, and compare the result. */
static enum bk_status
check_change(struct check *k, struct bk_meta_op *op,
    struct bk_chain_snapshot *next)
{
	struct bk_chain *c = &next->chain, asked;
	enum bk_status status = BK_OK;

	if (bk_chain_decode(op->data, &asked) != BK_OK ||
	    c->state == BK_CHAIN_DELETED)
		return (rules_refuse(k, "store this record of a log"));
	if (asked.state == BK_CHAIN_DELETED) {
		status = check_deletion(k, op, c);
		c->deleted_ms = asked.deleted_ms;
		c->state = asked.state;
	} else if (asked.count != c->count) {
		status = check_append(k, op, next);
	}
	c->roll_requested = MAX(c->roll_requested, asked.roll_requested);
	if (rules_may_for_chain(k->peer, BK_MAY_ADD, c->id))
		take_writing(c, &asked);
	if (status != BK_OK || encodes_chain(op->data, c))
		return (status);
	take_management(c, &asked);
	if (encodes_chain(op->data, c))
		return (rules_need_manager(k, c->id,
		    "truncate a log or change its settings"));
	take_writing(c, &asked);
	if (encodes_chain(op->data, c) &&
	    (status = rules_need_chain(k, BK_MAY_ADD, c->id)) != BK_OK)
		return (status);
	return (rules_refuse(k, "store this record of a log"));
}

/* A truncation deletes the pages whose ledgers the log no longer lists. */
static enum bk_status
check_page_deletion(struct check *k, const char *path, int64_t chain_id)
{
	int64_t page = bk_digits_value(strrchr(path, '/') + strlen("/p"));
	struct bk_chain_snapshot at;
	enum bk_status status = rules_fetch_chain(k, chain_id, &at);

	if (status != BK_OK || at.chain.state == BK_CHAIN_DELETED)
		return (status);
	if ((uint64_t)page >= at.chain.first / BK_CHAIN_PAGE)
		return (rules_refuse(k, "delete a part of a log"));
	return (rules_need_manager(k, chain_id, "truncate a log"));
}

static enum bk_status
check_remains(struct check *k, int64_t chain_id)
{
	struct bk_chain_snapshot at;
	enum bk_status status = rules_fetch_chain(k, chain_id, &at);

	if (status == BK_OK && at.chain.state != BK_CHAIN_DELETED)
		return (rules_refuse(k, "delete a part of a log"));
	return (status);
}

/* A writer takes the lock together with its first change of the record. */
static enum bk_right
right_for_record(const struct check *k)
{
	for (size_t i = 0; i < k->nops; i++)
		if (k->ops[i].kind == BK_OP_CREATE)
			return (BK_MAY_ADD);
	return (BK_MAY_MANAGE);
}

enum bk_status
rules_write_chain(struct check *k, struct bk_meta_op *op, int64_t chain_id)
{
	struct bk_chain_snapshot at;
	enum bk_status status;

	if (op->kind == BK_OP_CREATE)
		return (check_creation(k, op, chain_id));
	if ((status = rules_need_chain(k, right_for_record(k), chain_id)) !=
	    BK_OK)
		return (status);
	if (op->kind == BK_OP_DELETE)
		return (check_remains(k, chain_id));
	if ((status = rules_fetch_chain(k, chain_id, &at)) != BK_OK ||
	    (status = rules_pin(op, at.version)) != BK_OK)
		return (status);
	return (check_change(k, op, &at));
}

enum bk_status
rules_write_chain_part(struct check *k, struct bk_meta_op *op, struct target t)
{
	bool is_ephemeral = t.kind == TARGET_LOCK || t.kind == TARGET_WAITER;
	enum bk_status status = rules_need_chain(k,
	    is_ephemeral ? BK_MAY_ADD : BK_MAY_MANAGE, t.id);

	if (status != BK_OK)
		return (status);
	if (op->kind == BK_OP_DELETE && t.kind == TARGET_PAGE)
		return (check_page_deletion(k, op->path, t.id));
	if (op->kind == BK_OP_DELETE)
		return (is_ephemeral ||
			    rules_may_for_chain(k->peer, BK_MAY_MANAGE, t.id) ?
			BK_OK :
			DECLINED);
	if (is_ephemeral && op->kind == BK_OP_CREATE &&
	    op->node == BK_NODE_EPHEMERAL)
		return (BK_OK);
	return (rules_refuse(k, "write this part of a log"));
}
