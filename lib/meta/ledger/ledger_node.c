/*
 * ledger_node.c - create, read and delete the node of a ledger.
 *
 * A create is repeated if its response is lost. If the node then exists, the
 * creation token in its metadata shows whether the first attempt or another
 * client created it.
 */
#include "meta/codec/read_back.h"
#include "meta/ledger/mark_node.h"
#include "meta/ledger/tree.h"

#include <assert.h>
#include <inttypes.h>
#include <sodium.h>
#include <string.h>

#define FORCED_PATH BK_FORCED_PATH "/%" PRId64

/* Return a random token to store in a new ledger's metadata, so that this
 * client can later recognize the node as its own. The token is never 0, because
 * 0 means "no token". */
static int64_t
random_token(void)
{
	uint64_t token;

	randombytes_buf(&token, sizeof(token));
	return ((int64_t)((token >> 1) | 1));
}

/* Create the node of ledger `id`. Return BK_EEXIST if the id belongs to another
 * client's ledger. */
static enum bk_status
create_node(const struct bk_tree *tree, int64_t id, struct bk_bytes data,
    int64_t token)
{
	char path[BK_PATH_MAX + 1];
	struct bk_meta_op request = {.kind = BK_OP_CREATE,
	    .path = path,
	    .data = data};
	struct bk_ledger_meta found;
	enum bk_status status;

	assert(token > 0);
	(void)bk_ledger_path(tree, id, path);
	if ((status = bk_tree_write(tree, &request, BK_OK)) != BK_EEXIST)
		return (status);
	status = bk_ledger_read(tree, id, BK_NO_WATCH, &found, NULL);
	if (status == BK_ENOLEDGER || status == BK_EBADMETA ||
	    (status == BK_OK && (found.format != 3 || found.ctoken != token)))
		status = BK_EEXIST;
	bk_ledger_meta_fini(&found);
	return (status);
}

enum bk_status
bk_ledger_create_node(const struct bk_tree *tree, int64_t ledger_id,
    const struct bk_ledger_meta *m, int64_t *id)
{
	struct bk_ledger_meta copy = *m; /* A shallow copy, for the token. */
	bool generate = ledger_id == -1;
	enum bk_status status;
	struct bk_buf encoded;

	copy.ctoken = random_token();
	bk_buf_init(&encoded);
	if (bk_ledger_meta_encode(&copy, &encoded) == 0) {
		do {
			status = generate ? bk_ledger_new_id(tree, &ledger_id) :
					    BK_OK;
			if (status == BK_OK)
				status = create_node(tree, ledger_id,
				    bk_buf_content(&encoded), copy.ctoken);
		} while (status == BK_EEXIST && generate);
	} else {
		status = bk_encoder_error();
	}
	bk_buf_fini(&encoded);
	*id = status == BK_OK ? ledger_id : -1;
	return (status);
}

enum bk_status
bk_ledger_stat(const struct bk_tree *tree, int64_t ledger_id, struct bk_watch w,
    struct bk_ledger_meta *m, struct bk_node_stat *stat)
{
	char path[BK_PATH_MAX + 1];
	enum bk_status status;
	struct bk_node node;

	bk_ledger_meta_init(m);
	(void)bk_ledger_path(tree, ledger_id, path);
	if ((status = bk_node_get(tree->meta, path, w, &node)) == BK_OK)
		status = bk_ledger_meta_decode(node.data, m, NULL);
	*stat = node.stat;
	bk_node_fini(&node);
	return (status == BK_ENONODE ? BK_ENOLEDGER : status);
}

enum bk_status
bk_ledger_read(const struct bk_tree *tree, int64_t ledger_id, struct bk_watch w,
    struct bk_ledger_meta *m, int32_t *version)
{
	struct bk_node_stat stat;
	enum bk_status status = bk_ledger_stat(tree, ledger_id, w, m, &stat);

	if (version != NULL)
		*version = stat.version;
	return (status);
}

/* Delete the parents of `path` that are empty. Errors are ignored, because they
 * only leave an empty node behind. */
static void
prune(const struct bk_tree *tree, char *path)
{
	struct bk_node_stat stat;
	char *slash;

	assert(strncmp(path, tree->root, strlen(tree->root)) == 0);
	while ((slash = strrchr(path, '/')) != path + strlen(tree->root)) {
		*slash = '\0';
		if (bk_node_exists(tree->meta, path, BK_NO_WATCH, &stat) !=
			BK_OK ||
		    stat.nchildren > 0 ||
		    bk_node_remove(tree->meta, path, BK_ANY_VERSION) != BK_OK)
			return;
	}
}

enum bk_status
bk_ledger_remove(const struct bk_tree *tree, int64_t ledger_id)
{
	char path[BK_PATH_MAX + 1];
	enum bk_status status;

	(void)bk_ledger_path(tree, ledger_id, path);
	status = bk_tree_delete(tree, path, BK_ANY_VERSION);
	/* In this order, a ledger that survives a failure keeps its mark. */
	if (status == BK_OK)
		bk_underrep_forget(tree, ledger_id);
	if (status == BK_OK &&
	    (tree->layout == BK_LAYOUT_HIERARCHICAL ||
		tree->layout == BK_LAYOUT_LONG))
		prune(tree, path);
	return (bk_fiber_cancelled() ? BK_ECANCELED : status);
}

enum bk_status
bk_ledger_mark_forced(const struct bk_tree *tree, int64_t ledger_id)
{
	char path[BK_PATH_MAX + 1];

	bk_tree_path(tree, path, FORCED_PATH, ledger_id);
	return (bk_tree_ensure(tree, path, (struct bk_bytes){0}));
}

enum bk_status
bk_ledger_was_forced(const struct bk_tree *tree, int64_t ledger_id)
{
	char path[BK_PATH_MAX + 1];

	bk_tree_path(tree, path, FORCED_PATH, ledger_id);
	return (bk_node_exists(tree->meta, path, BK_NO_WATCH, NULL));
}
