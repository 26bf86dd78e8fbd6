/*
 * cookie.c - encode, compare and store cookies. A cookie records which
 * directories and which cluster belong to a bookie.
 */
#include "meta/bookie/registry.h"
#include "meta/codec/textproto.h"
#include "meta/ledger.pb-c.h"
#include "meta/ledger/tree.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define LAYOUT_WRITTEN 5
/* The oldest supported cookie format version. A cookie of this version consists
 * of plain lines. Later versions use the protobuf text format. */
#define LAYOUT_LINES 3
#define VERSION_SIZE 10

void
bk_cookie_fini(struct bk_cookie *c)
{
	free(c->bookie_id);
	free(c->journal_dirs);
	free(c->ledger_dirs);
	free(c->index_dirs);
	free(c->instance_id);
	*c = (struct bk_cookie){0};
}

static ProtobufCBinaryData
borrow_text(const char *text)
{
	return ((ProtobufCBinaryData){text != NULL ? strlen(text) : 0,
	    (uint8_t *)text});
}

int
bk_cookie_encode(const struct bk_cookie *c, struct bk_buf *out)
{
	Bk__CookieFormat message = BK__COOKIE_FORMAT__INIT;
	size_t before = bk_buf_len(out);

	message.bookiehost = borrow_text(c->bookie_id);
	message.journaldir = borrow_text(c->journal_dirs);
	message.ledgerdirs = borrow_text(c->ledger_dirs);
	message.has_instanceid = c->instance_id != NULL;
	message.instanceid = borrow_text(c->instance_id);
	message.has_indexdirs = c->index_dirs != NULL;
	message.indexdirs = borrow_text(c->index_dirs);
	if (bk_buf_printf(out, "%d\n", LAYOUT_WRITTEN) == 0 &&
	    bk_text_encode(&message.base, out) == 0)
		return (0);
	out->end = out->start + before;
	return (-1);
}

/* Copy bytes into a new string. Return BK_EBADMETA if they contain a NUL. */
static enum bk_status
copy_text(const void *data, size_t len, char **copy)
{
	if (len > 0 && memchr(data, '\0', len) != NULL)
		return (BK_EBADMETA);
	*copy = strndup(len > 0 ? data : "", len);
	return (*copy != NULL ? BK_OK : BK_ENOMEM);
}

/* Remove the first line from text and return it. Its newline is optional. */
static struct bk_bytes
take_line(struct bk_bytes *text)
{
	const uint8_t *end = NULL;
	struct bk_bytes line = *text;

	if (text->len > 0)
		end = memchr(text->data, '\n', text->len);
	if (end == NULL) {
		text->len = 0;
		return (line);
	}
	line.len = (size_t)(end - text->data);
	text->data = end + 1;
	text->len -= line.len + 1;
	return (line);
}

static enum bk_status
decode_lines(struct bk_bytes text, struct bk_cookie *c)
{
	char **const fields[] = {&c->bookie_id, &c->journal_dirs,
	    &c->ledger_dirs};
	enum bk_status status = BK_OK;
	struct bk_bytes line;

	for (size_t i = 0; i < 3 && status == BK_OK; i++) {
		line = take_line(&text);
		status = line.len == 0 ?
		    BK_EBADMETA :
		    copy_text(line.data, line.len, fields[i]);
	}
	return (status);
}

static enum bk_status
from_message(const Bk__CookieFormat *from, struct bk_cookie *c)
{
	const struct {
		bool there;
		const ProtobufCBinaryData *from;
		char **to;
	} fields[] = {
	    {true, &from->bookiehost, &c->bookie_id},
	    {true, &from->journaldir, &c->journal_dirs},
	    {true, &from->ledgerdirs, &c->ledger_dirs},
	    {from->has_instanceid, &from->instanceid, &c->instance_id},
	    {from->has_indexdirs, &from->indexdirs, &c->index_dirs},
	};
	enum bk_status status = BK_OK;

	for (size_t i = 0; i < sizeof(fields) / sizeof(*fields); i++)
		if (fields[i].there && status == BK_OK)
			status = copy_text(fields[i].from->data,
			    fields[i].from->len, fields[i].to);
	return (status);
}

