/*
 * ledger_id.c - generate ledger ids as Apache BookKeeper does.
 *
 * An id is the 31-bit number that the store appends to a sequential node below
 * "idgen". Once these numbers are exhausted, the sequential nodes are created
 * below "idgen-long/HOB-N" instead, and N supplies the high 32 bits of the id.
 *
 * The sequential nodes are ephemeral. They are deleted immediately, without
 * waiting for the response.
 */
#include "meta/ledger/tree.h"

#include <assert.h>
#include <inttypes.h>
#include <string.h>

/* The store numbers the sequential children of a node with a 31-bit counter. A
 * sequence number of LOW_END or more means that this counter is exhausted. */
#define LOW_END INT64_C(2147483647)
#define HIGH_MAX INT64_C(0x7fffffff)
#define HIGH_FIRST 1
/* Each node "idgen-long/HOB-N" generates the ledger ids whose high 32 bits are
 * N. The newest HIGH_KEPT of these nodes are kept, and older ones are
 * deleted. */
#define HIGH_KEPT 3

bool
bk_idgen_is_long(const struct bk_tree *tree)
{
	return (tree->layout == BK_LAYOUT_HIERARCHICAL ||
	    tree->layout == BK_LAYOUT_LONG);
}

/* Parse the name of an id generator node, such as "HOB-0000000001". Return its
 * number, which gives the high-order bits (HOB) of the ledger ids that the node
 * generates. Return -1 for any other name. */
static int64_t
high_of(const char *name)
{
	int64_t v;

	if (strncmp(name, "HOB-", 4) != 0)
		return (-1);
	v = bk_digits_value(name + 4);
	return (v <= HIGH_MAX ? v : -1);
}

void
bk_idgen_path(const struct bk_tree *tree, int64_t high, const char *suffix,
    char path[BK_PATH_MAX + 1])
{
	if (high > 0)
		bk_tree_path(tree, path, "/idgen-long/HOB-%010" PRId64 "%s",
		    high, suffix);
	else
		bk_tree_path(tree, path, "%s%s",
		    tree->layout == BK_LAYOUT_FLAT ? "" : "/idgen", suffix);
}

/* Delete old id generator nodes, whose ranges of ledger ids are used up. These
 * are the children "HOB-N" of the node "idgen-long", except for the HIGH_KEPT
 * newest. A generator node that a client is still using has children, so its
 * deletion fails harmlessly. */
static void
delete_old_highs(const struct bk_tree *tree, const struct bk_node *node)
{
	char path[BK_PATH_MAX + 1];

	for (size_t i = 0; i + HIGH_KEPT < node->nchildren; i++) {
		if (high_of(node->children[i]) < 0)
			continue;
		bk_tree_path(tree, path, "/idgen-long/%s", node->children[i]);
		bk_meta_remove(tree->meta, path, 0, bk_meta_ignore, NULL);
	}
}

enum bk_status
bk_idgen_read_high(const struct bk_tree *tree, bool prune, int64_t *high)
{
	char path[BK_PATH_MAX + 1];
	enum bk_status status;
	struct bk_node node;
	int64_t v;

	*high = 0;
	bk_tree_path(tree, path, "/idgen-long");
	status = bk_node_children(tree->meta, path, BK_NO_WATCH, &node);
	for (size_t i = 0; i < node.nchildren; i++)
		if ((v = high_of(node.children[i])) > *high)
			*high = v;
	if (prune && *high > 0)
		delete_old_highs(tree, &node);
	bk_node_fini(&node);
	return (status == BK_ENONODE ? BK_OK : status);
}

/* Find the high bits of the ids now being generated. If they are below `least`,
 * first create the generator node for `least`. */
static enum bk_status
find_high(const struct bk_tree *tree, int64_t least, int64_t *high)
{
	char path[BK_PATH_MAX + 1];
	enum bk_status status;

	assert(least >= HIGH_FIRST && bk_idgen_is_long(tree));
	if (least > HIGH_MAX)
		return (BK_ETOOBIG);
	bk_idgen_path(tree, least, "", path);
	while ((status = bk_idgen_read_high(tree, true, high)) == BK_OK &&
	    *high < least) {
		status = bk_node_create_path(tree->meta, path,
		    (struct bk_bytes){0}, BK_NODE_PERSISTENT, NULL);
		if (status != BK_OK && status != BK_EEXIST &&
		    !bk_response_lost(status))
			break;
	}
	return (status);
}

