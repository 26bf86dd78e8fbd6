/*
 * admin_flags.c - set, clear and read the admin flags of bookies, and delete
 * the admin nodes of a decommissioned bookie.
 */
#include "meta/bookie/admin_cmd_impl.h"
#include "meta/ledger/tree.h"

#include <assert.h>

static void
flag_path(const struct bk_tree *tree, const char *bookie_id, unsigned which,
    char path[BK_PATH_MAX + 1])
{
	assert(
	    which == BK_ADMIN_FLAG_RETIRE || which == BK_ADMIN_FLAG_READ_ONLY);
	bk_admin_cmd_path(tree, bookie_id,
	    which == BK_ADMIN_FLAG_RETIRE ? "retire" : "read-only", path);
}

enum bk_status
bk_admin_flag_set(const struct bk_tree *tree, const char *bookie_id,
    unsigned which, bool on)
{
	char path[BK_PATH_MAX + 1];

	flag_path(tree, bookie_id, which, path);
	return (on ? bk_tree_ensure(tree, path, (struct bk_bytes){0}) :
		     bk_tree_delete(tree, path, BK_ANY_VERSION));
}

enum bk_status
bk_admin_flag_stat(const struct bk_tree *tree, const char *bookie_id,
    unsigned which, struct bk_node_stat *stat)
{
	char path[BK_PATH_MAX + 1];

	flag_path(tree, bookie_id, which, path);
	return (bk_node_exists(tree->meta, path, BK_NO_WATCH, stat));
}

enum bk_status
bk_admin_flags_read(const struct bk_tree *tree, const char *bookie_id,
    unsigned *which)
{
	char path[BK_PATH_MAX + 1];
	struct bk_node inbox;
	enum bk_status status;

	bk_admin_cmd_path(tree, bookie_id, "", path);
	status = bk_node_children(tree->meta, path, BK_NO_WATCH, &inbox);
	*which = 0;
	for (size_t i = 0; i < inbox.nchildren; i++)
		*which |= bk_admin_flag_by_name(inbox.children[i]);
	bk_node_fini(&inbox);
	return (status == BK_ENONODE ? BK_OK : status);
}

enum bk_status
bk_retiring_list(const struct bk_tree *tree, struct bk_node *ids)
{
	char path[BK_PATH_MAX + 1];
	enum bk_status status;
	const char **names;
	size_t found = 0;
	unsigned which;

	/* Only a bookie with a node under ROOT-bk/orders can have flags. */
	bk_tree_path(tree, path, "-bk/orders");
	status = bk_node_children(tree->meta, path, BK_NO_WATCH, ids);
	names = (const char **)ids->children;
	for (size_t i = 0; i < ids->nchildren && status == BK_OK; i++) {
		status = bk_admin_flags_read(tree, names[i], &which);
		if ((which & BK_ADMIN_FLAG_RETIRE) != 0)
			names[found++] = names[i];
	}
	ids->nchildren = found;
	if (status != BK_OK)
		bk_node_fini(ids);
	return (status == BK_ENONODE ? BK_OK : status);
}

enum bk_status
bk_damage_accept(const struct bk_tree *tree, const char *bookie_id, bool on)
{
	char path[BK_PATH_MAX + 1];
	enum bk_status status;

	bk_admin_cmd_path(tree, bookie_id, BK_ACCEPT_DAMAGE, path);
	status = bk_tree_delete(tree, path, BK_ANY_VERSION);
	if (status == BK_OK && on)
		status = bk_tree_ensure(tree, path, bk_text_bytes("checked"));
	return (status);
}

enum bk_status
bk_damage_acceptance_read(const struct bk_tree *tree, const char *bookie_id,
    struct bk_node *node)
{
	char path[BK_PATH_MAX + 1];

	bk_admin_cmd_path(tree, bookie_id, BK_ACCEPT_DAMAGE, path);
	return (bk_node_get(tree->meta, path, BK_NO_WATCH, node));
}

void
bk_admin_instance_read(const struct bk_tree *tree, const char *bookie_id,
    char name[BK_ADMIN_INSTANCE_MAX + 1])
{
	char path[BK_PATH_MAX + 1];
	struct bk_node node = {0};

	memset(name, 0, BK_ADMIN_INSTANCE_MAX + 1);
	bk_admin_cmd_path(tree, bookie_id, "", path);
	if (bk_node_get(tree->meta, path, BK_NO_WATCH, &node) == BK_OK &&
	    node.data.len > 0 && node.data.len <= BK_ADMIN_INSTANCE_MAX)
		memcpy(name, node.data.data, node.data.len);
	bk_node_fini(&node);
	/* The name becomes part of a command that an operator runs. */
	if (!bk_bookie_id_strict(name))
		name[0] = '\0';
}

enum bk_status
bk_admin_remove_bookie(const struct bk_tree *tree, const char *bookie_id)
{
	static const char *const names[] = {"read-only", "retire",
	    BK_ACCEPT_DAMAGE, ""};
	char path[BK_PATH_MAX + 1];
	enum bk_status status = BK_OK;

	for (size_t i = 0;
	     i < sizeof(names) / sizeof(*names) && status == BK_OK; i++) {
		bk_admin_cmd_path(tree, bookie_id, names[i], path);
		status = bk_tree_delete(tree, path, BK_ANY_VERSION);
	}
	/* The parent is kept if it still holds an admin command. */
	return (status == BK_ENOTEMPTY ? BK_OK : status);
}
