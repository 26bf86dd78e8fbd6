/*
 * zk_limits.h - limits that protect the ZooKeeper servers from this client.
 *
 * A server logs the paths of all ephemeral nodes of a session in one record
 * when the session ends. If that record is too large, the ensemble fails. The
 * client therefore tracks the total size of these paths.
 */
#ifndef BK_ZK_LIMITS_H
#define BK_ZK_LIMITS_H

#include <stdbool.h>
#include <stddef.h>

/* Limit on the total path length of a session's ephemeral nodes. It is a
 * quarter of ZooKeeper's default record size limit, jute.maxbuffer. */
#define BK_ZK_EPHEMERAL_BYTES (256U << 10)
/* Limit on the total length of the watched paths. After a reconnect, the client
 * sends all these paths in one packet, which must not exceed the server's size
 * limit. */
#define BK_ZK_WATCH_BYTES (500U << 10)

struct bk_zk_ephemeral;

struct bk_zk_ephemerals {
	struct bk_zk_ephemeral *paths; /* uthash table, by path */
	/* Total size of the paths, including those of nodes still being
	 * created. */
	size_t bytes;
};

/* Before sending the request to create an ephemeral node, reserve space for its
 * path. The reservation returns false if it would exceed BK_ZK_EPHEMERAL_BYTES.
 * When the response arrives, release the reservation. If the node was created,
 * then add its path to the table. */
bool bk_zk_ephemerals_reserve(struct bk_zk_ephemerals *e, size_t pathlen);
void bk_zk_ephemerals_release(struct bk_zk_ephemerals *e, size_t pathlen);

void bk_zk_ephemerals_add(struct bk_zk_ephemerals *e, const char *path);
void bk_zk_ephemerals_remove(struct bk_zk_ephemerals *e, const char *path);
void bk_zk_ephemerals_clear(struct bk_zk_ephemerals *e);

#endif
