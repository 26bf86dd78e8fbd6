/*
 * secure.h - the encryption layer between a connection's queues and its socket.
 * It runs the handshake of the channel (crypto/channel.h) or of TLS, checks the
 * peer against the peers file, and encrypts and decrypts the data. The owner of
 * a connection fills in a struct bk_security; only conn.c calls the functions.
 */
#ifndef BK_SECURE_H
#define BK_SECURE_H

#include "crypto/trust.h"
#include "loop/conn/inq.h"
#include "loop/conn/outq.h"
#include "wire/core/envelope.h"

#include <sys/types.h>

struct bk_security {
	struct bk_trust *trust;
	const struct bk_envelope *envelope;
	/* The name of the other side, which is looked up in the file of trusted
	 * peers. On a client it is the server's name, and on a server it is the
	 * client's address. */
	const char *name;
	/* For a client of a bookie: the host name or address that the bookie's
	 * TLS certificate must list. */
	const char *host;
	bool accepts;
	/* Decides what happens if no peers file (the list of trusted peers) is
	 * configured: true forbids unencrypted connections, and false allows
	 * them. If there is a peers file, an unencrypted peer must be marked
	 * "plain" in it. */
	bool strict;
};

struct bk_secure;

/* Create the encryption layer, or set *secure to NULL if the connection needs
 * none. *how and the objects that it points to must outlive the layer. Returns
 * 0, or -1 when out of memory. */
int bk_secure_new(const struct bk_security *how, struct bk_secure **secure);
void bk_secure_free(struct bk_secure *s);

/* Return why the peer is no longer allowed after a reload, or NULL if it still
 * is. s is NULL for an unencrypted connection. During a handshake the result is
 * NULL, because the handshake makes its own check. */
const char *bk_secure_why_revoked(const struct bk_security *how,
    const struct bk_secure *s);

/* Return whether the handshake timeout applies: a handshake has started, or the
 * peer is required to start one. */
bool bk_secure_is_handshaking(const struct bk_secure *s);
/* Return whether the peer was accepted without encryption. If so, the caller no
 * longer needs `s` and can free it. */
bool bk_secure_is_plain(const struct bk_secure *s);
/* Return the peer's authenticated public key, or NULL. */
const uint8_t *bk_secure_peer(const struct bk_secure *s);
/* See bk_conn_peer_name(). */
const char *bk_secure_peer_name(const struct bk_secure *s);
/* Return the error message after bk_secure_read() has returned BK_INQ_REFUSED.
 * The message lives as long as s. */
const char *bk_secure_why(const struct bk_secure *s);

/* Read from fd once, decrypt the input and pass each complete frame to the
 * callback. If fd is -1, process only buffered input. The queue `in` buffers
 * the decrypted frames. */
enum bk_inq_result bk_secure_read(struct bk_secure *s, struct bk_inq *in,
    int fd, bk_inq_frame_fn *frame, void *arg);
/* Return the number of received bytes that are not yet decrypted. */
size_t bk_secure_buffered(const struct bk_secure *s);

/* Return whether the handshake has advanced far enough to send application
 * data. */
bool bk_secure_can_send(const struct bk_secure *s);
/* Return the number of encrypted or handshake bytes that are not yet
 * written. */
size_t bk_secure_unsent(const struct bk_secure *s);
/* See bk_conn_progress.record_max. */
size_t bk_secure_record_max(const struct bk_secure *s);
/* Call bk_send_burst() once. Send the handshake or encrypted bytes that are still
 * unsent; if there are none, encrypt and send data from `out`. Returns the
 * number of bytes written, or -1 with errno. */
ssize_t bk_secure_write(struct bk_secure *s, struct bk_outq *out, int fd,
    size_t max);
/* After all output is written, send the alert that ends a TLS connection. The
 * alert is omitted if the socket is full. */
void bk_secure_shutdown(struct bk_secure *s, int fd);

#endif
