/*
 * lmdb_tree.c - create, change, delete and list the nodes of the embedded
 * metadata store.
 */
#include "meta/lmdb/lmdb_tree.h"

#include "base/log/log.h"
#include "meta/lmdb/lmdb_record.h"

#include <inttypes.h>
#include <stdio.h>
#include <string.h>

bool
bk_lmdb_parent(const char *path, char parent[BK_PATH_MAX + 1])
{
	size_t len = strlen(path);

	if (len < 2)
		return (false);
	while (path[len] != '/')
		len--;
	if (len == 0)
		len = 1;
	memcpy(parent, path, len);
	parent[len] = '\0';
	return (true);
}

static void
toggle_checksum(struct bk_lmdb_txn *tx, const char *path, int32_t version,
    struct bk_bytes data)
{
	tx->state.checksum ^= bk_lmdb_node_hash(path, version, data);
}

/* Write a parent node after one of its children was created or deleted. */
static enum bk_status
put_parent(struct bk_lmdb_txn *tx, const char *path, struct bk_lmdb_node *node)
{
	enum bk_status status;

	node->children_zxid = tx->zxid;
	status = bk_lmdb_node_put_header(tx, path, node);
	if (status == BK_OK)
		status = bk_lmdb_log_event(tx, path, BK_WATCH_CHILDREN);
	return (status);
}

static enum bk_status
put_new(struct bk_lmdb_txn *tx, const char *path, struct bk_bytes data,
    uint64_t owner)
{
	struct bk_lmdb_node node = {
	    .created_zxid = tx->zxid,
	    .modified_zxid = tx->zxid,
	    .children_zxid = tx->zxid,
	    .created_ms = tx->now_ms,
	    .modified_ms = tx->now_ms,
	    .owner = owner,
	    .data = data,
	};
	struct bk_lmdb_key key;
	enum bk_status status;

	status = bk_lmdb_node_put(tx, path, &node);
	if (status == BK_OK && owner != 0) {
		bk_lmdb_key_id(&key, BK_LMDB_EPHEMERAL, owner, path);
		status = bk_lmdb_put(tx, &key, "", 0);
	}
	if (status == BK_OK)
		status = bk_lmdb_log_event(tx, path, BK_WATCH_CREATED);
	tx->state.nodes++;
	toggle_checksum(tx, path, 0, data);
	return (status);
}

static bool
is_ephemeral(enum bk_node_kind kind)
{
	return (
	    kind == BK_NODE_EPHEMERAL || kind == BK_NODE_EPHEMERAL_SEQUENTIAL);
}

static bool
is_sequential(enum bk_node_kind kind)
{
	return (
	    kind == BK_NODE_SEQUENTIAL || kind == BK_NODE_EPHEMERAL_SEQUENTIAL);
}

enum bk_status
bk_lmdb_create(struct bk_lmdb_txn *tx, const char *path, struct bk_bytes data,
    enum bk_node_kind kind, uint64_t session, char *made)
{
	uint64_t owner = is_ephemeral(kind) ? session : 0;
	struct bk_lmdb_node parent, node;
	char parent_path[BK_PATH_MAX + 1];
	enum bk_status status;

	if (!bk_lmdb_parent(path, parent_path))
		return (BK_EEXIST);
	status = bk_lmdb_node(tx, parent_path, &parent);
	if (status != BK_OK)
		return (status);
	if (parent.owner != 0)
		return (BK_EINVAL); /* an ephemeral node cannot be a parent */
	if (is_sequential(kind))
		(void)snprintf(made, BK_PATH_MAX + 1, "%.*s%010" PRId32,
		    BK_PATH_MAX - 10, path, (int32_t)parent.ncreated);
	else
		(void)snprintf(made, BK_PATH_MAX + 1, "%s", path);
	status = bk_lmdb_node(tx, made, &node);
	if (status != BK_ENONODE)
		return (status == BK_OK ? BK_EEXIST : status);
	parent.ncreated++;
	parent.nchildren++;
	status = put_parent(tx, parent_path, &parent);
	if (status == BK_OK)
		status = put_new(tx, made, data, owner);
	return (status);
}

static bool
version_matches(const struct bk_lmdb_node *node, int32_t version)
{
	return (version == BK_ANY_VERSION || version == node->version);
}

