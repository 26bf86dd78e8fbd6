/*
 * access.c - finds the log to which a node belongs, and checks the peer's rights for it.
 *
 * A chain does not record its name. A client looks the name up first, so the gate
 * learns it from that response. After a reconnection, it tries the name in the chain's last
 * ledger, and then all that the peer may see. A refusal names only a log that the peer has
 * named or may see.
 */
#include "bk-bookied/bk-gate/rules/rules_impl.h"

#include "base/xalloc.h"
#include "client/name/named_log.h"
#include "daemon/conn/missing_rights.h"
#include "meta/hub/hub_tree.h"

#include <assert.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>

#include <uthash.h>

struct known_log {
	UT_hash_handle hh;
	int64_t chain_id;
	char name[];
};

enum bk_status
rules_refuse_without(struct check *k, const char *what, const char *rights)
{
	(void)snprintf(k->why, RULES_WHY, "this key may not %s; that needs %s",
	    what, rights);
	return (BK_EACCESS);
}

enum bk_status
rules_refuse(struct check *k, const char *what)
{
	const char *rights = "the right 'admin'";

	if (k->nops == 0)
		rights =
		    "the right 'monitor', or 'read' if the command reads entries";
	else if (!bk_server_conn_is_append_only(k->peer->conn))
		rights = "the right 'add' for all logs";
	return (rules_refuse_without(k, what, rights));
}

bool
rules_may(struct rules_peer *peer, enum bk_right right, const char *log)
{
	return (
	    bk_server_conn_has_right(peer->conn, right, bk_text_bytes(log)));
}

bool
rules_may_any(struct rules_peer *peer, enum bk_right right)
{
	return (rules_may(peer, right, "") ||
	    bk_server_conn_has_named_right(peer->conn, right));
}

bool
rules_may_for_chain(struct rules_peer *peer, enum bk_right right,
    int64_t chain_id)
{
	const char *log = rules_known_log(peer, chain_id);

	assert(log != NULL);
	return (rules_may(peer, right, log));
}

bool
rules_may_see(struct rules_peer *peer, const char *log)
{
	return (rules_may(peer, BK_MAY_READ, log) ||
	    rules_may(peer, BK_MAY_ADD, log) ||
	    rules_may(peer, BK_MAY_MANAGE, log));
}

/* Refuse a call that lacks some of a set of rights for a log. */
static enum bk_status
refuse_log(struct check *k, unsigned wanted, const char *log)
{
	struct bk_bytes name = bk_text_bytes(log);
	char rights[RULES_WHY / 2];

	bk_right_phrase(bk_missing_rights(k->peer->conn, wanted, name), name,
	    rights, sizeof(rights));
	(void)snprintf(k->why, RULES_WHY, "%s: this key lacks %s", log, rights);
	return (BK_EACCESS);
}

enum bk_status
rules_need_log(struct check *k, enum bk_right right, const char *log)
{
	if (right == BK_MAY_READ && !rules_may_see(k->peer, log)) {
		(void)snprintf(k->why, RULES_WHY,
		    "%s: this key lacks the right 'read=%s'; writing also needs 'add=%s'",
		    log, log, log);
		return (BK_EACCESS);
	}
	if (right == BK_MAY_READ || rules_may(k->peer, right, log) ||
	    rules_may(k->peer, BK_MAY_ADD, log))
		return (BK_OK);
	/* The writer of a log must also read it. */
	return (refuse_log(k, BK_RIGHT_BIT(right) | BK_RIGHT_BIT(BK_MAY_READ),
	    log));
}

static enum bk_status
need_manager(struct check *k, const char *log, const char *what)
{
	char rights[RULES_WHY / 2];

	if (rules_may(k->peer, BK_MAY_MANAGE, log))
		return (BK_OK);
	bk_right_phrase(BK_RIGHT_BIT(BK_MAY_MANAGE), bk_text_bytes(log), rights,
	    sizeof(rights));
	return (rules_refuse_without(k, what, rights));
}

enum bk_status
rules_need_manager(struct check *k, int64_t chain_id, const char *what)
{
	const char *log = rules_known_log(k->peer, chain_id);

	assert(log != NULL);
	return (need_manager(k, log, what));
}

static enum bk_status
need_found_log(struct check *k, enum bk_right right, const char *log)
{
	static const char what[] = "access data outside its logs";

	if (log != NULL && rules_may_see(k->peer, log))
		return (rules_need_log(k, right, log));
	if (right != BK_MAY_READ)
		return (rules_refuse(k, what));
	return (rules_refuse_without(k, what,
	    "the right 'read', which can be limited to the log of that data"));
}

const char *
rules_known_log(struct rules_peer *peer, int64_t chain_id)
{
	struct known_log *log;

	HASH_FIND(hh, peer->logs, &chain_id, sizeof(chain_id), log);
	return (log != NULL ? log->name : NULL);
}

