/* mark_node.c - locates and deletes the node that marks a ledger as under-replicated. */
#include "meta/ledger/mark_node.h"

#include "meta/ledger/tree.h"

#include <assert.h>
#include <inttypes.h>
#include <stdio.h>

void
bk_mark_path(const struct bk_tree *tree, int64_t id, int components,
    char path[BK_PATH_MAX + 1])
{
	uint64_t v = (uint64_t)id;
	char tail[64];
	int i, n = 0;

	assert(components > 0 && components <= BK_MARK_LEVELS + 1);
	for (i = 0; i < BK_MARK_LEVELS && i < components; i++)
		n += snprintf(tail + n, sizeof(tail) - (size_t)n, "/%04x",
		    (unsigned)(v >> (48 - 16 * i) & 0xffff));
	if (components > BK_MARK_LEVELS)
		(void)snprintf(tail + n, sizeof(tail) - (size_t)n,
		    "/" BK_UNDERREP_LEAF, id);
	bk_tree_path(tree, path, "/underreplication/ledgers%s", tail);
}

/* Delete a directory node if it has no children. Like Apache's code, make the
 * delete conditional on the version that was just read. Return whether the node
 * is gone. */
static bool
prune(const struct bk_tree *tree, const char *path)
{
	struct bk_node_stat stat;
	enum bk_status status =
	    bk_node_exists(tree->meta, path, BK_NO_WATCH, &stat);

	if (status == BK_OK && stat.nchildren > 0)
		return (false);
	if (status == BK_OK)
		status = bk_node_remove(tree->meta, path, stat.version);
	return (status == BK_OK || status == BK_ENONODE);
}

enum bk_status
bk_underrep_unmark(const struct bk_tree *tree, int64_t ledger_id,
    int32_t version)
{
	char path[BK_PATH_MAX + 1];
	enum bk_status status;

	bk_mark_path(tree, ledger_id, BK_MARK_LEVELS + 1, path);
	if ((status = bk_tree_delete(tree, path, version)) != BK_OK)
		return (status);
	/* The mark is deleted, so failing to delete a parent is not an error. */
	for (int level = BK_MARK_LEVELS; level > 0; level--) {
		bk_mark_path(tree, ledger_id, level, path);
		if (!prune(tree, path))
			break;
	}
	return (BK_OK);
}

void
bk_underrep_forget(const struct bk_tree *tree, int64_t ledger_id)
{
	char path[BK_PATH_MAX + 1];

	/* Few ledgers have a mark, and a read costs less than a failed write. */
	bk_mark_path(tree, ledger_id, BK_MARK_LEVELS + 1, path);
	if (bk_node_exists(tree->meta, path, BK_NO_WATCH, NULL) != BK_ENONODE)
		(void)bk_underrep_unmark(tree, ledger_id, BK_ANY_VERSION);
}
