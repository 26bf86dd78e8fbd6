/*
 * zk_link.h - one connection to ZooKeeper, which a gate opens for one of its clients.
 *
 * A link is a store that bk_meta_open() returns if `config.link` is set. It differs from an
 * ordinary store in these ways:
 *
 * - It fails instead of reconnecting, with BK_ESESSION if the session has expired.
 * - It sends no pings while it is idle. The gate keeps the session alive with requests.
 * - Closing it leaves the session open, unless BK_META_CALL_END_GUEST has succeeded.
 * - All calls complete in order, as long as it has not failed.
 * - Each write checks the fence and the call's premises in the same transaction.
 *
 * ZooKeeper accepts a session's writes only from the server at which it was resumed last.
 * That does not suffice: a gate that wakes up may resume the session for a client that has
 * long left, and so revive the writes that its server still holds. The fence is a node whose
 * version rises with each resumption, so that the writes of earlier links fail for good.
 */
#ifndef BK_ZK_LINK_H
#define BK_ZK_LINK_H

#include "meta/store/meta.h"

/* The path of a fence consists of the ledgers root, this text and the session's id. */
#define BK_ZK_FENCE "-session-"
#define BK_ZK_FENCE_SIZE 64

/* This struct must stay valid until the link is closed. */
struct bk_zk_link {
	/* An ordinary store, whose current server and credentials the link uses. */
	struct bk_meta *via;
	/* The session to resume, or 0. The link sets all three members when it connects. */
	uint64_t session;
	uint8_t password[16];
	int64_t timeout;
	/* The node that each write checks, or "", and its version. */
	char fence[BK_ZK_FENCE_SIZE];
	int32_t fence_version;
	/* The link points this at the total path length of its ephemeral nodes. */
	const size_t *ephemeral_bytes;
	/* Why the link has failed or could not be opened, or "". */
	char failure[256];
};

#endif
