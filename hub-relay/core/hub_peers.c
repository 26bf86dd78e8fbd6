/* hub_peers.c - stores and reads the nodes that list each hub's remote regions. */
#include "hub-relay/core/hub_peers.h"

#include "base/xalloc.h"
#include "meta/codec/lines.h"
#include "meta/codec/read_back.h"
#include "meta/ledger/tree.h"
#include "meta/store/node.h"

#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

#define PARENT "-bk/peers"
/* The longest value that fits into a line of a hub's registration. */
#define VALUE_MAX 1024

/* Append a line for each address of "NAME=ADDRESS,...". A value that no line can
 * hold cannot name a region or a socket either. */
static void
put_peer(const char *peer, struct bk_buf *out)
{
	size_t name = strcspn(peer, "="), len;

	if (strchr(peer, '\n') != NULL)
		return;
	for (const char *at = peer + name; *at != '\0'; at += len) {
		len = strcspn(++at, ",");
		if (name + len < VALUE_MAX)
			xbuf_printf(out, "peer %.*s=%.*s\n", (int)name, peer,
			    (int)len, at);
	}
}

static int
encode(const struct peer_node *p, struct bk_buf *out)
{
	const char *all = (const char *)bk_buf_head(&p->peers);

	if (bk_hub_info_encode(&p->hub, out) == -1)
		return (-1);
	xbuf_printf(out, "keep-ms %" PRId64 "\nkeep-bytes %" PRId64 "\n",
	    p->keep_ms, p->keep_bytes);
	if (p->is_keep_default)
		xbuf_printf(out, "keep-default 1\n");
	for (size_t i = 0; i < bk_buf_len(&p->peers); i += strlen(all + i) + 1)
		put_peer(all + i, out);
	return (0);
}

/* The caller frees p->peers, whatever the result. */
static enum bk_status
decode(struct bk_bytes text, struct peer_node *p)
{
	enum bk_status status = bk_hub_info_decode(text, &p->hub);
	char line[VALUE_MAX + 100];
	const char *value;

	while (status == BK_OK && text.len > 0) {
		if ((value = bk_line_value(&text, line, sizeof(line))) == NULL)
			return (BK_EBADMETA);
		if (strcmp(line, "keep-ms") == 0)
			p->keep_ms = bk_digits_value(value);
		else if (strcmp(line, "keep-bytes") == 0)
			p->keep_bytes = bk_digits_value(value);
		else if (strcmp(line, "keep-default") == 0)
			p->is_keep_default = strcmp(value, "1") == 0;
		else if (strcmp(line, "peer") == 0)
			xbuf_put(&p->peers, value, strlen(value) + 1);
	}
	return (p->keep_ms < 0 || p->keep_bytes < 0 ? BK_EBADMETA : status);
}

static enum bk_status
try_decode(struct bk_bytes data)
{
	struct peer_node p = {0};
	enum bk_status status = decode(data, &p);

	bk_buf_fini(&p.peers);
	return (status);
}

enum bk_status
peer_node_remove(const struct bk_tree *t, const char *id)
{
	char path[BK_PATH_MAX + 1];
	enum bk_status status;

	bk_tree_path(t, path, PARENT "/%s", id);
	status = bk_node_remove(t->meta, path, BK_ANY_VERSION);
	return (status == BK_ENONODE ? BK_OK : status);
}

enum bk_status
peer_node_store(const struct bk_tree *t, const struct peer_node *p)
{
	char path[BK_PATH_MAX + 1];
	struct bk_buf text = {0};
	enum bk_status status;

	if (bk_buf_len(&p->peers) == 0)
		return (peer_node_remove(t, p->hub.id));
	bk_tree_path(t, path, PARENT "/%s", p->hub.id);
	if (bk_read_back(&text, 0, encode(p, &text), try_decode) == 0)
		status = bk_node_set(t->meta, path, bk_buf_content(&text),
		    BK_ANY_VERSION, NULL);
	else
		status = bk_encoder_error();
	if (status == BK_ENONODE)
		status = bk_node_create_path(t->meta, path,
		    bk_buf_content(&text), BK_NODE_PERSISTENT, NULL);
	bk_buf_fini(&text);
	return (status);
}

