/*
 * server_conn.h - one connection that a daemon has accepted. This module
 * authenticates the peer, checks its rights against the peers file and tracks
 * why reading is paused.
 *
 * Without a peers file, every peer has all rights. A peer on a Unix socket
 * always has all rights, because only the daemon's own user and root may
 * connect there.
 */
#ifndef BK_SERVER_CONN_H
#define BK_SERVER_CONN_H

#include "daemon/conn/conn_set.h"
#include "daemon/conn/peer.h"
#include "loop/conn/secure.h"

struct bk_server_conn {
	struct bk_conn_set *all;
	/* The underlying connection, which the daemon must free. NULL after the
	 * connection has ended. */
	struct bk_conn *conn;
	char name[BK_PEER_NAME]; /* The peer's address, for messages. */
	/* One bit for each reason why the daemon has paused reading. */
	unsigned paused;
	struct bk_security security;
	bool is_local; /* True if the connection uses a Unix socket. */
	const struct bk_peer_line *line;
	/* `line` caches the peer's entry in the peers file. `generation` is the
	 * version of that file (bk_trust_epoch()) from which the entry was
	 * taken, or 0 before the first lookup. The entry is looked up again
	 * when the version changes. */
	uint64_t generation;
};

/* Start serving a connected socket. arg is passed to the connection's event
 * callbacks. Returns 0, or -1 with errno, in which case the caller still owns
 * fd. */
int bk_server_conn_init(struct bk_server_conn *c, struct bk_conn_set *all,
    int fd, void *arg);

/* Pause or resume reading from the connection for one reason, which is a bit in
 * c->paused. Reading resumes only when no reason remains. */
void bk_server_conn_pause(struct bk_server_conn *c, unsigned reason,
    bool pause);
/* Count and log a protocol error by the peer. The caller closes the
 * connection. */
void bk_server_conn_protocol_error(struct bk_server_conn *c, const char *why);
/* Count and log a connection that stalled or was rejected. Call this from the
 * connection's end callback. */
void bk_server_conn_log_end(struct bk_server_conn *c, enum bk_conn_end why,
    const char *what);

/* Return whether the peer has `right` for the topic or log called `name`. If
 * `name` is empty, return whether it has `right` for all names. */
bool bk_server_conn_has_right(struct bk_server_conn *c, enum bk_right right,
    struct bk_bytes name);
/* Return whether the peers file grants the peer `right` for at least one
 * pattern of topic or log names, as in "read=logs-*". This function does not
 * handle peers that are exempt from the file, so call it only after
 * bk_server_conn_has_right() has returned false for the empty name. */
bool bk_server_conn_has_named_right(struct bk_server_conn *c,
    enum bk_right right);
/* Return pattern number `index` (counting from 0) among the topic or log name
 * patterns for which the peer has `right`, or NULL if there are no more. The
 * pattern "" stands for all names. */
const char *bk_server_conn_right_pattern(struct bk_server_conn *c,
    enum bk_right right, size_t index);
/* Return the peer's name, key and rights, or NULL if it is exempt or unknown. The
 * result is valid until control returns to the event loop. */
const struct bk_peer_line *bk_server_conn_peer(struct bk_server_conn *c);
/* Return whether the peer may only append; see bk_rights_append_only(). */
bool bk_server_conn_is_append_only(struct bk_server_conn *c);
/* Return whether the peer has all rights. That is the case if there is no peers
 * file, if the connection uses a Unix socket, or if the peer's line in the file
 * lists no rights. */
bool bk_server_conn_has_all_rights(struct bk_server_conn *c);

#endif
