/*
 * lmdb_node.c - the record of one node: an 80-byte header, then the node's data
 * if that is small. A zxid is the sequence number of a change. The header has
 * these fields, by byte offset:
 *	 0 u32 checksum of the key and the rest of the record
 *	 4 u8  record version (1)
 *	 5 u8  flags: 1 if the data is in a separate record
 *	 6 u16 zero
 *	 8 u64 zxid of the creation
 *	16 u64 zxid of the last data change
 *	24 u64 zxid of the last creation or deletion of a child
 *	32 i64 creation time (wall clock, ms)
 *	40 i64 modification time (wall clock, ms)
 *	48 i32 data version
 *	52 u32 children ever created
 *	56 u32 current children
 *	60 u32 length of the separate data
 *	64 u64 owning session, or 0
 *	72 u32 checksum of the separate data
 *	76 u32 zero
 */
#include "meta/lmdb/lmdb_record.h"

#include "base/log/log.h"

#include <sodium.h>
#include <string.h>

#define LAYOUT 1
#define FLAG_EXTERNAL 1
#define HEADER 80
/* The maximum size of data that is kept in a node's own record. Larger data is
 * stored in a separate record, so that it is not rewritten each time a child of
 * the node is created or deleted. */
#define INLINE_MAX 1024

static void
encode_header(const struct bk_lmdb_node *node, uint8_t *p)
{
	memset(p, 0, HEADER);
	p[4] = LAYOUT;
	p[5] = node->external ? FLAG_EXTERNAL : 0;
	bk_be64_put(p + 8, node->created_zxid);
	bk_be64_put(p + 16, node->modified_zxid);
	bk_be64_put(p + 24, node->children_zxid);
	bk_be64_put(p + 32, (uint64_t)node->created_ms);
	bk_be64_put(p + 40, (uint64_t)node->modified_ms);
	bk_be32_put(p + 48, (uint32_t)node->version);
	bk_be32_put(p + 52, node->ncreated);
	bk_be32_put(p + 56, node->nchildren);
	bk_be32_put(p + 60, node->external_len);
	bk_be64_put(p + 64, node->owner);
	bk_be32_put(p + 72, node->external_checksum);
}

/* Decode a node record and verify its checksum. */
static enum bk_status
decode(const struct bk_lmdb_key *key, struct bk_bytes value,
    struct bk_lmdb_node *node)
{
	const uint8_t *p = value.data;

	if (value.len < HEADER || p[4] != LAYOUT ||
	    bk_be32_get(p) != bk_lmdb_checksum(key, p + 4, value.len - 4))
		return (BK_EBADMETA);
	node->external = (p[5] & FLAG_EXTERNAL) != 0;
	node->created_zxid = bk_be64_get(p + 8);
	node->modified_zxid = bk_be64_get(p + 16);
	node->children_zxid = bk_be64_get(p + 24);
	node->created_ms = (int64_t)bk_be64_get(p + 32);
	node->modified_ms = (int64_t)bk_be64_get(p + 40);
	node->version = (int32_t)bk_be32_get(p + 48);
	node->ncreated = bk_be32_get(p + 52);
	node->nchildren = bk_be32_get(p + 56);
	node->external_len = bk_be32_get(p + 60);
	node->owner = bk_be64_get(p + 64);
	node->external_checksum = bk_be32_get(p + 72);
	node->data = (struct bk_bytes){p + HEADER, value.len - HEADER};
	return (BK_OK);
}

static enum bk_status
report_corrupt(struct bk_lmdb_txn *tx, const char *path)
{
	bk_log(BK_LOG_ERROR,
	    "metadata store %s: node %s: corrupt: invalid record or "
	    "checksum mismatch",
	    tx->store->dir, path);
	return (BK_EBADMETA);
}

/*
 * Return BK_ENONODE if a node that LMDB did not find is really absent, and not
 * hidden by corruption. The records around its key normally prove that. If they
 * do not, all children of its parent must be accounted for.
 */
static enum bk_status
confirm_absence(struct bk_lmdb_txn *tx, const char *path,
    const struct bk_lmdb_key *key)
{
	char parent_path[BK_PATH_MAX + 1];
	struct bk_lmdb_node parent;
	enum bk_status status;

	if (bk_lmdb_is_gap(tx, key))
		return (BK_ENONODE);
	if (!bk_lmdb_parent(path, parent_path))
		return (report_corrupt(tx, path));
	status = bk_lmdb_node(tx, parent_path, &parent);
	if (status != BK_OK)
		return (status);
	if (bk_lmdb_count_siblings(tx, key) == parent.nchildren)
		return (BK_ENONODE);
	bk_log(BK_LOG_ERROR,
	    "metadata store %s: node %s: corrupt: some of its children are "
	    "unreadable, and %s may be one of them",
	    tx->store->dir, parent_path, path);
	return (BK_EBADMETA);
}

enum bk_status
bk_lmdb_node(struct bk_lmdb_txn *tx, const char *path,
    struct bk_lmdb_node *node)
{
	struct bk_lmdb_key key;
	struct bk_bytes value;
	enum bk_status status;

