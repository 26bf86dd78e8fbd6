/* staging.c - publishes or discards the named log that an import builds. */
#include "bk-ledger/transfer/staging.h"

#include "base/xalloc.h"
#include "meta/ledger/all_ledgers.h"
#include "meta/ledger/tree.h"

#include <assert.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/param.h>

#define ID_SIZE 24

static void
marker_path(const struct staging *st, char path[BK_PATH_MAX + 1])
{
	bk_tree_path(st->tree, path, "-bk/importing/%s", st->name);
}

static struct bk_bytes
id_text(const struct staging *st, char text[ID_SIZE])
{
	(void)snprintf(text, ID_SIZE, "%" PRId64, st->chain_id);
	return (bk_text_bytes(text));
}

/* Write st->chain_id to the marker, if that is still at st->version. */
static enum bk_status
write_marker(struct staging *st)
{
	char path[BK_PATH_MAX + 1], text[ID_SIZE];
	enum bk_status status;

	marker_path(st, path);
	status = bk_node_set(st->tree->meta, path, id_text(st, text),
	    st->version, NULL);
	st->version += status == BK_OK;
	return (status == BK_ENONODE ? BK_EVERSION : status);
}

static enum bk_status
remove_chain(const struct staging *st)
{
	char path[BK_PATH_MAX + 1], page[2 * BK_PATH_MAX];
	enum bk_status status;
	struct bk_node node;

	(void)bk_chain_path(st->tree, st->chain_id, path);
	status = bk_node_children(st->tree->meta, path, BK_NO_WATCH, &node);
	for (size_t i = 0; status == BK_OK && i < node.nchildren; i++) {
		(void)snprintf(page, sizeof(page), "%s/%s", path,
		    node.children[i]);
		status = bk_tree_delete(st->tree, page, BK_ANY_VERSION);
	}
	bk_node_fini(&node);
	if (status == BK_OK)
		status = bk_tree_delete(st->tree, path, BK_ANY_VERSION);
	return (status == BK_ENONODE ? BK_OK : status);
}

static enum bk_status
remove_if_staged(void *arg, struct bk_visit *v)
{
	const struct staging *st = arg;

	if (v->status != BK_OK ||
	    bk_ledger_chain_id(&v->meta) != st->chain_id ||
	    bk_ledger_meta_custom(&v->meta, IMPORT_KEY) == NULL)
		return (BK_OK);
	return (bk_ledger_remove(st->tree, v->id));
}

/* Delete the chain st->chain_id, which can no longer be published. Its ledgers
 * are found by their metadata, because a crash leaves no list of them. */
static enum bk_status
remove_staged(struct staging *st)
{
	enum bk_status status = remove_chain(st);

	if (status == BK_OK)
		status = bk_all_ledgers_visit(st->tree, remove_if_staged, st);
	return (status);
}

/* Generate a chain id. After a restore from a backup, an id can be in use. */
static enum bk_status
choose_id(struct staging *st)
{
	char path[BK_PATH_MAX + 1];
	enum bk_status status;

	do {
		if ((status = bk_ledger_new_id(st->tree, &st->chain_id)) !=
		    BK_OK)
			return (status);
		(void)bk_chain_path(st->tree, st->chain_id, path);
		status =
		    bk_node_exists(st->tree->meta, path, BK_NO_WATCH, NULL);
	} while (status == BK_OK);
	return (status == BK_ENONODE ? BK_OK : status);
}

/* Set st->version and st->chain_id from the marker. The id is -1 if no import
 * has chosen one. */
static enum bk_status
read_marker(struct staging *st)
{
	char path[BK_PATH_MAX + 1], text[ID_SIZE];
	struct bk_node node = {0};
	enum bk_status status;

	marker_path(st, path);
	status = bk_node_get(st->tree->meta, path, BK_NO_WATCH, &node);
	if (status != BK_OK)
		return (status);
	(void)snprintf(text, sizeof(text), "%.*s", (int)node.data.len,
	    (const char *)node.data.data);
	st->version = node.stat.version;
	st->chain_id = bk_digits_value(text);
	bk_node_fini(&node);
	return (BK_OK);
}

enum bk_status
staging_begin(struct staging *st)
{
	char path[BK_PATH_MAX + 1];
	enum bk_status status;

	marker_path(st, path);
	if ((status = bk_tree_ensure(st->tree, path, bk_text_bytes(""))) ==
	    BK_OK)
		status = read_marker(st);
	if (status != BK_OK)
		return (status == BK_ENONODE ? BK_EVERSION : status);
	if (st->chain_id >= 0 && (status = write_marker(st)) == BK_OK)
		status = remove_staged(st);
	if (status == BK_OK)
		status = choose_id(st);
	return (status == BK_OK ? write_marker(st) : status);
}

