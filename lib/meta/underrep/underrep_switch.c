/*
 * underrep_switch.c - cluster-wide repair state. This covers the base nodes of
 * the under-replication tree, whether repair is disabled, the delay before
 * repairing a lost bookie, and when all ledgers were last checked.
 */
#include "meta/ledger.pb-c.h"
#include "meta/underrep/underrep_impl.h"

#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#define LAYOUT "type: \"BASIC\"\nversion: 1\n"
#define LAYOUT_NODE "/underreplication/LAYOUT"
#define LAST_CHECK "/underreplication/checkallledgersctime"
#define NUMBER_MAX 32 /* buffer size for an encoded number */

static enum bk_status
ensure_node(const struct bk_tree *tree, const char *suffix, const char *text)
{
	char path[BK_PATH_MAX + 1];

	bk_tree_path(tree, path, "%s", suffix);
	return (bk_tree_ensure(tree, path,
	    (struct bk_bytes){(const uint8_t *)text,
		text != NULL ? strlen(text) : 0}));
}

static enum bk_status
delete_node(const struct bk_tree *tree, const char *suffix)
{
	char path[BK_PATH_MAX + 1];

	bk_tree_path(tree, path, "%s", suffix);
	return (bk_tree_delete(tree, path, BK_ANY_VERSION));
}

static enum bk_status
read_node(const struct bk_tree *tree, const char *suffix, struct bk_watch w,
    struct bk_node *node)
{
	char path[BK_PATH_MAX + 1];

	bk_tree_path(tree, path, "%s", suffix);
	return (bk_node_get(tree->meta, path, w, node));
}

/* Store data in a node, and create the node if it is missing. */
static enum bk_status
write_node(const struct bk_tree *tree, const char *suffix, struct bk_bytes data)
{
	char path[BK_PATH_MAX + 1];
	struct bk_meta_op request = {.kind = BK_OP_SET,
	    .path = path,
	    .data = data,
	    .version = BK_ANY_VERSION};
	enum bk_status status;

	bk_tree_path(tree, path, "%s", suffix);
	if ((status = bk_tree_write(tree, &request, BK_OK)) != BK_ENONODE)
		return (status);
	request.kind = BK_OP_CREATE;
	return (bk_tree_write(tree, &request, BK_OK));
}

enum bk_status
bk_underrep_open(const struct bk_tree *tree)
{
	static const char *const directories[] = {"/underreplication",
	    "/underreplication/ledgers", "/underreplication/locks", NULL};
	struct bk_node node;
	enum bk_status status;

	for (const char *const *d = directories; *d != NULL; d++)
		if ((status = ensure_node(tree, *d, NULL)) != BK_OK)
			return (status);
	if ((status = ensure_node(tree, LAYOUT_NODE, LAYOUT)) != BK_OK)
		return (status);
	status = read_node(tree, LAYOUT_NODE, BK_NO_WATCH, &node);
	if (status == BK_OK &&
	    (node.data.len != strlen(LAYOUT) ||
		memcmp(node.data.data, LAYOUT, node.data.len) != 0))
		status = BK_ECONFIG;
	bk_node_fini(&node);
	return (status);
}

enum bk_status
bk_underrep_switch(const struct bk_tree *tree, int64_t now_ms,
    struct bk_underrep_switch *s)
{
	char path[BK_PATH_MAX + 1];
	struct bk_node until;
	enum bk_status status;

	*s = (struct bk_underrep_switch){false, 0};
	bk_tree_path(tree, path, BK_UNDERREP_DISABLE);
	status = bk_node_exists(tree->meta, path, BK_NO_WATCH, NULL);
	s->off = status == BK_OK;
	if (s->off &&
	    (status = read_node(tree, BK_UNDERREP_UNTIL, BK_NO_WATCH,
		 &until)) == BK_OK) {
		s->until_ms = bk_digits_parse(until.data);
		bk_node_fini(&until);
	}
	if (s->until_ms <= 0 || s->until_ms > now_ms)
		return (status == BK_ENONODE ? BK_OK : status);
	*s = (struct bk_underrep_switch){false, 0};
	return (bk_underrep_set_switch(tree, 0));
}

/* The node with the end of the suspension is created first and deleted last. With the
 * opposite order, a crash could disable repair forever. */
enum bk_status
bk_underrep_set_switch(const struct bk_tree *tree, int64_t until_ms)
{
	char text[NUMBER_MAX];
	enum bk_status status;

	if (until_ms <= 0 &&
	    (status = delete_node(tree, BK_UNDERREP_DISABLE)) != BK_OK)
		return (status);
	if ((status = delete_node(tree, BK_UNDERREP_UNTIL)) != BK_OK ||
	    until_ms <= 0)
		return (status);
	(void)snprintf(text, sizeof(text), "%" PRId64, until_ms);
	if ((status = ensure_node(tree, BK_UNDERREP_UNTIL, text)) != BK_OK)
		return (status);
	return (ensure_node(tree, BK_UNDERREP_DISABLE, NULL));
}

enum bk_status
bk_underrep_delay(const struct bk_tree *tree, struct bk_watch w,
    int64_t *seconds)
{
	struct bk_node node;
	enum bk_status status = read_node(tree, BK_UNDERREP_DELAY, w, &node);

	*seconds = -1;
	if (status == BK_OK && (*seconds = bk_digits_parse(node.data)) < 0)
		status = BK_EBADMETA;
	bk_node_fini(&node);
	return (status);
}

enum bk_status
bk_underrep_set_delay(const struct bk_tree *tree, int64_t seconds)
{
	char text[NUMBER_MAX];
	int len = snprintf(text, sizeof(text), "%" PRId64, seconds);

	return (write_node(tree, BK_UNDERREP_DELAY,
	    (struct bk_bytes){(const uint8_t *)text, (size_t)len}));
}

enum bk_status
bk_underrep_last_check(const struct bk_tree *tree, int64_t *then_ms)
{
	Bk__CheckAllLedgersFormat *m = NULL;
	struct bk_node node;
	enum bk_status status = read_node(tree, LAST_CHECK, BK_NO_WATCH, &node);

	*then_ms = -1;
	if (status == BK_OK)
		m = bk__check_all_ledgers_format__unpack(NULL, node.data.len,
		    node.data.data);
	if (m != NULL && m->has_checkallledgersctime)
		*then_ms = m->checkallledgersctime;
	else if (status == BK_OK)
		status = BK_EBADMETA;
	if (m != NULL)
		bk__check_all_ledgers_format__free_unpacked(m, NULL);
	bk_node_fini(&node);
	return (status);
}

enum bk_status
bk_underrep_set_last_check(const struct bk_tree *tree, int64_t now_ms)
{
	Bk__CheckAllLedgersFormat m;
	uint8_t data[NUMBER_MAX];
	size_t len;

	bk__check_all_ledgers_format__init(&m);
	m.has_checkallledgersctime = true;
	m.checkallledgersctime = now_ms;
	len = bk__check_all_ledgers_format__pack(&m, data);
	return (write_node(tree, LAST_CHECK, (struct bk_bytes){data, len}));
}
