/*
 * underrep_mark.c - create, read and list the metadata nodes, called
 * marks, that record which ledgers are under-replicated.
 */
#include "base/array.h"
#include "meta/codec/textproto.h"
#include "meta/ledger.pb-c.h"
#include "meta/underrep/underrep_impl.h"

#include <assert.h>
#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

/* Encode an under-replication mark as protobuf text: the bookies that lack
 * replicas, and a timestamp. */
static int
encode(const char *const *missing, size_t n, int64_t ctime_ms,
    struct bk_buf *out)
{
	Bk__UnderreplicatedLedgerFormat m;
	ProtobufCBinaryData *replicas = calloc(n + 1, sizeof(*replicas));
	size_t i;
	int rc;

	if (replicas == NULL)
		return (-1);
	bk__underreplicated_ledger_format__init(&m);
	for (i = 0; i < n; i++) {
		replicas[i].len = strlen(missing[i]);
		replicas[i].data = (uint8_t *)(uintptr_t)missing[i];
	}
	m.n_replica = n;
	m.replica = replicas;
	m.has_ctime = true;
	m.ctime = ctime_ms;
	rc = bk_text_encode(&m.base, out);
	free(replicas);
	return (rc);
}

void
bk_mark_fini(struct bk_mark *mark)
{
	while (mark->nmissing > 0)
		free(mark->missing[--mark->nmissing]);
	free(mark->missing);
	mark->missing = NULL;
}

static enum bk_status
add_bookie(struct bk_mark *mark, const char *id, size_t len)
{
	if (BK_ARRAY_GROW(mark->missing, mark->nmissing) != 0 ||
	    (mark->missing[mark->nmissing] = strndup(len > 0 ? id : "", len)) ==
		NULL)
		return (BK_ENOMEM);
	mark->nmissing++;
	return (BK_OK);
}

static enum bk_status
decode(struct bk_bytes data, struct bk_mark *mark)
{
	const Bk__UnderreplicatedLedgerFormat *m;
	ProtobufCMessage *message;
	enum bk_status status = bk_text_decode(data,
	    &bk__underreplicated_ledger_format__descriptor, &message, NULL);

	if (status != BK_OK)
		return (status);
	m = (const Bk__UnderreplicatedLedgerFormat *)message;
	mark->ctime_ms = m->has_ctime ? m->ctime : 0;
	for (size_t i = 0; status == BK_OK && i < m->n_replica; i++)
		status = add_bookie(mark, (const char *)m->replica[i].data,
		    m->replica[i].len);
	protobuf_c_message_free_unpacked(message, NULL);
	if (status != BK_OK)
		bk_mark_fini(mark);
	return (status);
}

static enum bk_status
read_mark(const struct bk_tree *tree, int64_t ledger_id, struct bk_mark *mark)
{
	char path[BK_PATH_MAX + 1];
	struct bk_node node;
	enum bk_status status;

	*mark = (struct bk_mark){.ledger_id = ledger_id};
	bk_mark_path(tree, ledger_id, BK_MARK_LEVELS + 1, path);
	status = bk_node_get(tree->meta, path, BK_NO_WATCH, &node);
	if (status == BK_OK) {
		mark->version = node.stat.version;
		mark->created_ms = node.stat.created_ms;
		status = decode(node.data, mark);
	}
	bk_node_fini(&node);
	return (status);
}

/* A corrupt mark counts as valid with an empty list of bookies, so that the
 * ledger is still repaired. */
enum bk_status
bk_underrep_read(const struct bk_tree *tree, int64_t ledger_id,
    struct bk_mark *mark)
{
	enum bk_status status = read_mark(tree, ledger_id, mark);

	return (status == BK_EBADMETA ? BK_OK : status);
}