static bool
names_region(const char *peer, const char *region)
{
	size_t len = strcspn(peer, "=");

	return (strlen(region) == len && memcmp(peer, region, len) == 0);
}

bool
peer_node_has(const struct peer_node *p, const char *region)
{
	const char *all = (const char *)bk_buf_head(&p->peers);

	for (size_t i = 0; i < bk_buf_len(&p->peers); i += strlen(all + i) + 1)
		if (names_region(all + i, region))
			return (true);
	return (false);
}

enum bk_status
peer_node_drop(const struct bk_tree *t, const struct peer_node *p,
    const char *region)
{
	const char *all = (const char *)bk_buf_head(&p->peers);
	char path[BK_PATH_MAX + 1];
	struct peer_node rest = *p;
	struct bk_buf text = {0};
	enum bk_status status;

	rest.peers = (struct bk_buf){0};
	for (size_t i = 0; i < bk_buf_len(&p->peers); i += strlen(all + i) + 1)
		if (!names_region(all + i, region))
			xbuf_put(&rest.peers, all + i, strlen(all + i) + 1);
	bk_tree_path(t, path, PARENT "/%s", p->hub.id);
	if (encode(&rest, &text) == -1)
		status = BK_ENOMEM;
	else if (bk_buf_len(&rest.peers) == 0)
		status = bk_node_remove(t->meta, path, p->version);
	else
		status = bk_node_set(t->meta, path, bk_buf_content(&text),
		    p->version, NULL);
	bk_buf_fini(&rest.peers);
	bk_buf_fini(&text);
	return (status == BK_ENONODE ? BK_OK : status);
}

/* A missing parent node counts as an empty one. */
static enum bk_status
read_ids(const struct bk_tree *t, struct bk_watch w, struct bk_node *ids)
{
	char path[BK_PATH_MAX + 1];
	enum bk_status status;

	*ids = (struct bk_node){0};
	bk_tree_path(t, path, PARENT);
	if ((status = bk_node_exists(t->meta, path, w, NULL)) != BK_OK)
		return (status == BK_ENONODE ? BK_OK : status);
	return (bk_node_children(t->meta, path, w, ids));
}

enum bk_status
peer_node_clear(const struct bk_tree *t)
{
	struct bk_node ids;
	enum bk_status status = read_ids(t, BK_NO_WATCH, &ids);

	for (size_t i = 0; status == BK_OK && i < ids.nchildren; i++)
		status = peer_node_remove(t, ids.children[i]);
	bk_node_fini(&ids);
	return (status);
}

/* Add a hub's node to a list that has space for it. */
static enum bk_status
read_one(const struct bk_tree *t, struct bk_watch w, const char *id,
    struct peer_node_list *list)
{
	char path[BK_PATH_MAX + 1];
	struct peer_node p = {0};
	enum bk_status status;
	struct bk_node node;

	bk_tree_path(t, path, PARENT "/%s", id);
	if ((status = bk_node_get(t->meta, path, w, &node)) != BK_OK)
		return (status == BK_ENONODE ? BK_OK : status);
	status = decode(node.data, &p);
	p.version = node.stat.version;
	bk_node_fini(&node);
	if (status == BK_OK && strcmp(p.hub.id, id) == 0)
		list->of[list->n++] = p;
	else
		bk_buf_fini(&p.peers);
	return (BK_OK);
}

enum bk_status
peer_node_read(const struct bk_tree *t, struct bk_watch w,
    struct peer_node_list *list)
{
	struct bk_node ids;
	enum bk_status status = read_ids(t, w, &ids);

	*list = (struct peer_node_list){
	    .of = xcalloc(ids.nchildren + 1, sizeof(*list->of))};
	for (size_t i = 0; status == BK_OK && i < ids.nchildren; i++)
		status = read_one(t, w, ids.children[i], list);
	bk_node_fini(&ids);
	if (status != BK_OK)
		peer_node_list_fini(list);
	return (status);
}

void
peer_node_list_fini(struct peer_node_list *list)
{
	for (size_t i = 0; i < list->n; i++)
		bk_buf_fini(&list->of[i].peers);
	free(list->of);
	*list = (struct peer_node_list){0};
}
