/* default_retention.c - encodes and reads the node with a server's default retention. */
#include "meta/ledger/default_retention.h"

#include "base/log/log.h"
#include "meta/ledger/tree.h"

#include <stdio.h>
#include <string.h>

#define TIME_PREFIX "keep-time "
#define SIZE_PREFIX "keep-size "

struct bk_bytes
bk_default_retention_encode(const struct bk_default_retention *d,
    char text[BK_DEFAULT_RETENTION_TEXT])
{
	size_t len = 0;

	*text = '\0';
	if (*d->keep_time != '\0')
		len = (size_t)snprintf(text, BK_DEFAULT_RETENTION_TEXT,
		    TIME_PREFIX "%s\n", d->keep_time);
	if (*d->keep_size != '\0')
		(void)snprintf(text + len, BK_DEFAULT_RETENTION_TEXT - len,
		    SIZE_PREFIX "%s\n", d->keep_size);
	return (bk_text_bytes(text));
}

/* A value is never truncated, because that could lower the limit. */
static void
fill_value(char *value, size_t size, const char *prefix, struct bk_bytes line)
{
	size_t skip = strlen(prefix);

	if (*value == '\0' && line.len > skip && line.len - skip < size &&
	    memcmp(line.data, prefix, skip) == 0 &&
	    memchr(line.data, '\0', line.len) == NULL)
		(void)snprintf(value, size, "%.*s", (int)(line.len - skip),
		    (const char *)line.data + skip);
}

void
bk_default_retention_fill(struct bk_default_retention *d, struct bk_bytes data)
{
	const uint8_t *end;

	while (
	    data.len > 0 && (end = memchr(data.data, '\n', data.len)) != NULL) {
		struct bk_bytes line = {data.data, (size_t)(end - data.data)};

		fill_value(d->keep_time, sizeof(d->keep_time), TIME_PREFIX,
		    line);
		fill_value(d->keep_size, sizeof(d->keep_size), SIZE_PREFIX,
		    line);
		data = (struct bk_bytes){end + 1, data.len - line.len - 1};
	}
}

enum bk_status
bk_default_retention_read(const struct bk_tree *tree,
    struct bk_default_retention *d)
{
	char path[BK_PATH_MAX + 1];
	enum bk_status status;
	struct bk_node node;

	bk_tree_path(tree, path, BK_DEFAULT_RETENTION_PATH);
	if ((status = bk_tree_get(tree, path, &node)) == BK_OK)
		bk_default_retention_fill(d, node.data);
	else if (status == BK_EBADMETA)
		bk_log(BK_LOG_WARNING,
		    "ignoring the restored default retention, whose node is corrupt; set keep-time and keep-size in /etc/bk/config");
	bk_node_fini(&node);
	return (status == BK_ENONODE || status == BK_EBADMETA ? BK_OK : status);
}
