/*
 * shippers.c - the rules for the records by which "bk-ledger status" monitors shippers.
 *
 * A record belongs to the peers that may add to its logs, and to the machine that it names.
 * Its id is a hash of its contents, so no peer can occupy the id of another's record.
 */
#include "bk-bookied/bk-gate/rules/rules_impl.h"

#include "meta/chain/shipper_record.h"

#include <stdio.h>
#include <string.h>

static bool
has_id(const char *key, const char *id)
{
	char expected[BK_SHIPPER_ID_SIZE];

	bk_shipper_record_id(key, expected);
	return (strcmp(id, expected) == 0);
}

/* The host name and the admitted name may differ in that only one has a domain. */
static bool
is_own_host(struct rules_peer *peer, const char *host)
{
	const struct bk_peer_line *line = bk_server_conn_peer(peer->conn);
	const char *name = line != NULL ? line->name : "";
	size_t n = strcspn(name, ".");
	bool has_one_domain = name[n] == '\0' || strchr(host, '.') == NULL;

	if (line == NULL)
		return (false);
	return (strcmp(host, name) == 0 ||
	    (has_one_domain && strcspn(host, ".") == n &&
		strncmp(host, name, n) == 0));
}

static enum bk_status
check_owner(struct check *k, struct bk_bytes data, const char *id)
{
	char prefix[2 * BK_NAME_MAX];
	struct bk_shipper_record r;
	bool has_logs;

	if (!bk_shipper_record_decode(data, &r))
		return (rules_refuse(k, "access this record of a shipper"));
	has_logs = *r.logs != '\0' && rules_may(k->peer, BK_MAY_ADD, r.logs);
	(void)snprintf(prefix, sizeof(prefix), "%s%s%s:", r.logs,
	    *r.logs != '\0' ? "@" : "", r.host);
	if (has_logs && has_id(r.logs, id))
		return (BK_OK);
	if (strncmp(r.name, prefix, strlen(prefix)) == 0 &&
	    has_id(r.name, id) && (has_logs || is_own_host(k->peer, r.host)))
		return (BK_OK);
	return (
	    rules_refuse(k, "access the record of another machine's shipper"));
}

/* `op` is NULL for a read. */
enum bk_status
rules_access_shipper(struct check *k, struct bk_meta_op *op, struct target t)
{
	bool is_record = t.kind == TARGET_SHIPPER;
	bool creates = op != NULL && op->kind == BK_OP_CREATE;
	char id[BK_PATH_MAX + 1], path[BK_PATH_MAX + 1];
	enum bk_status status;
	struct bk_node stored;

	(void)snprintf(id, sizeof(id), "%.*s", (int)strcspn(t.name, "/"),
	    t.name);
	if (creates &&
	    op->node != (is_record ? BK_NODE_PERSISTENT : BK_NODE_EPHEMERAL))
		return (rules_refuse(k, "create this kind of node"));
	if (creates && is_record)
		return (check_owner(k, op->data, id));
	bk_tree_path(k->tree, path, BK_SHIPPER_RECORD, id);
	if ((status = rules_fetch(k, path, &stored)) == BK_OK)
		status = check_owner(k, stored.data, id);
	bk_node_fini(&stored);
	if (status == BK_OK && is_record && op != NULL && op->kind == BK_OP_SET)
		status = check_owner(k, op->data, id);
	return (status);
}