static enum bk_status
decode_message(struct bk_bytes text, struct bk_cookie *c)
{
	ProtobufCMessage *message;
	enum bk_status status;

	status = bk_text_decode(text, &bk__cookie_format__descriptor, &message,
	    NULL);
	if (status != BK_OK)
		return (status);
	status = from_message((Bk__CookieFormat *)message, c);
	protobuf_c_message_free_unpacked(message, NULL);
	return (status);
}

enum bk_status
bk_cookie_decode(struct bk_bytes text, struct bk_cookie *c)
{
	struct bk_bytes line = take_line(&text);
	char version[VERSION_SIZE];
	enum bk_status status;
	int64_t number;

	*c = (struct bk_cookie){0};
	if (line.len >= sizeof(version))
		return (BK_EBADMETA);
	if (line.len > 0)
		memcpy(version, line.data, line.len);
	version[line.len] = '\0';
	number = bk_digits_value(version);
	if (number < LAYOUT_LINES)
		return (BK_EBADMETA);
	c->layout_version = (int)number;
	status = number == LAYOUT_LINES ? decode_lines(text, c) :
					  decode_message(text, c);
	if (status != BK_OK)
		bk_cookie_fini(c);
	return (status);
}

static bool
same(const char *a, const char *b)
{
	if (a == NULL || b == NULL)
		return (a == b);
	return (strcmp(a, b) == 0);
}

bool
bk_cookie_same_owner(const struct bk_cookie *a, const struct bk_cookie *b)
{
	return (same(a->instance_id, b->instance_id) &&
	    same(a->bookie_id, b->bookie_id));
}

enum bk_status
bk_cookie_list(const struct bk_tree *tree, struct bk_node *ids)
{
	char path[BK_PATH_MAX + 1];

	bk_tree_path(tree, path, "/cookies");
	return (bk_node_children(tree->meta, path, BK_NO_WATCH, ids));
}

enum bk_status
bk_cookie_read(const struct bk_tree *tree, const char *bookie_id,
    struct bk_node *cookie)
{
	char path[BK_PATH_MAX + 1];

	bk_tree_path(tree, path, "/cookies/%s", bookie_id);
	return (bk_node_get(tree->meta, path, BK_NO_WATCH, cookie));
}

enum bk_status
bk_bookie_has_run(const struct bk_tree *tree, const char *bookie_id)
{
	enum bk_status status = bk_cookie_read(tree, bookie_id, NULL);
	char path[BK_PATH_MAX + 1];

	if (status != BK_ENONODE)
		return (status);
	bk_tree_path(tree, path, BK_GENERATION_PATH, bookie_id);
	return (bk_node_exists(tree->meta, path, BK_NO_WATCH, NULL));
}

enum bk_status
bk_cookie_set(const struct bk_tree *tree, const char *bookie_id,
    struct bk_bytes text)
{
	char path[BK_PATH_MAX + 1];

	bk_tree_path(tree, path, "/cookies/%s", bookie_id);
	return (bk_node_set(tree->meta, path, text, BK_ANY_VERSION, NULL));
}

enum bk_status
bk_cookie_remove(const struct bk_tree *tree, const char *bookie_id)
{
	char path[BK_PATH_MAX + 1];

	bk_tree_path(tree, path, "/cookies/%s", bookie_id);
	return (bk_node_remove(tree->meta, path, BK_ANY_VERSION));
}

enum bk_status
bk_cookie_create(const struct bk_tree *tree, const char *bookie_id,
    struct bk_bytes text)
{
	char path[BK_PATH_MAX + 1];
	struct bk_retry retry = {0};
	struct bk_node found;
	enum bk_status status;
	bool lost = false;

	bk_tree_path(tree, path, "/cookies/%s", bookie_id);
	do {
		status = bk_node_create_path(tree->meta, path, text,
		    BK_NODE_PERSISTENT, NULL);
		lost |= bk_response_lost(status);
	} while (bk_tree_retry(tree, &retry, &status));
	if (status != BK_EEXIST || !lost)
		return (status);
	/* If the cookie holds our text, the request whose response was lost
	 * created it. */
	status = bk_node_get(tree->meta, path, BK_NO_WATCH, &found);
	if (status == BK_OK &&
	    (found.data.len != text.len ||
		memcmp(found.data.data, text.data, text.len) != 0))
		status = BK_EEXIST;
	bk_node_fini(&found);
	return (status);
}
