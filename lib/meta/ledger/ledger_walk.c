/*
 * ledger_walk.c - list all ledgers in ascending order.
 *
 * The directory nodes are read one at a time, in order. A ZooKeeper sync
 * request precedes each read, so the result is current even after a reconnect
 * to another server. A directory node that has disappeared is skipped, because
 * only empty nodes can be deleted. Any other error ends the walk, because an
 * incomplete list would make a bookie delete live ledgers.
 */
#include "meta/ledger/tree.h"

#include <assert.h>
#include <string.h>

#define LEVELS_MAX 5
#define SUFFIX_MAX 32 /* space needed for a ledger path below the root */

/* The shape of a ledger's path: how many components it has, and how many digits
 * of the ledger id are in each. The last component starts with "L". */
struct shape {
	int levels;
	int digits[LEVELS_MAX];
};

static const struct shape flat_shape = {1, {10}};
static const struct shape short_shape = {3, {2, 4, 4}};
static const struct shape long_shape = {5, {3, 4, 4, 4, 4}};

struct walk {
	const struct bk_tree *tree;
	const struct shape *shape;
	char path[BK_PATH_MAX + 1]; /* The directory being read. */
	bk_ledger_id_fn *each;
	void *arg;
};

/* Parse a node name that consists of exactly `digits` decimal digits. Return
 * its value, or -1 for any other name. */
static int64_t
component_value(const char *name, int digits)
{
	return (strlen(name) == (size_t)digits ? bk_digits_value(name) : -1);
}

/* Return `prefix`, the leading digits of a ledger id, with `value` appended as
 * `digits` decimal digits. */
static uint64_t
append_digits(uint64_t prefix, int64_t value, int digits)
{
	while (digits-- > 0)
		prefix *= 10;
	return (prefix + (uint64_t)value);
}

/* Return whether the cluster's layout stores ledger `id` in the directory being
 * read. This filters out nodes that only look like ledgers, because their id is
 * out of range or has the wrong number of digits. */
static bool
is_canonical_path(const struct walk *w, int64_t id)
{
	char path[BK_PATH_MAX + 1];

	return (bk_ledger_path(w->tree, id, path) == 0 &&
	    strncmp(path, w->path, strlen(w->path)) == 0);
}

/* Walk the directory w->path. `prefix` holds the leading digits of a ledger id
 * that this path spells out. For example, "/12/3456" gives 123456. */
static enum bk_status
walk_directory(struct walk *w, int depth, uint64_t prefix)
{
	struct bk_meta *meta = w->tree->meta;
	bool leaf = depth == w->shape->levels - 1;
	int digits = w->shape->digits[depth];
	size_t len = strlen(w->path);
	enum bk_status status, listed;
	struct bk_node_call *sync;
	struct bk_node node;

	assert(depth < w->shape->levels);
	sync = bk_node_begin_sync(meta, w->tree->root);
	listed = bk_node_children(meta, w->path, BK_NO_WATCH, &node);
	if ((status = bk_node_end(meta, sync)) == BK_OK &&
	    (listed != BK_ENONODE || depth == 0))
		status = listed;
	for (size_t i = 0; i < node.nchildren && status == BK_OK; i++) {
		const char *name = node.children[i];
		int64_t value = leaf && name[0] != 'L' ?
		    -1 :
		    component_value(name + leaf, digits);
		uint64_t id = append_digits(prefix, value, digits);

		if (value >= 0 && !leaf) {
			w->path[len] = '/';
			memcpy(w->path + len + 1, name, strlen(name) + 1);
			status = walk_directory(w, depth + 1, id);
			w->path[len] = '\0';
		} else if (value >= 0 && is_canonical_path(w, (int64_t)id)) {
			status = w->each(w->arg, (int64_t)id);
		}
	}
	bk_node_fini(&node);
	return (status);
}

enum bk_status
bk_ledger_walk(const struct bk_tree *tree, bk_ledger_id_fn *each, void *arg)
{
	struct walk w = {tree, &short_shape, "", each, arg};
	enum bk_status status;

	if (strlen(tree->root) + SUFFIX_MAX > BK_PATH_MAX)
		return (BK_EINVAL);
	bk_tree_path(tree, w.path, "%s", "");
	if (tree->layout == BK_LAYOUT_LONG)
		w.shape = &long_shape;
	else if (tree->layout == BK_LAYOUT_FLAT)
		w.shape = &flat_shape;
	status = walk_directory(&w, 0, 0);
	/* The hierarchical layout needs two passes, because it has both
	 * 10-digit and 19-digit ledger paths. */
	if (status != BK_OK || tree->layout != BK_LAYOUT_HIERARCHICAL)
		return (status);
	w.shape = &long_shape;
	return (walk_directory(&w, 0, 0));
}