/* Create a mark, or overwrite `old` unless that is NULL. */
static enum bk_status
write_mark(const struct bk_tree *tree, int64_t ledger_id,
    const char *const *missing, size_t n, int64_t now_ms,
    const struct bk_mark *old)
{
	char path[BK_PATH_MAX + 1];
	enum bk_status status;
	struct bk_buf text;

	bk_mark_path(tree, ledger_id, BK_MARK_LEVELS + 1, path);
	bk_buf_init(&text);
	if (encode(missing, n, now_ms, &text) != 0)
		status = BK_ENOMEM;
	else if (old != NULL)
		status = bk_node_set(tree->meta, path, bk_buf_content(&text),
		    old->version, NULL);
	else
		status = bk_node_create_path(tree->meta, path,
		    bk_buf_content(&text), BK_NODE_PERSISTENT, NULL);
	bk_buf_fini(&text);
	return (status);
}

/* Add the bookies that the stored mark does not list yet. */
static enum bk_status
extend_mark(const struct bk_tree *tree, int64_t ledger_id,
    const char *const *missing, size_t n, int64_t now_ms)
{
	struct bk_mark mark;
	enum bk_status status = read_mark(tree, ledger_id, &mark);
	size_t before = mark.nmissing;

	for (size_t i = 0; status == BK_OK && i < n; i++)
		if (!bk_is_among(missing[i], (const char *const *)mark.missing,
			mark.nmissing))
			status =
			    add_bookie(&mark, missing[i], strlen(missing[i]));
	if (status == BK_OK && mark.nmissing > before)
		status = write_mark(tree, ledger_id,
		    (const char *const *)mark.missing, mark.nmissing, now_ms,
		    &mark);
	bk_mark_fini(&mark);
	return (status);
}

enum bk_status
bk_underrep_mark(const struct bk_tree *tree, int64_t ledger_id,
    const char *const *missing, size_t nmissing, int64_t now_ms)
{
	struct bk_retry retry = {0};
	enum bk_status status;

	do {
		status = write_mark(tree, ledger_id, missing, nmissing, now_ms,
		    NULL);
		if (status == BK_EEXIST)
			status = extend_mark(tree, ledger_id, missing, nmissing,
			    now_ms);
	} while (status == BK_EVERSION || status == BK_ENONODE ||
	    bk_tree_retry(tree, &retry, &status));
	return (status);
}

/* Append the ledger ids of the marks below the directory node `path`, which is
 * `level` levels deep. Ignore children whose names are not those of marks. */
static enum bk_status
list_directory(const struct bk_tree *tree, const char *path, int level,
    int64_t **ids, size_t *n)
{
	char below[BK_PATH_MAX + 1];
	struct bk_node dir;
	enum bk_status status;
	int64_t id;

	assert(level <= BK_MARK_LEVELS);
	status = bk_node_children(tree->meta, path, BK_NO_WATCH, &dir);
	for (size_t i = 0; status == BK_OK && i < dir.nchildren; i++) {
		const char *name = dir.children[i];

		if (level < BK_MARK_LEVELS) {
			bk_tree_path(tree, below, "%s/%s",
			    path + strlen(tree->root), name);
			status = list_directory(tree, below, level + 1, ids, n);
		} else if (strncmp(name, "urL", 3) == 0 &&
		    (id = bk_digits_value(name + 3)) >= 0) {
			if (BK_ARRAY_GROW(*ids, *n) == 0)
				(*ids)[(*n)++] = id;
			else
				status = BK_ENOMEM;
		}
	}
	bk_node_fini(&dir);
	return (status == BK_ENONODE ? BK_OK : status);
}

enum bk_status
bk_underrep_list(const struct bk_tree *tree, int64_t **ids, size_t *n)
{
	char path[BK_PATH_MAX + 1];
	enum bk_status status;

	*ids = NULL;
	*n = 0;
	bk_tree_path(tree, path, "/underreplication/ledgers");
	if ((status = list_directory(tree, path, 0, ids, n)) != BK_OK) {
		free(*ids);
		*ids = NULL;
		*n = 0;
	}
	return (status);
}
