/*
 * conn.h - a non-blocking connection that carries frames, each with a 4-byte
 * big-endian length prefix. Bookies, hubs and clients all use it.
 *
 * Complete frames are passed to a callback, usually without copying. Queued
 * output is written together at the end of the loop iteration. max_frame bounds
 * the input buffer, and the owner bounds the output with bk_conn_queued() and
 * the drained callback. Whatever ends the connection, the owner is notified
 * once, through the end callback.
 */
#ifndef BK_CONN_H
#define BK_CONN_H

#include "base/buf.h"
#include "loop/core/loop.h"

#include <stddef.h>
#include <stdint.h>

struct bk_conn;
struct bk_security;

enum bk_conn_end {
	BK_CONN_EOF,      /* The peer closed; queued output was flushed. */
	BK_CONN_ERROR,    /* A system call failed; see errno. */
	BK_CONN_OVERSIZE, /* A length prefix exceeded max_frame. */
	BK_CONN_TLS,      /* The peer sent a TLS record instead of a frame. */
	/* Reading a frame, writing or the handshake timed out. */
	BK_CONN_STALLED,
	/* Authentication failed, the peer is no longer trusted, or encrypted
	 * data was modified. */
	BK_CONN_REFUSED,
	/* A client gets this instead of BK_CONN_REFUSED if its key, peers or TLS
	 * files have changed since it connected. A new connection may succeed. */
	BK_CONN_OUTDATED,
	BK_CONN_CLOSED, /* bk_conn_finish() has completed. */
};

struct bk_conn_config {
	size_t max_frame; /* Frame size limit, including the length prefix. */
	/* High-water mark for queued output, in bytes. After the queue has
	 * exceeded it, drained() is called when the queue falls below half of
	 * it. */
	size_t out_high;
	/* How many further reads may follow a read that filled its buffer, within
	 * one loop iteration. They make the owner's writes fewer and larger.
	 * Encrypted connections do not use them. */
	int extra_reads;
	/* Time limit (ns) for a started frame to make progress, or 0 for none. */
	int64_t frame_timeout;
	/* Time limit (ns) for queued output to make progress, or 0 for none. */
	int64_t write_timeout;
	/* Note on frame_timeout and write_timeout: progress is checked only
	 * once per timeout period, so detecting a stall can take up to twice
	 * the timeout. */
};

struct bk_conn_events {
	/* Required. Receives the payload of one frame, which is valid during
	 * the call. Returning false has the effect of bk_conn_finish(). The
	 * callback may queue output and call bk_conn_finish() or
	 * bk_conn_pause(), but must not free the connection. */
	bool (*frame)(void *arg, uint8_t *payload, size_t len);
	/*
	 * Called when the peer has closed its side or sent an invalid frame.
	 * `why` is the reason and `what` is a message. Return true to keep the
	 * connection open for output until bk_conn_finish(). If the callback
	 * returns false or is NULL, the connection ends. Queued output is still
	 * sent if the peer merely closed its side.
	 */
	bool (*input_over)(void *arg, enum bk_conn_end why, const char *what);
	/* Called after all frames from one read have been delivered. */
	void (*batch_end)(void *arg);
	/* Called before queued output is written or discarded. The owner may rewrite the
	 * frames that it has appended since the previous call. */
	void (*before_write)(void *arg);
	/* Called when the queued output falls below out_high / 2 after it has
	 * exceeded out_high. */
	void (*drained)(void *arg);
	/*
	 * Called exactly once, after the connection has ended and its socket is
	 * closed. It runs from the loop, never inside a call by the owner. The
	 * owner may free the connection here or later. `what` is a message,
	 * such as "connection closed by the peer", that is valid during the
	 * call.
	 */
	void (*end)(void *arg, enum bk_conn_end why, const char *what);
};

/* Create a connection that owns fd, a connected non-blocking socket. `config`
 * and `events` are not copied, and NULL callbacks are skipped. On failure,
 * returns NULL with errno, and the caller still owns fd. */
struct bk_conn *bk_conn_new(struct bk_loop *loop, int fd,
    const struct bk_conn_config *config, const struct bk_conn_events *events,
    void *arg);
/* Close and free the connection immediately, without calling end(). conn may be
 * NULL. Must not be called from frame() or batch_end(). */