enum bk_status
bk_lmdb_set(struct bk_lmdb_txn *tx, const char *path, struct bk_bytes data,
    int32_t version, struct bk_node_stat *stat)
{
	struct bk_lmdb_node node;
	struct bk_bytes old;
	enum bk_status status;

	status = bk_lmdb_node(tx, path, &node);
	if (status != BK_OK)
		return (status);
	if (!version_matches(&node, version))
		return (BK_EVERSION);
	status = bk_lmdb_node_data(tx, path, &node, &old);
	if (status != BK_OK)
		return (status);
	toggle_checksum(tx, path, node.version, old);
	node.version++;
	node.modified_zxid = tx->zxid;
	node.modified_ms = tx->now_ms;
	node.data = data;
	toggle_checksum(tx, path, node.version, data);
	status = bk_lmdb_node_put(tx, path, &node);
	if (status == BK_OK)
		status = bk_lmdb_log_event(tx, path, BK_WATCH_CHANGED);
	bk_lmdb_node_stat(&node, stat);
	return (status);
}

static enum bk_status
delete_records(struct bk_lmdb_txn *tx, const char *path,
    const struct bk_lmdb_node *node)
{
	struct bk_lmdb_key key;
	enum bk_status status;

	bk_lmdb_key_node(&key, path);
	status = bk_lmdb_del(tx, &key);
	if (status == BK_OK && node->external) {
		bk_lmdb_key_text(&key, BK_LMDB_DATA, path, strlen(path));
		status = bk_lmdb_del(tx, &key);
	}
	if (status == BK_OK && node->owner != 0) {
		bk_lmdb_key_id(&key, BK_LMDB_EPHEMERAL, node->owner, path);
		status = bk_lmdb_del(tx, &key);
	}
	return (status == BK_ENONODE ? BK_OK : status);
}

enum bk_status
bk_lmdb_delete(struct bk_lmdb_txn *tx, const char *path, int32_t version)
{
	char parent_path[BK_PATH_MAX + 1];
	struct bk_lmdb_node node, parent;
	struct bk_bytes data;
	enum bk_status status;

	if (!bk_lmdb_parent(path, parent_path))
		return (BK_EINVAL);
	status = bk_lmdb_node(tx, path, &node);
	if (status != BK_OK)
		return (status);
	if (!version_matches(&node, version))
		return (BK_EVERSION);
	if (node.nchildren > 0)
		return (BK_ENOTEMPTY);
	status = bk_lmdb_node_data(tx, path, &node, &data);
	if (status == BK_OK)
		status = bk_lmdb_node(tx, parent_path, &parent);
	if (status != BK_OK)
		return (status == BK_ENONODE ? BK_EBADMETA : status);
	toggle_checksum(tx, path, node.version, data);
	tx->state.nodes--;
	parent.nchildren--;
	status = put_parent(tx, parent_path, &parent);
	if (status == BK_OK)
		status = delete_records(tx, path, &node);
	if (status == BK_OK)
		status = bk_lmdb_log_event(tx, path, BK_WATCH_DELETED);
	return (status);
}

enum bk_status
bk_lmdb_check(struct bk_lmdb_txn *tx, const char *path, int32_t version)
{
	struct bk_lmdb_node node;
	enum bk_status status;

	status = bk_lmdb_node(tx, path, &node);
	if (status == BK_OK && !version_matches(&node, version))
		status = BK_EVERSION;
	return (status);
}

/* Build the key prefix that all children of path share. */
static void
children_prefix(const char *path, struct bk_lmdb_key *prefix)
{
	bool root = path[1] == '\0';

	bk_lmdb_key_node(prefix, path);
	prefix->bytes[1]++;
	if (!root)
		prefix->bytes[prefix->len++] = '/';
}

/* Return whether the key of a node is evidently damaged. Callers skip names that
 * they do not know, so listing such a name would hide the node. Other damage is
 * reported when the node is read, and leaves its siblings usable. */
static bool
has_damaged_name(const MDB_val *k, const MDB_val *v, size_t prefix_len)
{
	const uint8_t *key = k->mv_data;

	for (size_t i = prefix_len; i < k->mv_size; i++)
		if (key[i] < ' ' || key[i] > '~')
			return (!bk_lmdb_is_intact(k, v));
	return (false);
}

/* Scan the keys of a node's children. A corrupt LMDB page can end the scan
 * early without an error, so the number of children found is checked against
 * the count in the node. */
