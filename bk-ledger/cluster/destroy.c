/*
 * destroy.c - "bk-ledger cluster destroy": deletes all metadata of a cluster.
 *
 * The nodes that identify the cluster are deleted last, in one transaction, so
 * an interrupted command can be run again.
 */
#include "bk-ledger/cluster/destroy.h"

#include "bk-ledger/common/ledger/ledger.h"
#include "bk-ledger/ledgers/amount.h"

#include "base/log/log.h"
#include "config/opt/common.h"
#include "config/opt/confirm.h"
#include "meta/chain/chain.h"
#include "meta/hub/hub_tree.h"
#include "meta/store/node.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sysexits.h>

static enum bk_status
remove_node(struct bk_runtime *s, const char *path)
{
	enum bk_status status = bk_node_remove(s->meta, path, BK_ANY_VERSION);

	return (status == BK_ENONODE ? BK_OK : status);
}

/* Return whether a client needs this child of the cluster's root node in order
 * to connect. */
static bool
is_needed_by_sessions(const char *name)
{
	return (strcmp(name, "available") == 0 ||
	    strcmp(name, "INSTANCEID") == 0 || strcmp(name, "LAYOUT") == 0);
}

static enum bk_status remove_tree(struct bk_runtime *s, const char *path);

/* Delete all descendants of a path, except the nodes that a client needs to
 * connect to the cluster. */
static enum bk_status
remove_below(struct bk_runtime *s, const char *path)
{
	bool is_root = strcmp(path, s->tree.root) == 0;
	char child[2 * BK_PATH_MAX];
	struct bk_node names;
	enum bk_status status =
	    bk_node_children(s->meta, path, BK_NO_WATCH, &names);

	for (size_t i = 0; status == BK_OK && i < names.nchildren; i++) {
		(void)snprintf(child, sizeof(child), "%s/%s", path,
		    names.children[i]);
		if (!is_root || !is_needed_by_sessions(names.children[i]))
			status = remove_tree(s, child);
	}
	bk_node_fini(&names);
	return (status == BK_ENONODE ? BK_OK : status);
}

static enum bk_status
remove_tree(struct bk_runtime *s, const char *path)
{
	enum bk_status status = remove_node(s, path);

	if (status == BK_ENOTEMPTY && (status = remove_below(s, path)) == BK_OK)
		status = remove_node(s, path);
	return (status);
}

static enum bk_status
remove_identity(struct bk_runtime *s)
{
	static const char *const names[] = {"/available", "/INSTANCEID",
	    "/LAYOUT", ""};
	char paths[4][BK_PATH_MAX + 16];
	struct bk_meta_op ops[4];
	size_t i;

	for (i = 0; i < 4; i++) {
		(void)snprintf(paths[i], sizeof(paths[i]), "%s%s", s->tree.root,
		    names[i]);
		ops[i] = (struct bk_meta_op){.kind = BK_OP_DELETE,
		    .path = paths[i],
		    .version = BK_ANY_VERSION};
	}
	return (bk_node_multi(s->meta, ops, 4, NULL));
}

static enum bk_status
remove_all(struct bk_runtime *s)
{
	char path[BK_PATH_MAX + 32];
	enum bk_status status;

	/* If the path is too long, bk_chain_root() leaves it empty and
	 * remove_tree() fails, so no check is needed here. */
	(void)bk_chain_root(&s->tree, path);
	if ((status = remove_tree(s, path)) != BK_OK ||
	    (status = remove_below(s, s->tree.root)) != BK_OK)
		return (status);
	(void)snprintf(path, sizeof(path), "%s/available/readonly",
	    s->tree.root);
	if ((status = remove_tree(s, path)) != BK_OK)
		return (status);
	return (remove_identity(s));
}

/* Report an error and return a nonzero exit status if any bookie or hub is
 * running. */
static int
refuse_if_running(struct bk_runtime *s)
{
	char path[BK_PATH_MAX + 1];
	struct bk_node_stat hubs = {0};
	const char *who = NULL;
	enum bk_status status;

	if (bk_registry_count(s->registry) > 0)
		who = "bookie";
	(void)bk_hubs_path(&s->tree, path);
	status = bk_node_exists(s->meta, path, BK_NO_WATCH, &hubs);
	if (status != BK_OK && status != BK_ENONODE)
		return (bk_runtime_fail(status, "cannot list the hubs"));
	if (hubs.nchildren > 0)
		who = "hub";
	if (who == NULL)
		return (EX_OK);
	bk_log(BK_LOG_ERROR,
	    "cluster %s: cannot be destroyed while a %s is running; stop "
	    "it first",
	    s->tree.root, who);
	return (EX_NOPERM);
}

static void
confirm(struct bk_runtime *s)
{
	struct amount a = {0};
	int64_t *ids = NULL;
	size_t n = 0;

	a.is_partial = ledger_list_all(s, &ids, &n) != BK_OK;
	for (size_t i = 0; i < n; i++)
		amount_add(&a, s, ids[i]);
	free(ids);
	bk_confirm(false,
	    "destroy cluster %s and the metadata of all its ledgers, "
	    "named logs and topics: %s",
	    s->tree.root, amount_text(&a));
}

int
destroy_cluster(struct bk_runtime *s, const char *id, bool yes, bool dry_run)
{
	char *instance;
	bool matches;
	enum bk_status status;
	int code;

	if (s->local || s->meta->serves_embedded)
		bk_usage("destroy does not apply to an embedded cluster; "
			 "remove its directory instead");
	if ((status = bk_tree_instance(&s->tree, &instance)) != BK_OK)
		return (bk_runtime_fail(status, "cluster"));
	matches = strcmp(instance, id) == 0;
	free(instance);
	if (!matches) {
		bk_log(BK_LOG_ERROR,
		    "cluster %s: not destroyed, because --id %s does not "
		    "match the cluster's id; run 'bk-ledger cluster' to see "
		    "the id",
		    s->tree.root, id);
		return (EX_NOPERM);
	}
	if ((code = refuse_if_running(s)) != EX_OK)
		return (code);
	if (!yes && !dry_run)
		confirm(s);
	if (!dry_run && (status = remove_all(s)) != BK_OK)
		return (bk_runtime_fail(status, "cluster"));
	(void)printf("%s\n", id);
	return (EX_OK);
}