void
staging_append(struct staging *st, int64_t ledger_id)
{
	XARRAY_GROW(st->ledgers, st->n);
	st->ledgers[st->n++] = ledger_id;
}

static enum bk_status
require_ledger(void *arg, struct bk_visit *v)
{
	(void)arg;
	return (v->status);
}

static enum bk_status
write_page(const struct staging *st, size_t first)
{
	struct bk_chain_page page = {.n = MIN(st->n - first, BK_CHAIN_PAGE)};
	enum bk_status status = BK_ENOMEM;
	char path[BK_PATH_MAX + 1];
	struct bk_buf text = {0};

	assert(first % BK_CHAIN_PAGE == 0 && first < st->n);
	memcpy(page.ledgers, st->ledgers + first, page.n * sizeof(int64_t));
	(void)bk_chain_page_path(st->tree, st->chain_id, first / BK_CHAIN_PAGE,
	    path);
	if (bk_chain_page_encode(&page, &text) == 0)
		status = bk_tree_ensure(st->tree, path, bk_buf_content(&text));
	bk_buf_fini(&text);
	return (status);
}

static enum bk_status
write_chain(const struct staging *st, struct bk_chain chain)
{
	enum bk_status status = BK_ENOMEM;
	char path[BK_PATH_MAX + 1];
	struct bk_buf text = {0};

	chain.id = st->chain_id;
	chain.state = BK_CHAIN_ENDED;
	chain.count = st->n;
	(void)bk_chain_path(st->tree, st->chain_id, path);
	if (bk_chain_encode(&chain, &text) == 0)
		status = bk_tree_ensure(st->tree, path, bk_buf_content(&text));
	bk_buf_fini(&text);
	for (size_t i = 0; status == BK_OK && i < st->n; i += BK_CHAIN_PAGE)
		status = write_page(st, i);
	return (status);
}

static enum bk_status
write_name(const struct staging *st)
{
	char marker[BK_PATH_MAX + 1], name[BK_PATH_MAX + 1], text[ID_SIZE];
	const struct bk_meta_op ops[] = {
	    {.kind = BK_OP_DELETE, .path = marker, .version = st->version},
	    {.kind = BK_OP_CREATE, .path = name, .data = id_text(st, text)},
	};
	struct bk_retry retry = {0};
	enum bk_status status;
	int64_t found;

	marker_path(st, marker);
	bk_tree_path(st->tree, name, "-bk/names");
	if ((status = bk_tree_ensure(st->tree, name, bk_text_bytes(""))) !=
	    BK_OK)
		return (status);
	(void)bk_named_log_path(st->tree, st->name, name);
	do
		status = bk_node_multi(st->tree->meta, ops, 2, NULL);
	while (bk_tree_retry(st->tree, &retry, &status));
	if (status != BK_ENONODE)
		return (status);
	/* An attempt whose response was lost may have deleted the marker. */
	status = bk_named_log_lookup(st->tree, st->name, &found);
	if (status == BK_ENONODE || (status == BK_OK && found != st->chain_id))
		return (BK_EVERSION);
	return (status);
}

enum bk_status
staging_publish(struct staging *st, const struct bk_chain *settings)
{
	/* The ledgers count as orphans so far, and a user may delete those. */
	enum bk_status status = bk_ledgers_visit(st->tree, st->ledgers, st->n,
	    require_ledger, NULL);

	if (status == BK_OK)
		status = write_chain(st, *settings);
	return (status == BK_OK ? write_name(st) : status);
}

enum bk_status
staging_discard(struct staging *st)
{
	enum bk_status marked = write_marker(st), status;
	char path[BK_PATH_MAX + 1];
	int64_t found;

	if (marked != BK_OK && marked != BK_EVERSION)
		return (marked);
	status = bk_named_log_lookup(st->tree, st->name, &found);
	if (status == BK_ENONODE || (status == BK_OK && found != st->chain_id))
		status = remove_staged(st);
	marker_path(st, path);
	if (status == BK_OK && marked == BK_OK)
		status = bk_tree_delete(st->tree, path, st->version);
	return (status == BK_EVERSION ? BK_OK : status);
}

enum bk_status
staging_abandon(struct staging *st)
{
	enum bk_status status = read_marker(st);

	if (status == BK_OK && st->chain_id >= 0)
		return (staging_discard(st));
	return (status == BK_ENONODE ? BK_OK : status);
}

void
staging_fini(struct staging *st)
{
	free(st->ledgers);
}
