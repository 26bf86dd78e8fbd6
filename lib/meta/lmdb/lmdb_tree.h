/*
 * lmdb_tree.h - transactions on the node tree of the embedded metadata store.
 *
 * All data is in one LMDB database; see also bk-disk(5). The first byte of a
 * key selects a table, and integers are big-endian. As in ZooKeeper, a zxid is
 * the sequence number of a change.
 *	m format     the format version
 *	m state      counters, the node count and the tree checksum
 *	n D PATH     a node; its depth D keeps siblings adjacent and sorted
 *	d PATH       the data of a node, if it is large
 *	e ID PATH    an ephemeral node of session ID
 *	s ID         a session
 *	c ZXID       the events since the previous "c" record, up to ZXID
 *
 * LMDB has no checksums, and a corrupt page can hide nodes without an error.
 * Nodes, sessions and the state therefore carry checksums. Each transaction
 * also updates the node count and the tree checksum. The tree checksum is the
 * XOR of the hashes of all nodes.
 */
#ifndef BK_LMDB_TREE_H
#define BK_LMDB_TREE_H

#include "base/buf.h"
#include "meta/lmdb/lmdb_store.h"
#include "meta/store/meta.h"
#include "meta/store/meta_call.h"
#include "meta/store/watch_table.h"

#define BK_LMDB_FORMAT 1

struct bk_lmdb_state {
	uint64_t zxid; /* sequence number of the last change */
	uint64_t next_session;
	uint64_t nodes;
	uint64_t checksum;
};

struct bk_lmdb_txn {
	struct bk_lmdb *store;
	MDB_txn *txn;
	/* The first LMDB error in this transaction, or 0. After an error, the
	 * transaction cannot be committed. */
	int error;
	bool changed;
	uint64_t zxid; /* sequence number of the change being made */
	int64_t now_ms;
	struct bk_lmdb_state state;
	struct bk_buf touched;
};

/* Read the store's format version. Return 0 or an LMDB error, which is
 * MDB_NOTFOUND only if LMDB has never committed a transaction. */
int bk_lmdb_read_format(struct bk_lmdb *store, uint32_t *version);
/* Write the format version and the root node into an empty database. */
enum bk_status bk_lmdb_format(struct bk_lmdb *store);

/* Begin a transaction. To write, the caller must hold the writer lock. After
 * BK_OK, end it with a commit or an abort. A failed commit changes nothing. */
enum bk_status bk_lmdb_begin(struct bk_lmdb_txn *tx, struct bk_lmdb *store,
    bool write);
enum bk_status bk_lmdb_commit(struct bk_lmdb_txn *tx);
void bk_lmdb_abort(struct bk_lmdb_txn *tx);
/* Record and log an LMDB error, and return the corresponding status. */
enum bk_status bk_lmdb_fail(struct bk_lmdb_txn *tx, int rc);

/* A decoded node record. */
struct bk_lmdb_node {
	uint64_t created_zxid;
	uint64_t modified_zxid;
	/* Sequence number of the last change to the list of children. */
	uint64_t children_zxid;
	int64_t created_ms;
	int64_t modified_ms;
	int32_t version;
	/* How many children were ever created. The next sequential child gets
	 * this value as its suffix. */
	uint32_t ncreated;
	uint32_t nchildren;
	uint64_t owner;
	/* True if the node's data is stored in a separate record. */
	bool external;
	uint32_t external_len;
	uint32_t external_checksum;
	/* The node's data, if stored in this record. Valid until the next
	 * write. */
	struct bk_bytes data;
};

/* Read a node. Return BK_OK, BK_ENONODE, BK_EBADMETA, or the status of an LMDB
 * error, which is also stored in tx->error. */
enum bk_status bk_lmdb_node(struct bk_lmdb_txn *tx, const char *path,
    struct bk_lmdb_node *node);
/* Get a node's data, whether it is stored in the node's own record or in a
 * separate record. */
enum bk_status bk_lmdb_node_data(struct bk_lmdb_txn *tx, const char *path,
    const struct bk_lmdb_node *node, struct bk_bytes *data);
void bk_lmdb_node_stat(const struct bk_lmdb_node *node,
    struct bk_node_stat *stat);
void bk_lmdb_node_seen(const struct bk_lmdb_node *node,
    struct bk_watch_seen *seen);
/* Append the names of a node's children to names, in sorted order. */
enum bk_status bk_lmdb_children(struct bk_lmdb_txn *tx, const char *path,
    const struct bk_lmdb_node *node, struct bk_names *names);
/* Check that every node can be found and is intact, and that no record is
 * missing. */
enum bk_status bk_lmdb_verify(struct bk_lmdb_txn *tx);

/* These functions change the node tree. The change gets the sequence number
 * tx->zxid. A function that fails leaves the tree unchanged, except after an
 * LMDB error, which is stored in tx->error and prevents the commit.
 * bk_lmdb_create() stores the new node's full path in `made`, which must hold
 * BK_PATH_MAX + 1 bytes. */
enum bk_status bk_lmdb_create(struct bk_lmdb_txn *tx, const char *path,
    struct bk_bytes data, enum bk_node_kind kind, uint64_t session, char *made);
enum bk_status bk_lmdb_set(struct bk_lmdb_txn *tx, const char *path,
    struct bk_bytes data, int32_t version, struct bk_node_stat *stat);
enum bk_status bk_lmdb_delete(struct bk_lmdb_txn *tx, const char *path,
    int32_t version);
enum bk_status bk_lmdb_check(struct bk_lmdb_txn *tx, const char *path,
    int32_t version);

/* Write or read a session's record, which holds the pid namespace, start time
 * and label (host name and pid) of the session. */
enum bk_status bk_lmdb_session_put(struct bk_lmdb_txn *tx, uint64_t id,
    struct bk_bytes session_info);
enum bk_status bk_lmdb_session_get(struct bk_lmdb_txn *tx, uint64_t id,
    struct bk_bytes *session_info);
/* Find the first session whose id is at least *id, and store its id in *id.
 * Return BK_ENONODE if there is none. */
enum bk_status bk_lmdb_session_next(struct bk_lmdb_txn *tx, uint64_t *id,
    struct bk_bytes *session_info);
/* Delete the ephemeral nodes of the sessions with these ids, inclusive. */
enum bk_status bk_lmdb_ephemerals_delete(struct bk_lmdb_txn *tx, uint64_t first,
    uint64_t last);
/* Delete a session, with its ephemeral nodes and those of its guests. */
enum bk_status bk_lmdb_session_delete(struct bk_lmdb_txn *tx, uint64_t id);

/* Read the store's changes after sequence number `since`, and queue the
 * callbacks of the watches that these changes trigger. */
enum bk_status bk_lmdb_fire(struct bk_lmdb_txn *tx, uint64_t since,
    struct bk_watches *watches);

#endif
