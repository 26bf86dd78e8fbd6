/* moved_nodes.c - copies the nodes that a dump omits, but a move to ZooKeeper must keep. */
#include "bk-ledger/cluster/moved_nodes.h"

#include "bk-ledger/common/health/last_backup.h"

#include "meta/ledger/default_retention.h"
#include "meta/ledger/tree.h"
#include "meta/underrep/underrep.h"

#include <stdio.h>

/* BK_UNDERREP_UNTIL precedes BK_UNDERREP_DISABLE, so that an interruption cannot leave repair
 * disabled without an end time. */
static const char *const subtrees[] = {BK_UNDERREP_DELAY, BK_UNDERREP_UNTIL,
    BK_UNDERREP_DISABLE, BK_FORCED_PATH, "-bk/orders", "-bk/renamed",
    "-bk/restored", LAST_BACKUP_PATH, FAILED_BACKUP_PATH,
    INCOMPLETE_BACKUP_PATH, BK_DEFAULT_RETENTION_PATH, NULL};

/* Data that the new cluster has stored is newer, and stays. */
static enum bk_status
fill_node(const struct bk_tree *to, const char *suffix, struct bk_bytes data)
{
	char path[BK_PATH_MAX + 1];
	enum bk_status status;
	struct bk_node node;

	bk_tree_path(to, path, "%s", suffix);
	status = bk_tree_get(to, path, &node);
	if (status == BK_ENONODE)
		status = bk_tree_ensure(to, path, data);
	else if (status == BK_OK && node.data.len == 0 && data.len > 0)
		status = bk_tree_write(to,
		    &(struct bk_meta_op){.kind = BK_OP_SET,
			.path = path,
			.data = data,
			.version = node.stat.version},
		    BK_EVERSION);
	bk_node_fini(&node);
	return (status);
}

/* A missing or ephemeral node is skipped. */
static enum bk_status
copy_node(const struct bk_tree *from, const struct bk_tree *to,
    const char *suffix)
{
	char path[BK_PATH_MAX + 1];
	enum bk_status status;
	struct bk_node node;

	bk_tree_path(from, path, "%s", suffix);
	status = bk_tree_get(from, path, &node);
	if (status == BK_OK && node.stat.owner == 0)
		status = fill_node(to, suffix, node.data);
	bk_node_fini(&node);
	return (status == BK_ENONODE ? BK_OK : status);
}

static enum bk_status
copy_subtree(const struct bk_tree *from, const struct bk_tree *to,
    const char *suffix)
{
	enum bk_status status = copy_node(from, to, suffix);
	char child[BK_PATH_MAX + 1];
	struct bk_node list = {};

	if (status == BK_OK)
		status = bk_tree_list(from, suffix, &list);
	for (size_t i = 0; status == BK_OK && i < list.nchildren; i++) {
		(void)snprintf(child, sizeof(child), "%s/%s", suffix,
		    list.children[i]);
		status = copy_subtree(from, to, child);
	}
	bk_node_fini(&list);
	return (status);
}

enum bk_status
moved_nodes_copy(const struct bk_tree *from, const struct bk_tree *to)
{
	/* This node's data is the history of the clock. A dump has its children. */
	enum bk_status status = copy_node(from, to, "-bk/names");

	for (size_t i = 0; status == BK_OK && subtrees[i] != NULL; i++)
		status = copy_subtree(from, to, subtrees[i]);
	return (status);
}
