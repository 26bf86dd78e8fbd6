/* index_nodes.c - lists, registers and deletes the word indexes of a named log. */
#include "meta/chain/index_nodes.h"

#include "meta/ledger/tree.h"

#include <inttypes.h>
#include <stdlib.h>

#define WIDTH 32 /* The number of concurrent deletions. */

int64_t
bk_index_chain_id(const struct bk_ledger_meta *m)
{
	if (bk_ledger_log_name(m).len == 0 || bk_ledger_has_chain(m))
		return (-1);
	return (bk_ledger_meta_number(m, BK_INDEX_KEY));
}

int
bk_index_bound_compare(struct bk_index_bound a, struct bk_index_bound b)
{
	if (a.position != b.position)
		return (a.position < b.position ? -1 : 1);
	return ((a.entry > b.entry) - (a.entry < b.entry));
}

static void
node_path(const struct bk_tree *tree, int64_t chain_id,
    const struct bk_index_node *n, char path[BK_PATH_MAX + 1])
{
	bk_tree_path(tree, path,
	    BK_INDEXES_PATH "/%" PRId64 "/%" PRIu64 ".%" PRId64 "-%" PRIu64
			    ".%" PRId64 "-%" PRId64,
	    chain_id, n->first.position, n->first.entry, n->last.position,
	    n->last.entry, n->ledger_id);
}

static bool
parse_name(const char *name, struct bk_index_node *node)
{
	static const char ends[] = ".-.-";
	int64_t v[sizeof(ends)];

	for (size_t i = 0; i < sizeof(ends); i++) {
		struct bk_bytes digits = {(const uint8_t *)name,
		    strcspn(name, ".-")};

		if ((v[i] = bk_digits_parse(digits)) < 0 ||
		    name[digits.len] != ends[i])
			return (false);
		name += digits.len + 1;
	}
	*node = (struct bk_index_node){{(uint64_t)v[0], v[1]},
	    {(uint64_t)v[2], v[3]}, v[4]};
	return (node->last.entry <= BK_ENTRY_ID_MAX &&
	    bk_index_bound_compare(node->first, node->last) <= 0);
}

static int
by_first_entry(const void *a, const void *b)
{
	const struct bk_index_node *x = a, *y = b;
	int order = bk_index_bound_compare(x->first, y->first);

	return (order != 0 ?
		order :
		(x->ledger_id > y->ledger_id) - (x->ledger_id < y->ledger_id));
}

enum bk_status
bk_index_nodes_list(const struct bk_tree *tree, int64_t chain_id,
    struct bk_index_nodes *list)
{
	char path[BK_PATH_MAX + 1];
	enum bk_status status;
	struct bk_node names;

	*list = (struct bk_index_nodes){0};
	bk_tree_path(tree, path, BK_INDEXES_PATH "/%" PRId64, chain_id);
	status = bk_node_children(tree->meta, path, BK_NO_WATCH, &names);
	if (status != BK_OK)
		return (status == BK_ENONODE ? BK_OK : status);
	list->node = calloc(names.nchildren + 1, sizeof(*list->node));
	for (size_t i = 0; list->node != NULL && i < names.nchildren; i++)
		list->n += parse_name(names.children[i], &list->node[list->n]);
	bk_node_fini(&names);
	if (list->node == NULL)
		return (BK_ENOMEM);
	qsort(list->node, list->n, sizeof(*list->node), by_first_entry);
	return (BK_OK);
}

enum bk_status
bk_index_node_create(const struct bk_tree *tree, int64_t chain_id,
    const struct bk_index_node *node)
{
	char path[BK_PATH_MAX + 1];
	struct bk_index_node parsed;
	const char *name;

	node_path(tree, chain_id, node, path);
	if ((name = strrchr(path, '/')) == NULL ||
	    !parse_name(name + 1, &parsed))
		return (BK_EINVAL);
	return (bk_tree_ensure(tree, path, (struct bk_bytes){0}));
}

/* The id of a deleted index may have been used again, so the ledger must itself
 * refer to the log. */
enum bk_status
bk_index_remove(const struct bk_tree *tree, int64_t chain_id,
    const struct bk_index_node *node)
{
	char path[BK_PATH_MAX + 1];
	struct bk_ledger_meta m;
	enum bk_status status =
	    bk_ledger_read(tree, node->ledger_id, BK_NO_WATCH, &m, NULL);

	if (status == BK_OK && bk_index_chain_id(&m) == chain_id)
		status = bk_ledger_remove(tree, node->ledger_id);
	bk_ledger_meta_fini(&m);
	if (status != BK_OK && status != BK_ENOLEDGER && status != BK_EBADMETA)
		return (status);
	node_path(tree, chain_id, node, path);
	return (bk_tree_delete(tree, path, BK_ANY_VERSION));
}

void
bk_index_nodes_prune(const struct bk_tree *tree, int64_t chain_id)
{
	char path[BK_PATH_MAX + 1];

	bk_tree_path(tree, path, BK_INDEXES_PATH "/%" PRId64, chain_id);
	/* The store refuses this if the node has children. */
	(void)bk_node_remove(tree->meta, path, BK_ANY_VERSION);
}

struct removal {
	const struct bk_tree *tree;
	int64_t chain_id;
	struct bk_index_nodes list;
};

static enum bk_status
remove_one(void *arg, size_t i)
{
	const struct removal *r = arg;

	return (bk_index_remove(r->tree, r->chain_id, &r->list.node[i]));
}

enum bk_status
bk_index_remove_before(const struct bk_tree *tree, int64_t chain_id,
    uint64_t position)
{
	struct removal r = {.tree = tree, .chain_id = chain_id};
	enum bk_status status = bk_index_nodes_list(tree, chain_id, &r.list);
	size_t n = 0;

	for (size_t i = 0; i < r.list.n; i++)
		if (r.list.node[i].last.position < position)
			r.list.node[n++] = r.list.node[i];
	if (n > 0 &&
	    (status = bk_fiber_each(tree->meta->env, n, WIDTH, remove_one,
		 &r)) == BK_OK &&
	    n == r.list.n)
		bk_index_nodes_prune(tree, chain_id);
	free(r.list.node);
	return (status);
}
