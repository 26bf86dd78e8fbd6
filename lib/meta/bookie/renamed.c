/* renamed.c - create, read and delete the records of renamed bookies. */
#include "meta/bookie/renamed.h"

#include "meta/ledger/tree.h"

static void
path_of(const struct bk_tree *tree, const char *old, char path[BK_PATH_MAX + 1])
{
	bk_tree_path(tree, path, "-bk/renamed/%s", old);
}

enum bk_status
bk_renamed_create(const struct bk_tree *tree, const char *old, const char *new)
{
	char path[BK_PATH_MAX + 1];

	path_of(tree, old, path);
	return (bk_node_create_path(tree->meta, path, bk_text_bytes(new),
	    BK_NODE_PERSISTENT, NULL));
}

enum bk_status
bk_renamed_read(const struct bk_tree *tree, const char *old,
    struct bk_node *new)
{
	char path[BK_PATH_MAX + 1];

	path_of(tree, old, path);
	return (bk_node_get(tree->meta, path, BK_NO_WATCH, new));
}

enum bk_status
bk_renamed_list(const struct bk_tree *tree, struct bk_node *old)
{
	char path[BK_PATH_MAX + 1];

	bk_tree_path(tree, path, "%s", "-bk/renamed");
	return (bk_node_children(tree->meta, path, BK_NO_WATCH, old));
}

enum bk_status
bk_renamed_remove(const struct bk_tree *tree, const char *old)
{
	char path[BK_PATH_MAX + 1];

	path_of(tree, old, path);
	return (bk_node_remove(tree->meta, path, BK_ANY_VERSION));
}
