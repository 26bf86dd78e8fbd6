/*
 * ledger_cluster.c - create a cluster's root nodes, and read its layout and
 * instance id.
 */
#include "meta/ledger/tree.h"

#include <sodium.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define UUID_LEN 36

static enum bk_status
read_layout(const struct bk_tree *tree, enum bk_layout *layout)
{
	char path[BK_PATH_MAX + 1];
	enum bk_status status;
	struct bk_node node;

	bk_tree_path(tree, path, "/LAYOUT");
	status = bk_node_get(tree->meta, path, BK_NO_WATCH, &node);
	if (status == BK_OK && bk_layout_parse(node.data, layout) != 0)
		status = BK_EBADMETA;
	bk_node_fini(&node);
	return (status);
}

/* Create the LAYOUT node with tree->layout, unless it exists. */
static enum bk_status
create_layout(const struct bk_tree *tree)
{
	const char *text = bk_layout_text(tree->layout);
	char path[BK_PATH_MAX + 1];
	struct bk_retry retry = {0};
	enum bk_status status;

	bk_tree_path(tree, path, "/LAYOUT");
	do
		status = bk_node_create(tree->meta, path,
		    (struct bk_bytes){(const uint8_t *)text, strlen(text)},
		    BK_NODE_PERSISTENT, NULL);
	while (bk_tree_retry(tree, &retry, &status));
	return (status == BK_EEXIST ? BK_OK : status);
}

/* Set tree->layout to the stored layout, which must equal it if `required`. */
static enum bk_status
use_layout(struct bk_tree *tree, enum bk_layout stored, bool required)
{
	if (required && tree->layout != stored)
		return (BK_ECONFIG);
	tree->layout = stored;
	return (BK_OK);
}

/* Read and use the layout. A LAYOUT node that was just created is read back,
 * because another client may have created it first, with a different layout. */
static enum bk_status
adopt_layout(struct bk_tree *tree, bool required)
{
	enum bk_layout found;
	enum bk_status status;

	while ((status = read_layout(tree, &found)) == BK_ENONODE) {
		/* Check the integrity of the store before creating the node. In
		 * a corrupt store, an existing node can appear to be missing.
		 */
		if ((status = bk_node_verify(tree->meta)) != BK_OK ||
		    (status = bk_node_exists(tree->meta, tree->root,
			 BK_NO_WATCH, NULL)) != BK_OK)
			return (status);
		if (!required)
			tree->layout = BK_LAYOUT_HIERARCHICAL;
		if ((status = create_layout(tree)) != BK_OK)
			return (status);
	}
	return (status == BK_OK ? use_layout(tree, found, required) : status);
}

enum bk_status
bk_tree_open(struct bk_tree *tree, const char *required_layout)
{
	struct bk_node_call *sync;
	enum bk_status status, read;
	enum bk_layout found;

	if (required_layout != NULL &&
	    bk_layout_by_name(required_layout, &tree->layout) != 0)
		return (BK_ECONFIG);
	sync = bk_node_begin_sync(tree->meta, tree->root);
	read = read_layout(tree, &found);
	if ((status = bk_node_end(tree->meta, sync)) != BK_OK)
		return (status);
	if (read == BK_ENONODE)
		return (adopt_layout(tree, required_layout != NULL));
	return (read == BK_OK ?
		use_layout(tree, found, required_layout != NULL) :
		read);
}

static void
random_uuid(char text[UUID_LEN + 1])
{
	uint8_t b[16];

	randombytes_buf(b, sizeof(b));
	b[6] = (uint8_t)((b[6] & 0x0f) | 0x40); /* UUID version 4 (random) */
	b[8] = (uint8_t)((b[8] & 0x3f) | 0x80);
	(void)snprintf(text, UUID_LEN + 1,
	    "%02x%02x%02x%02x-%02x%02x-%02x%02x-%02x%02x-"
	    "%02x%02x%02x%02x%02x%02x",
	    b[0], b[1], b[2], b[3], b[4], b[5], b[6], b[7], b[8], b[9], b[10],
	    b[11], b[12], b[13], b[14], b[15]);
}

static enum bk_status
create_root(const struct bk_tree *tree, const char *uuid)
{
	char available[BK_PATH_MAX + 1], readonly[BK_PATH_MAX + 1];
	char instance[BK_PATH_MAX + 1];
	struct bk_meta_op ops[] = {
	    {.path = tree->root},
	    {.path = available},
	    {.path = readonly},
	    {.path = instance, .data = {(const uint8_t *)uuid, UUID_LEN}},
	};

	bk_tree_path(tree, available, "/available");
	bk_tree_path(tree, readonly, "/available/readonly");
	bk_tree_path(tree, instance, "/INSTANCEID");
	for (size_t i = 0; i < sizeof(ops) / sizeof(*ops); i++)
		ops[i].kind = BK_OP_CREATE;
	return (
	    bk_node_multi(tree->meta, ops, sizeof(ops) / sizeof(*ops), NULL));
}

/* Create the root with a new instance id. If the response is lost, comparing
 * this id with the stored one shows whether this process created the root. */
static enum bk_status
create_instance(const struct bk_tree *tree)
{
	char uuid[UUID_LEN + 1], *stored;
	struct bk_retry retry = {0};
	enum bk_status status;

	random_uuid(uuid);
	do {
		status = create_root(tree, uuid);
		if (!bk_tree_retry(tree, &retry, &status))
			return (status);
	} while ((status = bk_tree_instance(tree, &stored)) == BK_ENONODE);
	if (status == BK_OK && strcmp(stored, uuid) != 0)
		status = BK_EEXIST;
	free(stored);
	return (status);
}

enum bk_status
bk_tree_init(struct bk_tree *tree)
{
	enum bk_status status = BK_OK;
	char parent[BK_PATH_MAX + 1];
	char *slash;

	(void)snprintf(parent, sizeof(parent), "%s", tree->root);
	if ((slash = strrchr(parent, '/')) != NULL && slash != parent) {
		*slash = '\0';
		status = bk_node_create_path(tree->meta, parent,
		    (struct bk_bytes){0}, BK_NODE_PERSISTENT, NULL);
	}
	if (status == BK_OK || status == BK_EEXIST)
		status = create_instance(tree);
	if (status == BK_OK)
		status = create_layout(tree);
	return (status == BK_OK ? adopt_layout(tree, true) : status);
}

enum bk_status
bk_tree_instance(const struct bk_tree *tree, char **text)
{
	char path[BK_PATH_MAX + 1];
	enum bk_status status;
	struct bk_node node;

	*text = NULL;
	bk_tree_path(tree, path, "/INSTANCEID");
	status = bk_node_get(tree->meta, path, BK_NO_WATCH, &node);
	if (status == BK_OK &&
	    (*text = strndup((const char *)node.data.data, node.data.len)) ==
		NULL)
		status = BK_ENOMEM;
	bk_node_fini(&node);
	return (status);
}
