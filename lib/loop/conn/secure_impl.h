/* secure_impl.h - the state that the files secure*.c share. */
#ifndef BK_SECURE_IMPL_H
#define BK_SECURE_IMPL_H

#include "loop/conn/secure.h"

#include <stdarg.h>
#include <stdio.h>

#define REVOKED "the peer's key is revoked"
#define BK_SECURE_TLS_REVOKED \
	"the reloaded TLS settings no longer accept this connection"

struct bk_secure {
	const struct bk_security *how;
	/* The state of public-key encryption (crypto/channel.h), the
	 * alternative to TLS. NULL on a client that uses TLS. */
	struct bk_channel *channel;
	struct bk_tls_session *tls; /* NULL until START_TLS has succeeded. */
	enum { START, HANDSHAKE, OPEN, PLAIN, REFUSED } stage;
	uint64_t epoch;   /* bk_trust_epoch() when the client was accepted. */
	bool is_observed; /* See bk_trust_observe_open(). */
	/* Encrypted input that `channel` has not decrypted yet. */
	struct bk_inq wire;
	/* Handshake messages or encrypted data that are not yet sent. */
	struct bk_buf unsent;
	char why[BK_TLS_WHY];
	/* The members below hold the arguments of bk_secure_read() and are
	 * valid only during that call. */
	struct bk_inq *in;
	bk_inq_frame_fn *frame;
	void *arg;
	bool keep_reading;
	enum bk_inq_result result;
};

/* Refuse the peer, and save the message for bk_secure_why(). Returns false,
 * which stops the delivery of frames. */
[[gnu::format(printf, 2, 3)]] static inline bool
bk_secure_refuse(struct bk_secure *s, const char *fmt, ...)
{
	va_list ap;

	va_start(ap, fmt);
	(void)vsnprintf(s->why, sizeof(s->why), fmt, ap);
	va_end(ap);
	s->stage = REFUSED;
	return (false);
}

/* The functions below are in secure_policy.c. */

/* Return whether a connection may need the encryption layer. A server without a
 * key file, a peers file or a certificate does not, because it accepts every
 * client without encryption. */
bool bk_secure_may_encrypt(const struct bk_security *how);
/* Return whether a server accepts this client without encryption. */
bool bk_secure_may_be_plain(const struct bk_security *how);
/* Return whether the peer, which has proved its key or certificate, is allowed. */
bool bk_secure_is_trusted(const struct bk_secure *s);
/* Warn once if a client connects unencrypted to a server for which the peers
 * file appears to ask for encryption. */
void bk_secure_warn_of_near_miss(const struct bk_security *how);

/* The functions below are in secure_handshake.c. */

/* Prepare the handshake. A client also queues its first message. Returns 0, or
 * -1 when out of memory. */
int bk_secure_start(struct bk_secure *s);
/* Like bk_secure_read(), for the frames that arrive before the handshake is complete. */
enum bk_inq_result bk_secure_read_handshake(struct bk_secure *s, int fd);

/* The functions below are in secure_tls.c. */

/* Return whether a client must use TLS, or whether a server offers it. */
bool bk_secure_tls_applies(const struct bk_security *how);
/* Return whether a server's TLS settings forbid unencrypted connections. */
bool bk_secure_tls_is_required(const struct bk_security *how);
/* Return whether the peers file lists the peer of this TLS connection. Without
 * a peers file, return true. */
bool bk_secure_tls_is_listed(const struct bk_secure *s);
/* Return whether the current TLS settings accept the peer of this TLS
 * connection, whose handshake may have started before a reload. */
bool bk_secure_tls_is_current(const struct bk_secure *s);

/* On a client, queue the START_TLS request. Returns 0, or -1 with errno. */
int bk_secure_tls_request(struct bk_secure *s);
/* On a server, examine the client's first frame. If it is a START_TLS request
 * and the server offers TLS, handle it and return true. Otherwise do nothing
 * and return false. */
bool bk_secure_tls_on_request(struct bk_secure *s, struct bk_bytes frame);
/* On a client, handle the response to START_TLS. */
void bk_secure_tls_on_response(struct bk_secure *s, struct bk_bytes frame);

/* Decrypt `input`, which may be empty, and deliver the complete frames. */
enum bk_inq_result bk_secure_tls_feed(struct bk_secure *s,
    struct bk_bytes input);
/* Take data from the front of the output queue `out`, encrypt it with TLS, and
 * append it to s->unsent. Returns 0, or -1 with errno. */
int bk_secure_tls_encrypt(struct bk_secure *s, struct bk_outq *out);

#endif