enum bk_status
bk_lmdb_children(struct bk_lmdb_txn *tx, const char *path,
    const struct bk_lmdb_node *node, struct bk_names *names)
{
	struct bk_lmdb_key prefix;
	enum bk_status status = BK_OK;
	MDB_cursor *cursor;
	MDB_val k, v;
	int rc;

	children_prefix(path, &prefix);
	k = (MDB_val){prefix.len, prefix.bytes};
	rc = mdb_cursor_open(tx->txn, tx->store->dbi, &cursor);
	if (rc != 0)
		return (bk_lmdb_fail(tx, rc));
	rc = mdb_cursor_get(cursor, &k, &v, MDB_SET_RANGE);
	while (rc == 0 && status == BK_OK && k.mv_size > prefix.len &&
	    memcmp(k.mv_data, prefix.bytes, prefix.len) == 0) {
		if (!has_damaged_name(&k, &v, prefix.len) &&
		    bk_names_add(names, (const char *)k.mv_data + prefix.len,
			k.mv_size - prefix.len) != 0)
			status = BK_ENOMEM;
		rc = mdb_cursor_get(cursor, &k, &v, MDB_NEXT);
	}
	mdb_cursor_close(cursor);
	if (rc != 0 && rc != MDB_NOTFOUND)
		return (bk_lmdb_fail(tx, rc));
	if (status == BK_OK && names->n != node->nchildren) {
		bk_log(BK_LOG_ERROR,
		    "metadata store %s: node %s: corrupt: found %zu "
		    "children, expected %u",
		    tx->store->dir, path, names->n, (unsigned)node->nchildren);
		status = BK_EBADMETA;
	}
	return (status);
}

/* Check a node that a scan has found. Look it up by its path, as readers do,
 * because a corrupt branch page can hide it from them but not from a scan. */
static enum bk_status
verify_node(struct bk_lmdb_txn *tx, const MDB_val *k,
    struct bk_lmdb_state *found)
{
	char path[BK_PATH_MAX + 1];
	struct bk_lmdb_node node;
	enum bk_status status;
	struct bk_bytes data;

	if (k->mv_size < 3 || k->mv_size > 2 + BK_PATH_MAX)
		return (bk_lmdb_fail(tx, MDB_CORRUPTED));
	memcpy(path, (const char *)k->mv_data + 2, k->mv_size - 2);
	path[k->mv_size - 2] = '\0';
	status = bk_lmdb_node(tx, path, &node);
	if (status == BK_OK)
		status = bk_lmdb_node_data(tx, path, &node, &data);
	if (status == BK_ENONODE)
		return (bk_lmdb_fail(tx, MDB_CORRUPTED));
	if (status != BK_OK)
		return (status);
	found->nodes++;
	found->checksum ^= bk_lmdb_node_hash(path, node.version, data);
	return (BK_OK);
}

enum bk_status
bk_lmdb_verify(struct bk_lmdb_txn *tx)
{
	struct bk_lmdb_state found = {.nodes = 0, .checksum = 0};
	enum bk_status status = BK_OK;
	MDB_cursor *cursor;
	size_t records = 0;
	MDB_stat stat;
	MDB_val k;
	int rc;

	rc = mdb_stat(tx->txn, tx->store->dbi, &stat);
	if (rc == 0)
		rc = mdb_cursor_open(tx->txn, tx->store->dbi, &cursor);
	if (rc != 0)
		return (bk_lmdb_fail(tx, rc));
	while (status == BK_OK && records <= stat.ms_entries &&
	    (rc = mdb_cursor_get(cursor, &k, NULL, MDB_NEXT)) == 0) {
		records++;
		if (*(const uint8_t *)k.mv_data == BK_LMDB_NODE)
			status = verify_node(tx, &k, &found);
	}
	mdb_cursor_close(cursor);
	if (rc != 0 && rc != MDB_NOTFOUND)
		return (bk_lmdb_fail(tx, rc));
	/* After a lost write, the pages can hold an older tree that is
	 * consistent in itself. Only LMDB's own count reveals that. */
	if (status == BK_OK && records != stat.ms_entries)
		return (bk_lmdb_fail(tx, MDB_CORRUPTED));
	if (status == BK_OK &&
	    (found.nodes != tx->state.nodes ||
		found.checksum != tx->state.checksum)) {
		bk_log(BK_LOG_ERROR,
		    "metadata store %s: corrupt: node count or checksum "
		    "mismatch (found %" PRIu64 " nodes, expected %" PRIu64 ")",
		    tx->store->dir, found.nodes, tx->state.nodes);
		status = BK_EBADMETA;
	}
	return (status);
}
