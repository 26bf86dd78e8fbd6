/* own_ids.c - follows the records of renamed bookies back from the present id. */
#include "bk-bookied/cluster/history/own_ids.h"

#include "base/xalloc.h"
#include "meta/bookie/registry.h"
#include "meta/bookie/renamed.h"

#include <stdlib.h>

static bool
is_own(const struct own_ids *own, struct bk_bytes id)
{
	for (size_t i = 0; i < own->n; i++)
		if (bk_bytes_equal(id, bk_text_bytes(own->ids[i])))
			return (true);
	return (false);
}

static enum bk_status
add_id(struct own_ids *own, const struct bk_tree *tree, const char *id,
    bool only_vacant)
{
	enum bk_status status =
	    only_vacant ? bk_cookie_read(tree, id, NULL) : BK_ENONODE;

	if (status != BK_ENONODE)
		return (status);
	own->ids[own->n++] = id;
	return (BK_OK);
}

/* Add each id that was renamed to one of the ids found so far. */
static enum bk_status
add_former(struct own_ids *own, const struct bk_tree *tree, bool only_vacant)
{
	enum bk_status status = BK_OK;
	struct bk_node new;

	for (size_t i = 0; i < own->renamed.nchildren && status == BK_OK; i++) {
		const char *old = own->renamed.children[i];

		if (is_own(own, bk_text_bytes(old)))
			continue;
		status = bk_renamed_read(tree, old, &new);
		if (status == BK_OK && is_own(own, new.data))
			status = add_id(own, tree, old, only_vacant);
		else if (status == BK_ENONODE)
			status = BK_OK;
		bk_node_fini(&new);
	}
	return (status);
}

static enum bk_status
read_ids(struct own_ids *own, const struct bk_tree *tree, const char *bookie_id,
    bool only_vacant)
{
	enum bk_status status = bk_node_sync(tree->meta, tree->root);

	*own = (struct own_ids){0};
	if (status == BK_OK)
		status = bk_renamed_list(tree, &own->renamed);
	if (status != BK_OK && status != BK_ENONODE)
		return (status);
	own->ids = xcalloc(own->renamed.nchildren + 1, sizeof(*own->ids));
	own->ids[own->n++] = bookie_id;
	status = BK_OK;
	for (size_t known = 0; known < own->n && status == BK_OK;) {
		known = own->n;
		status = add_former(own, tree, only_vacant);
	}
	return (status);
}

enum bk_status
own_ids_read(struct own_ids *own, const struct bk_tree *tree,
    const char *bookie_id)
{
	return (read_ids(own, tree, bookie_id, false));
}

enum bk_status
own_ids_read_vacant(struct own_ids *own, const struct bk_tree *tree,
    const char *bookie_id)
{
	return (read_ids(own, tree, bookie_id, true));
}

void
own_ids_fini(struct own_ids *own)
{
	free(own->ids);
	bk_node_fini(&own->renamed);
	*own = (struct own_ids){0};
}

bool
own_ids_listed(const struct own_ids *own, const struct bk_visit *v)
{
	return (v->status != BK_OK ||
	    bk_ledger_meta_has_bookie(&v->meta, own->ids[0]) ||
	    own_ids_await_rename(own, &v->meta));
}

bool
own_ids_await_rename(const struct own_ids *own, const struct bk_ledger_meta *m)
{
	for (size_t i = 1; i < own->n; i++)
		if (bk_ledger_meta_has_bookie(m, own->ids[i]))
			return (true);
	return (false);
}
