/* tree.c - helpers for operations on a cluster's metadata tree. */
#include "meta/ledger/tree.h"

#include "base/backoff.h"

#include <assert.h>
#include <stdarg.h>
#include <stdio.h>
#include <string.h>

#define RETRY_TIMEOUT (30 * BK_SECOND)
#define DELAY_FIRST (50 * BK_MS)
#define DELAY_MAX (1600 * BK_MS)

void
bk_tree_path(const struct bk_tree *tree, char path[BK_PATH_MAX + 1],
    const char *fmt, ...)
{
	size_t root = strlen(tree->root);
	va_list ap;
	int n;

	memcpy(path, tree->root, root);
	va_start(ap, fmt);
	n = vsnprintf(path + root, BK_PATH_MAX + 1 - root, fmt, ap);
	va_end(ap);
	if (n < 0 || root + (size_t)n > BK_PATH_MAX)
		path[0] = '\0';
}

int64_t
bk_digits_parse(struct bk_bytes data)
{
	int64_t v = 0;

	for (size_t i = 0; i < data.len; i++) {
		int digit = data.data[i] - '0';

		if (digit < 0 || digit > 9 || v > (INT64_MAX - digit) / 10)
			return (-1);
		v = v * 10 + digit;
	}
	return (data.len > 0 ? v : -1);
}

int64_t
bk_digits_value(const char *text)
{
	return (bk_digits_parse(bk_text_bytes(text)));
}

bool
bk_response_lost(enum bk_status status)
{
	return (status == BK_ESTORE || status == BK_ESESSION);
}

bool
bk_tree_retry(const struct bk_tree *tree, struct bk_retry *r,
    enum bk_status *status)
{
	int64_t now = bk_meta_now(tree->meta);
	enum bk_status paused;

	if (!bk_response_lost(*status))
		return (false);
	if (r->pause == 0)
		r->deadline = now +
		    (tree->retry_timeout > 0 ? tree->retry_timeout :
					       RETRY_TIMEOUT);
	if (now >= r->deadline)
		return (false);
	paused = bk_node_pause(tree->meta,
	    bk_backoff(&r->pause, DELAY_FIRST, DELAY_MAX));
	if (paused != BK_OK)
		*status = paused;
	return (paused == BK_OK);
}

enum bk_status
bk_tree_get(const struct bk_tree *tree, const char *path, struct bk_node *node)
{
	struct bk_retry retry = {0};
	enum bk_status status;

	do
		status = bk_node_get(tree->meta, path, BK_NO_WATCH, node);
	while (bk_tree_retry(tree, &retry, &status));
	return (status);
}

enum bk_status
bk_tree_list(const struct bk_tree *tree, const char *suffix,
    struct bk_node *node)
{
	char path[BK_PATH_MAX + 1];
	struct bk_retry retry = {0};
	enum bk_status status;

	bk_tree_path(tree, path, "%s", suffix);
	do
		status = bk_node_children(tree->meta, path, BK_NO_WATCH, node);
	while (bk_tree_retry(tree, &retry, &status));
	return (status == BK_ENONODE ? BK_OK : status);
}

enum bk_status
bk_tree_write(const struct bk_tree *tree, const struct bk_meta_op *r,
    enum bk_status also_ok)
{
	struct bk_meta *m = tree->meta;
	struct bk_retry retry = {0};
	enum bk_status status;

	assert(r->kind != BK_OP_CHECK);
	do {
		if (r->kind == BK_OP_CREATE)
			status = bk_node_create_path(m, r->path, r->data,
			    r->node, NULL);
		else if (r->kind == BK_OP_SET)
			status =
			    bk_node_set(m, r->path, r->data, r->version, NULL);
		else
			status = bk_node_remove(m, r->path, r->version);
	} while (bk_tree_retry(tree, &retry, &status));
	return (status == also_ok ? BK_OK : status);
}

enum bk_status
bk_tree_ensure(const struct bk_tree *tree, const char *path,
    struct bk_bytes data)
{
	struct bk_meta_op request = {.kind = BK_OP_CREATE,
	    .path = path,
	    .data = data};

	return (bk_tree_write(tree, &request, BK_EEXIST));
}

enum bk_status
bk_tree_delete(const struct bk_tree *tree, const char *path, int32_t version)
{
	struct bk_meta_op request = {.kind = BK_OP_DELETE,
	    .path = path,
	    .version = version};

	return (bk_tree_write(tree, &request, BK_ENONODE));
}
