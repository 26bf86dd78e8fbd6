/*
 * zk_limits.h - limits that protect the ZooKeeper servers from this client.
 *
 * When a session ends, the server writes the paths of all its ephemeral nodes
 * into one record of its transaction log. If that record is too large, the
 * whole ZooKeeper cluster fails. The client therefore tracks the total size of
 * these paths.
 */
#ifndef BK_ZK_LIMITS_H
#define BK_ZK_LIMITS_H

#include <stddef.h>

/* Limit on the total path length of a session's ephemeral nodes. It is a
 * quarter of ZooKeeper's default record size limit, jute.maxbuffer. */
#define BK_ZK_EPHEMERAL_BYTES (256U << 10)
/* Limit on the total length of the watched paths. After a reconnect, the client
 * sends all these paths in one packet, which must not exceed the server's size
 * limit. */
#define BK_ZK_WATCH_BYTES (500U << 10)
/* The memory that a server needs for a node, besides its path and data. */
#define BK_ZK_NODE_OVERHEAD 700

struct bk_zk_ephemeral;

struct bk_zk_ephemerals {
	/* Hash table (uthash) of the ephemeral nodes, keyed by path. */
	struct bk_zk_ephemeral *paths;
	/* Total length in bytes of the paths of the session's ephemeral nodes,
	 * including nodes that are still being created. */
	size_t bytes;
};

/* Call bk_zk_ephemerals_reserve() before sending a request to create an
 * ephemeral node. It returns false if the path would bring the total above
 * BK_ZK_EPHEMERAL_BYTES. When the response arrives, call
 * bk_zk_ephemerals_release(). If the node was created, also call
 * bk_zk_ephemerals_add(). */
bool bk_zk_ephemerals_reserve(struct bk_zk_ephemerals *e, size_t pathlen);
void bk_zk_ephemerals_release(struct bk_zk_ephemerals *e, size_t pathlen);

void bk_zk_ephemerals_add(struct bk_zk_ephemerals *e, const char *path);
void bk_zk_ephemerals_remove(struct bk_zk_ephemerals *e, const char *path);
void bk_zk_ephemerals_clear(struct bk_zk_ephemerals *e);

#endif