void
rules_learn_log(struct rules_peer *peer, int64_t chain_id, const char *name)
{
	size_t size = strlen(name) + 1;
	struct known_log *log;

	if (chain_id < 0 || rules_known_log(peer, chain_id) != NULL)
		return;
	log = xcalloc(1, sizeof(*log) + size);
	log->chain_id = chain_id;
	memcpy(log->name, name, size);
	HASH_ADD(hh, peer->logs, chain_id, sizeof(chain_id), log);
	peer->log_bytes += sizeof(*log) + size;
}

void
rules_forget_logs(struct rules_peer *peer)
{
	struct known_log *log = peer->logs, *next;

	HASH_CLEAR(hh, peer->logs);
	for (; log != NULL; log = next) {
		next = log->hh.next;
		free(log);
	}
	peer->log_bytes = peer->nvisible = 0;
}

void
rules_trim_logs(struct rules_peer *peer)
{
	const struct bk_peer_line *line = bk_server_conn_peer(peer->conn);

	if (line != NULL &&
	    HASH_COUNT(peer->logs) > peer->nvisible +
		    2 * (uint64_t)bk_rights_limit(&line->rights, BK_MAX_LOGS))
		rules_forget_logs(peer);
}

static enum bk_status
look_up_log(struct check *k, const char *name)
{
	int64_t id;
	enum bk_status status = bk_named_log_lookup(k->tree, name, &id);

	if (status == BK_OK)
		rules_learn_log(k->peer, id, name);
	return (status == BK_ENONODE || status == BK_EBADMETA ? BK_OK : status);
}

/* Copy the name of a ledger's log to the zeroed `log`, if the ledger is part of this
 * chain. */
static void
read_log_name(struct check *k, int64_t ledger_id, int64_t chain_id,
    char log[BK_NAME_MAX + 1])
{
	struct bk_ledger_meta m;
	struct bk_bytes name;

	if (bk_ledger_read(k->tree, ledger_id, BK_NO_WATCH, &m, NULL) ==
		BK_OK &&
	    bk_ledger_chain_id(&m) == chain_id &&
	    (name = bk_ledger_log_name(&m)).len > 0)
		memcpy(log, name.data, name.len);
	bk_ledger_meta_fini(&m);
}

/* After a restart of the gate, a listing for each machine would stall all of them. Errors
 * are left to that listing. */
static void
learn_log_of_ledger(struct check *k, int64_t ledger_id, int64_t chain_id)
{
	char log[BK_NAME_MAX + 1] = "";

	read_log_name(k, ledger_id, chain_id, log);
	if (*log != '\0' && rules_may_see(k->peer, log))
		(void)look_up_log(k, log);
}

static enum bk_status
learn_visible_logs(struct check *k)
{
	struct bk_node names;
	enum bk_status status = bk_tree_list(k->tree, "-bk/names", &names);

	k->peer->nvisible = 0;
	for (size_t i = 0; status == BK_OK && i < names.nchildren; i++) {
		if (!rules_may_see(k->peer, names.children[i]))
			continue;
		k->peer->nvisible++;
		status = look_up_log(k, names.children[i]);
	}
	bk_node_fini(&names);
	return (status);
}

/* A manager whose connection was lost must be able to finish the deletion of a log. The name
 * is gone by then, but the newest ledger that remains still has it. */
static enum bk_status
learn_deleted_chain(struct check *k, const struct bk_chain *chain)
{
	char log[BK_NAME_MAX + 1] = "";
	struct bk_chain_page page;
	enum bk_status status = bk_chain_page_read(k->tree, chain->id,
	    (MAX(chain->count, 1) - 1) / BK_CHAIN_PAGE, &page, NULL);

	if (status != BK_OK)
		return (status);
	while (page.n > 0 && *log == '\0')
		read_log_name(k, page.ledgers[--page.n], chain->id, log);
	if (!rules_may(k->peer, BK_MAY_MANAGE, log))
		return (BK_ENONODE);
	rules_learn_log(k->peer, chain->id, log);
	return (BK_OK);
}

static enum bk_status
need_chain_record(struct check *k, int64_t chain_id,
    struct bk_chain_snapshot *at)
{
	enum bk_status status = bk_chain_open(k->tree, chain_id, at);

	if (status != BK_OK || at->chain.state != BK_CHAIN_DELETED)
		return (status);
	return (rules_may_any(k->peer, BK_MAY_MANAGE) ?
		learn_deleted_chain(k, &at->chain) :
		BK_ENONODE);
}

