/* index_lock.c - takes and releases the lock on a log's indexes. */
#include "bk-ledger/index/index_lock.h"

#include "client/name/named_log.h"
#include "meta/ledger/tree.h"

#include <inttypes.h>

#define LOCK_PATH "-bk/indexing/%" PRId64

/* Return BK_OK if this session has the lock, BK_EHELD if another has it, and
 * BK_ENONODE if it is free. The lock of a process that has ended is freed here,
 * because its session may last longer. */
static enum bk_status
examine(const struct bk_tree *tree, const char *path)
{
	char owner[BK_LOCK_OWNER_SIZE] = "";
	struct bk_node node;
	enum bk_status status =
	    bk_node_get(tree->meta, path, BK_NO_WATCH, &node);

	if (status == BK_OK && node.stat.owner != bk_meta_session(tree->meta))
		status = BK_EHELD;
	if (node.data.len > 0 && node.data.len < sizeof(owner))
		memcpy(owner, node.data.data, node.data.len);
	bk_node_fini(&node);
	if (status == BK_EHELD && bk_lock_owner_dead(owner) &&
	    (status = bk_tree_delete(tree, path, BK_ANY_VERSION)) == BK_OK)
		return (BK_ENONODE);
	return (status);
}

enum bk_status
indexer_lock(const struct bk_tree *tree, int64_t chain_id)
{
	char path[BK_PATH_MAX + 1], self[BK_LOCK_OWNER_SIZE];
	struct bk_meta_op request = {.kind = BK_OP_CREATE,
	    .path = path,
	    .node = BK_NODE_EPHEMERAL};
	enum bk_status status;

	bk_tree_path(tree, path, LOCK_PATH, chain_id);
	bk_lock_owner_self(0, self);
	request.data = bk_text_bytes(self);
	do
		status = bk_tree_write(tree, &request, BK_OK);
	while (status == BK_EEXIST &&
	    (status = examine(tree, path)) == BK_ENONODE);
	return (status);
}

void
indexer_unlock(const struct bk_tree *tree, int64_t chain_id)
{
	char path[BK_PATH_MAX + 1];

	bk_tree_path(tree, path, LOCK_PATH, chain_id);
	/* After a failure, the lock ends with the session. */
	if (examine(tree, path) == BK_OK)
		(void)bk_node_remove(tree->meta, path, BK_ANY_VERSION);
}