void bk_conn_free(struct bk_conn *conn);

/*
 * Encrypt and authenticate the connection if the peers file or the TLS settings
 * require it (secure.h). Call this directly after bk_conn_new(). *how must
 * outlive the connection.
 *
 * Unix sockets are never encrypted, because the kernel identifies the peer.
 * Queued output waits for the handshake, and is lost if the connection closes
 * first. The connection ends if this function runs out of memory, or if a
 * reload removes the peer from the peers file.
 */
void bk_conn_secure(struct bk_conn *conn, const struct bk_security *how);
/* A client calls this when the server denies a request. If the key, peers or TLS
 * files have changed since it connected, reload them, end the connection with
 * BK_CONN_OUTDATED and return true. The client then ignores the denial. */
bool bk_conn_end_if_outdated(struct bk_conn *conn);
/* Return the peer's authenticated public key, or NULL if there is none. */
const uint8_t *bk_conn_peer_key(const struct bk_conn *conn);
/* Return the common name in the peer's verified TLS certificate, or "" if there
 * is none. Returns NULL if the connection does not use TLS. */
const char *bk_conn_peer_name(const struct bk_conn *conn);

/* Return the output buffer. Append complete frames to it, then call
 * bk_conn_flush(). */
struct bk_buf *bk_conn_out(struct bk_conn *conn);
/* Schedule the queued output to be written at the end of this loop
 * iteration. */
void bk_conn_flush(struct bk_conn *conn);
/* Write as much as the socket accepts now, to keep the queue short. Errors are
 * reported later, from the loop. */
void bk_conn_push(struct bk_conn *conn);
/* Keep TCP from sending more than `bytes` of the later output at once, or lift that limit
 * with 0. Each burst costs a system call. */
void bk_conn_limit_bursts(struct bk_conn *conn, size_t bytes);
size_t bk_conn_queued(const struct bk_conn *conn);
/* Return the number of sent bytes that are still in memory because the rest of
 * their buffer is queued. */
size_t bk_conn_retained(const struct bk_conn *conn);
/* Queue body after the current output without copying it. release(arg) is
 * called once the bytes have been sent or the connection has ended. Returns 0,
 * or -1 with errno ENOMEM. */
int bk_conn_out_ref(struct bk_conn *conn, struct bk_bytes body,
    void (*release)(void *arg), void *arg);

/* Input counts as progress when it completes a frame or this many bytes of one. A
 * peer therefore cannot keep a connection alive with a byte now and then. */
#define BK_CONN_STEP 512

/* The times are those of bk_clock_coarse(), or 0 before the first input. */
struct bk_conn_progress {
	/* The bytes of all frames so far, with their length prefixes and with the
	 * part of a frame that has arrived. */
	uint64_t received;
	int64_t input_at; /* When the input last made progress. */
	int64_t frame_at; /* When the latest frame began to arrive. */
	/* The output bytes that the peer's kernel has acknowledged, and the others,
	 * which are queued here, in the socket or in the network. The kernel of a
	 * frozen process acknowledges bytes too, until its buffer is full. */
	uint64_t delivered;
	size_t undelivered;
	/* The most output bytes in one encrypted record, or 0 without encryption. The peer
	 * can read none of a record until all of it has arrived. */
	size_t record_max;
};

/* Measure the transfer in both directions. This costs two system calls. */
struct bk_conn_progress bk_conn_progress(const struct bk_conn *conn);

/* Return how long ago TCP last received data, whether or not it was read. The result is
 * BK_FOREVER for another kind of socket. */
int64_t bk_conn_silence(const struct bk_conn *conn);
/* Return the number of bytes that were read but not yet delivered as frames. */
size_t bk_conn_unread(const struct bk_conn *conn);

/* Pause or resume reading, for backpressure. Frames that were already read stay
 * buffered during the pause. */
void bk_conn_pause(struct bk_conn *conn, bool pause);
/* Close gracefully: write the queued output, send FIN, and discard input for a
 * short time to avoid a reset. Then end() is called with BK_CONN_CLOSED. */
void bk_conn_finish(struct bk_conn *conn);
/* Like bk_conn_finish(), but discard the queued output. */
void bk_conn_abort(struct bk_conn *conn);
int bk_conn_fd(const struct bk_conn *conn);

#endif