/* Search for the name of a chain. That is expensive, so the chain must exist. */
static enum bk_status
learn_chain(struct check *k, int64_t chain_id)
{
	struct bk_chain_snapshot at;
	enum bk_status status = need_chain_record(k, chain_id, &at);

	if (status != BK_OK && status != BK_EBADMETA)
		return (status);
	if (status == BK_OK && at.chain.state != BK_CHAIN_DELETED &&
	    bk_chain_last_ledger(&at) >= 0)
		learn_log_of_ledger(k, bk_chain_last_ledger(&at), chain_id);
	if (rules_known_log(k->peer, chain_id) != NULL)
		return (BK_OK);
	if ((status = learn_visible_logs(k)) != BK_OK ||
	    rules_known_log(k->peer, chain_id) != NULL)
		return (status);
	/* The log may have been deleted during the search. */
	return (need_chain_record(k, chain_id, &at));
}

enum bk_status
rules_need_chain(struct check *k, enum bk_right right, int64_t chain_id)
{
	enum bk_status status;

	if (rules_known_log(k->peer, chain_id) == NULL &&
	    (status = learn_chain(k, chain_id)) != BK_OK)
		return (status);
	return (need_found_log(k, right, rules_known_log(k->peer, chain_id)));
}

static enum bk_status
refuse_hub_ledger(struct check *k, enum bk_right right)
{
	static const char what[] = "access a hub's ledger";

	if (right != BK_MAY_READ)
		return (rules_refuse(k, what));
	return (rules_refuse_without(k, what,
	    "the right 'monitor', or 'read' and 'subscribe' for its entries"));
}

enum bk_status
rules_need_ledger(struct check *k, enum bk_right right, int64_t ledger_id,
    struct bk_ledger_meta *m, struct bk_node_stat *stat)
{
	char path[BK_PATH_MAX + 1], log[BK_NAME_MAX + 1] = "";
	enum bk_status status;
	struct bk_bytes name;
	struct bk_node node;

	bk_ledger_meta_init(m);
	(void)bk_ledger_path(k->tree, ledger_id, path);
	if ((status = rules_fetch(k, path, &node)) == BK_OK)
		status = bk_ledger_meta_decode(node.data, m, NULL);
	*stat = node.stat;
	bk_node_fini(&node);
	if (status != BK_OK)
		return (status);
	if (bk_ledger_meta_custom(m, BK_SHARD_KEY) != NULL)
		return (refuse_hub_ledger(k, right));
	if ((name = bk_ledger_log_name(m)).len == 0)
		return (need_found_log(k, right, NULL));
	memcpy(log, name.data, name.len);
	if (right == BK_MAY_READ || bk_ledger_has_chain(m))
		return (need_found_log(k, right, log));
	/* An index has the name of its log, but only the servers write it. */
	if (right == BK_MAY_MANAGE && rules_may_see(k->peer, log))
		return (need_manager(k, log, "delete an index"));
	return (need_found_log(k, right, NULL));
}

/* Require the absence of the highest missing node on `path`. ZooKeeper can check that only
 * for a node whose parent exists. */
static enum bk_status
require_missing(struct check *k, const char *path)
{
	char parent[BK_PATH_MAX + 1] = "";
	enum bk_status status = BK_OK;
	size_t n;

	memcpy(parent, path, (size_t)(strrchr(path, '/') - path));
	while (*parent != '\0' &&
	    (status = bk_node_exists(k->tree->meta, parent, BK_NO_WATCH,
		 NULL)) == BK_ENONODE)
		*strrchr(parent, '/') = '\0';
	if (status != BK_OK && status != BK_ENONODE)
		return (status);
	n = strlen(parent) + 1;
	(void)snprintf(parent, sizeof(parent), "%.*s",
	    (int)(n + strcspn(path + n, "/")), path);
	status = bk_meta_call_require(k->call, parent, NULL);
	return (status == BK_OK ? BK_ENONODE : status);
}

enum bk_status
rules_fetch(struct check *k, const char *path, struct bk_node *node)
{
	enum bk_status status =
	    bk_node_get(k->tree->meta, path, BK_NO_WATCH, node);

	if (k->nops > 0 && status == BK_ENONODE)
		return (require_missing(k, path));
	if (k->nops > 0 && status == BK_OK &&
	    bk_meta_call_require(k->call, path, &node->stat) != BK_OK) {
		bk_node_fini(node);
		return (BK_ENOMEM);
	}
	return (status);
}

/* The pages change only together with the record, so its version covers them. */
enum bk_status
rules_fetch_chain(struct check *k, int64_t chain_id,
    struct bk_chain_snapshot *at)
{
	char path[BK_PATH_MAX + 1];
	enum bk_status status;
	struct bk_node node;

	(void)bk_chain_path(k->tree, chain_id, path);
	status = rules_fetch(k, path, &node);
	bk_node_fini(&node);
	return (
	    status == BK_OK ? bk_chain_open(k->tree, chain_id, at) : status);
}

enum bk_status
rules_pin(struct bk_meta_op *op, int32_t version)
{
	if (op->version != BK_ANY_VERSION && op->version != version)
		return (BK_EVERSION);
	op->version = version;
	return (BK_OK);
}
