/* hub_on_demand.c - the addresses at which inetd or systemd starts a hub. */
#include "base/file/path.h"
#include "meta/codec/lines.h"
#include "meta/hub/hub_tree.h"
#include "meta/ledger/tree.h"
#include "meta/store/node.h"

#include <string.h>
#include <unistd.h>

#define PARENT "-bk/on-demand"
#define STORE_KEY "store"
#define STORE_SIZE 1024

/* Name the embedded store in the node, because the node outlives the hub and
 * would otherwise lead the clients of a copied store to the original's hub. */
static int
put_store(const struct bk_tree *t, struct bk_buf *out)
{
	char dir[STORE_SIZE];

	if (t->meta->dir == NULL ||
	    !bk_absolute_path(t->meta->dir, dir, sizeof(dir)) ||
	    strchr(dir, '\n') != NULL)
		return (0);
	return (bk_buf_printf(out, STORE_KEY " %s\n", dir));
}

/* Return whether the node was copied from another store that still exists. */
static bool
is_foreign(const struct bk_tree *t, struct bk_bytes text)
{
	char line[sizeof(STORE_KEY " ") + STORE_SIZE];
	const char *value;

	while (t->meta->dir != NULL && text.len > 0 &&
	    (value = bk_line_value(&text, line, sizeof(line))) != NULL)
		if (strcmp(line, STORE_KEY) == 0)
			return (access(value, F_OK) == 0 &&
			    !bk_same_path(value, t->meta->dir));
	return (false);
}

enum bk_status
bk_hub_on_demand_set(const struct bk_tree *t, const struct bk_hub_info *hub,
    bool is_on_demand)
{
	char path[BK_PATH_MAX + 1];
	struct bk_buf text = {0};
	enum bk_status status;

	bk_tree_path(t, path, PARENT "/%s", hub->host);
	if (!is_on_demand) {
		status = bk_node_exists(t->meta, path, BK_NO_WATCH, NULL);
		if (status == BK_OK)
			status = bk_node_remove(t->meta, path, BK_ANY_VERSION);
		return (status == BK_ENONODE ? BK_OK : status);
	}
	if (bk_hub_info_encode(hub, &text) == -1 || put_store(t, &text) == -1) {
		bk_buf_fini(&text);
		return (BK_ENOMEM);
	}
	status = bk_node_set(t->meta, path, bk_buf_content(&text),
	    BK_ANY_VERSION, NULL);
	if (status == BK_ENONODE)
		status = bk_node_create_path(t->meta, path,
		    bk_buf_content(&text), BK_NODE_PERSISTENT, NULL);
	bk_buf_fini(&text);
	return (status);
}

size_t
bk_hub_on_demand_get(const struct bk_tree *t, struct bk_hub_info *hubs,
    size_t max)
{
	char path[BK_PATH_MAX + 1];
	struct bk_node list, node;
	size_t n = 0;

	bk_tree_path(t, path, PARENT);
	(void)bk_node_children(t->meta, path, BK_NO_WATCH, &list);
	for (size_t i = 0; i < list.nchildren && n < max; i++) {
		bk_tree_path(t, path, PARENT "/%s", list.children[i]);
		if (bk_node_get(t->meta, path, BK_NO_WATCH, &node) == BK_OK &&
		    !is_foreign(t, node.data) &&
		    bk_hub_info_decode(node.data, &hubs[n]) == BK_OK)
			n++;
		bk_node_fini(&node);
	}
	bk_node_fini(&list);
	return (n);
}