/* Return the sequence number at the end of a path such as
 * "/ledgers/idgen/ID-0000000007". Return -1 if the number is negative or
 * invalid. */
static int64_t
sequence_number(const char *path)
{
	const char *id = strrchr(path, '/');

	if (id == NULL || strncmp(id, "/ID-", 4) != 0)
		return (-1);
	return (bk_digits_value(id + 4));
}

/* Create a sequential node. The number that the store appends to its name
 * supplies the low bits of the next ledger id. */
static enum bk_status
next_low(const struct bk_tree *tree, int64_t high, int64_t *low)
{
	char path[BK_PATH_MAX + 1], created[BK_PATH_MAX + 1];
	struct bk_retry retry = {0};
	enum bk_status status;

	assert(high >= 0 && high <= HIGH_MAX);
	bk_idgen_path(tree, high, "/ID-", path);
	do
		status =
		    bk_node_create_path(tree->meta, path, (struct bk_bytes){0},
			BK_NODE_EPHEMERAL_SEQUENTIAL, created);
	while (bk_tree_retry(tree, &retry, &status));
	if (status != BK_OK)
		return (status);
	*low = sequence_number(created);
	bk_meta_remove(tree->meta, created, BK_ANY_VERSION, bk_meta_ignore,
	    NULL);
	return (BK_OK);
}

static struct bk_node_call *
begin_restore_check(const struct bk_tree *tree)
{
	char path[BK_PATH_MAX + 1];

	bk_tree_path(tree, path, BK_RESTORE_MARKER);
	return (bk_node_begin_exists(tree->meta, path, BK_NO_WATCH, NULL));
}

static enum bk_status
end_restore_check(const struct bk_tree *tree, struct bk_node_call *call)
{
	enum bk_status status = bk_node_end(tree->meta, call);

	if (status == BK_OK)
		return (BK_ERESTORING);
	return (status == BK_ENONODE ? BK_OK : status);
}

enum bk_status
bk_restore_check(const struct bk_tree *tree)
{
	return (end_restore_check(tree, begin_restore_check(tree)));
}

enum bk_status
bk_ledger_id_range(const struct bk_tree *tree, int64_t *high)
{
	enum bk_status status, restoring;
	char path[BK_PATH_MAX + 1];
	struct bk_node_call *check;

	*high = 0;
	if (!bk_idgen_is_long(tree))
		return (bk_restore_check(tree));
	/* The node "idgen-long" exists once the cluster has switched to 63-bit
	 * ids. Unlike Apache's client, check for it on every call, so as to
	 * notice the switch immediately. */
	bk_tree_path(tree, path, "/idgen-long");
	if ((status = bk_node_exists(tree->meta, path, BK_NO_WATCH, NULL)) !=
	    BK_OK)
		return (status == BK_ENONODE ? BK_OK : status);
	/* A restore switches to 63-bit ids first, so other clusters need no check. */
	check = begin_restore_check(tree);
	status = find_high(tree, HIGH_FIRST, high);
	restoring = end_restore_check(tree, check);
	return (status != BK_OK ? status : restoring);
}

enum bk_status
bk_ledger_next_id(const struct bk_tree *tree, int64_t high, int64_t *id)
{
	enum bk_status status = BK_OK;
	int64_t low;

	*id = -1;
	while (
	    status == BK_OK && (status = next_low(tree, high, &low)) == BK_OK) {
		if (low >= 0 && low < LOW_END) {
			*id = high << 32 | low;
			break;
		}
		status = bk_idgen_is_long(tree) ?
		    find_high(tree, high + 1, &high) :
		    BK_ETOOBIG;
	}
	return (status);
}

enum bk_status
bk_ledger_new_id(const struct bk_tree *tree, int64_t *id)
{
	int64_t high;
	enum bk_status status = bk_ledger_id_range(tree, &high);

	*id = -1;
	return (status == BK_OK ? bk_ledger_next_id(tree, high, id) : status);
}