	bk_lmdb_key_node(&key, path);
	status = bk_lmdb_get(tx, &key, &value);
	if (status == BK_ENONODE)
		return (confirm_absence(tx, path, &key));
	if (status != BK_OK)
		return (status);
	status = decode(&key, value, node);
	return (status == BK_OK ? BK_OK : report_corrupt(tx, path));
}

enum bk_status
bk_lmdb_node_data(struct bk_lmdb_txn *tx, const char *path,
    const struct bk_lmdb_node *node, struct bk_bytes *data)
{
	struct bk_lmdb_key key;
	enum bk_status status;

	*data = node->data;
	if (!node->external)
		return (BK_OK);
	bk_lmdb_key_text(&key, BK_LMDB_DATA, path, strlen(path));
	status = bk_lmdb_get(tx, &key, data);
	if (tx->error != 0)
		return (status);
	if (status != BK_OK || data->len != node->external_len ||
	    bk_lmdb_checksum(&key, data->data, data->len) !=
		node->external_checksum)
		return (report_corrupt(tx, path));
	return (BK_OK);
}

/* Store a node's data in a separate record if it exceeds INLINE_MAX bytes. If
 * the data now fits into the node's own record, delete the separate record. */
static enum bk_status
place_data(struct bk_lmdb_txn *tx, const char *path, struct bk_lmdb_node *node)
{
	struct bk_lmdb_key key;
	enum bk_status status;
	bool was_external = node->external;

	node->external = node->data.len > INLINE_MAX;
	if (!was_external && !node->external)
		return (BK_OK);
	bk_lmdb_key_text(&key, BK_LMDB_DATA, path, strlen(path));
	if (!node->external) {
		node->external_len = node->external_checksum = 0;
		status = bk_lmdb_del(tx, &key);
		return (status == BK_ENONODE ? BK_OK : status);
	}
	node->external_len = (uint32_t)node->data.len;
	node->external_checksum =
	    bk_lmdb_checksum(&key, node->data.data, node->data.len);
	status = bk_lmdb_put(tx, &key, node->data.data, node->data.len);
	node->data = (struct bk_bytes){NULL, 0};
	return (status);
}

static enum bk_status
put_record(struct bk_lmdb_txn *tx, const char *path,
    const struct bk_lmdb_node *node)
{
	uint8_t value[HEADER + INLINE_MAX];
	size_t len = HEADER + node->data.len;
	struct bk_lmdb_key key;

	encode_header(node, value);
	if (node->data.len > 0)
		memcpy(value + HEADER, node->data.data, node->data.len);
	bk_lmdb_key_node(&key, path);
	bk_be32_put(value, bk_lmdb_checksum(&key, value + 4, len - 4));
	return (bk_lmdb_put(tx, &key, value, len));
}

enum bk_status
bk_lmdb_node_put(struct bk_lmdb_txn *tx, const char *path,
    struct bk_lmdb_node *node)
{
	enum bk_status status;

	status = place_data(tx, path, node);
	return (status == BK_OK ? put_record(tx, path, node) : status);
}

enum bk_status
bk_lmdb_node_put_header(struct bk_lmdb_txn *tx, const char *path,
    const struct bk_lmdb_node *node)
{
	return (put_record(tx, path, node));
}

/* Compute SipHash with an all-zero key. The hash only has to detect corruption,
 * not tampering, so the key need not be secret. */
static uint64_t
siphash(const void *data, size_t len)
{
	static const uint8_t key[crypto_shorthash_KEYBYTES];
	uint8_t hash[crypto_shorthash_BYTES];

	(void)crypto_shorthash(hash, data, len, key);
	return (bk_be64_get(hash));
}

uint64_t
bk_lmdb_node_hash(const char *path, int32_t version, struct bk_bytes data)
{
	uint8_t text[12 + BK_PATH_MAX];
	size_t len = strlen(path);

	bk_be32_put(text, (uint32_t)version);
	bk_be64_put(text + 4, siphash(data.data, data.len));
	memcpy(text + 12, path, len);
	return (siphash(text, 12 + len));
}

void
bk_lmdb_node_stat(const struct bk_lmdb_node *node, struct bk_node_stat *stat)
{
	stat->version = node->version;
	/* As in ZooKeeper, cversion counts child creations plus deletions. The
	 * number of deletions is ncreated - nchildren. */
	stat->cversion = (int32_t)(2 * node->ncreated - node->nchildren);
	stat->created_ms = node->created_ms;
	stat->modified_ms = node->modified_ms;
	stat->created_zxid = node->created_zxid;
	stat->modified_zxid = node->modified_zxid;
	stat->owner = node->owner;
	stat->nchildren = node->nchildren;
}

void
bk_lmdb_node_seen(const struct bk_lmdb_node *node, struct bk_watch_seen *seen)
{
	seen->created = node->created_zxid;
	seen->changed = node->modified_zxid;
	seen->children = node->children_zxid;
}
