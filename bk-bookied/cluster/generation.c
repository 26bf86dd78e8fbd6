/*
 * generation.c - reads and writes the metadata store's copy of the manifest
 * generation, a counter that reveals restored backups.
 */
#include "bk-bookied/cluster/generation.h"

#include "base/log.h"
#include "meta/ledger/tree_call.h"
#include "tool/connect/await.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>

struct node {
	char path[BK_PATH_MAX + 1];
	char text[24];
};

/* This variable is static because a signal can interrupt the wait for the
 * metadata store. The callback then writes to the variable after the waiting
 * function has returned. */
static struct bk_await response;

static void
node_init(struct node *n, const struct bk_tree *tree, const char *bookie_id,
    uint64_t generation)
{
	bk_tree_path(tree, n->path, "-bk/generations/%s", bookie_id);
	(void)snprintf(n->text, sizeof(n->text), "%" PRIu64, generation);
}

static enum bk_status
finish(const char *bookie_id, enum bk_status status)
{
	bk_await_fini(&response);
	if (status == BK_OK || status == BK_ENONODE)
		return (BK_OK);
	if (status != BK_ECANCELED)
		bk_log(BK_LOG_WARNING,
		    "bookie %s: cannot access its generation counter in the "
		    "metadata store (used to detect outdated data "
		    "directories): %s",
		    bookie_id, bk_status_text(status));
	return (status);
}

enum bk_status
generation_read(struct bk_loop *loop, const struct bk_tree *tree,
    const char *bookie_id, uint64_t *generation)
{
	enum bk_status status;
	struct bk_bytes data;
	struct node n;

	node_init(&n, tree, bookie_id, 0);
	bk_await_fini(&response);
	bk_meta_sync(tree->meta, tree->root, bk_meta_ignore, NULL);
	bk_meta_get(tree->meta, n.path, BK_NO_WATCH, bk_await_copy_reply,
	    &response);
	status = bk_await(&response, loop);
	data = bk_await_data(&response);
	if (data.len > 0)
		(void)snprintf(n.text, sizeof(n.text), "%.*s", (int)data.len,
		    (const char *)data.data);
	*generation = strtoull(n.text, NULL, 10);
	return (finish(bookie_id, status));
}

enum bk_status
generation_write(struct bk_loop *loop, const struct bk_tree *tree,
    const char *bookie_id, uint64_t generation)
{
	enum bk_status status;
	struct node n;

	node_init(&n, tree, bookie_id, generation);
	bk_await_fini(&response);
	if (generation == 0)
		bk_meta_remove(tree->meta, n.path, BK_ANY_VERSION,
		    bk_await_reply, &response);
	else
		bk_meta_set(tree->meta, n.path, bk_text_bytes(n.text),
		    BK_ANY_VERSION, bk_await_reply, &response);
	status = bk_await(&response, loop);
	if (status == BK_ENONODE && generation != 0) {
		bk_meta_create_path(tree->meta, n.path, bk_text_bytes(n.text),
		    BK_NODE_PERSISTENT, BK_ACL_CONF, bk_await_reply, &response);
		status = bk_await(&response, loop);
	}
	return (finish(bookie_id, status));
}

void
generation_update(const struct bk_tree *tree, const char *bookie_id,
    uint64_t generation)
{
	struct node n;

	node_init(&n, tree, bookie_id, generation);
	bk_meta_set(tree->meta, n.path, bk_text_bytes(n.text), BK_ANY_VERSION,
	    bk_meta_ignore, NULL);
}
