/*
 * tls.h - TLS 1.2 and 1.3 with OpenSSL, on buffers in memory.
 *
 * The first bk_tls_open() loads OpenSSL with dlopen(3). Linking the library
 * would add about 2 MB of resident memory and 1.5 ms of startup time to every
 * program, including those that do not use TLS.
 */
#ifndef BK_TLS_H
#define BK_TLS_H

#include "base/buf.h"

#define BK_TLS_WHY 512      /* Size of a buffer for an error message. */
#define BK_TLS_RECORD 16384 /* Maximum plaintext bytes in one TLS record. */

/* The --tls-* settings. The files are in PEM format, and each may be NULL. */
struct bk_tls_config {
	const char *cert; /* This program's certificate chain. */
	/* The certificate's private key. If NULL, the key is read from the
	 * `cert` file. */
	const char *key;
	/* The file of trusted CAs. If NULL, a client trusts the system's CAs,
	 * and a server trusts no client certificate. */
	const char *ca;
	bool only; /* If true, a server refuses unencrypted connections. */
	/* If true, a server refuses TLS clients that have no valid
	 * certificate. */
	bool client_auth;
};

struct bk_tls;
struct bk_tls_session;

/* Return whether any --tls-* setting was given. */
bool bk_tls_is_configured(const struct bk_tls_config *config);
/* Load the certificate, key and CA files that `config` names. Returns NULL with
 * a message in `why` if a file is invalid or the settings are incomplete.
 * *config is copied, but its strings are not. */
struct bk_tls *bk_tls_open(const struct bk_tls_config *config,
    char why[BK_TLS_WHY]);
/* Free `tls`, which may be NULL. Sessions that were created from it remain
 * usable. */
void bk_tls_close(struct bk_tls *tls);
const struct bk_tls_config *bk_tls_config(const struct bk_tls *tls);
/* Return -1 with a message in `why` if this program's certificate, one of its
 * issuers or every CA in the CA file has expired or is not yet valid. Otherwise
 * return 0. tls may be NULL. */
int bk_tls_check_dates(const struct bk_tls *tls, char why[BK_TLS_WHY]);
/* When a certificate expires. All members are 0 if there is no certificate. */
struct bk_tls_expiry {
	int64_t left;     /* Seconds until it expires, or 0 if it has. */
	int64_t lifetime; /* Seconds from its first to its last valid day. */
	bool is_ca;
};
/* Describe the first to expire among this program's certificate, its issuers and
 * the longest-lasting CA in the CA file. tls may be NULL. */
struct bk_tls_expiry bk_tls_expiry(const struct bk_tls *tls);
/* Return whether the subjectAltName of this program's certificate lists `host`.
 * If `host` is NULL, return whether the certificate has a subjectAltName. */
bool bk_tls_lists_host(const struct bk_tls *tls, const char *host);
/* Return whether the CA file contains a certificate revocation list. */
bool bk_tls_has_revocation_list(const struct bk_tls *tls);

/*
 * Create a client session (bk_tls_connect) or a server session (bk_tls_accept),
 * or return NULL on failure. The session appends the bytes that must be sent to
 * the peer to *out. The first bk_tls_read() starts the handshake.
 *
 * A client accepts only a certificate for `host`, which is a host name or an IP
 * address. If wants_name is true, a server asks for a client certificate even
 * if it does not require one.
 */
struct bk_tls_session *bk_tls_connect(struct bk_tls *tls, const char *host,
    struct bk_buf *out);
struct bk_tls_session *bk_tls_accept(struct bk_tls *tls, bool wants_name,
    struct bk_buf *out);
/* Return whether the peer of a session would still be accepted and identified
 * with the reloaded settings `tls`, apart from the dates of its certificates.
 * The handshake must be complete. wants_name is as for bk_tls_accept(). */
bool bk_tls_still_accepts(const struct bk_tls *tls,
    const struct bk_tls_session *s, bool wants_name);
/* Free s, which may be NULL. */
void bk_tls_free(struct bk_tls_session *s);

/* Process all of `input` from the peer, and append the decrypted bytes to
 * *plain. Returns 0, or -1 with a message in `why`. After a failure, the output
 * buffer may hold an alert for the peer, and s may only be freed. */
int bk_tls_read(struct bk_tls_session *s, struct bk_bytes input,
    struct bk_buf *plain, char why[BK_TLS_WHY]);
/* Return about how many bytes of an incomplete TLS record have arrived, or 0 if
 * there is no such record. */
size_t bk_tls_buffered(const struct bk_tls_session *s);
/* Return the common name (CN) in the peer's verified certificate, or "" if
 * there is none. Returns NULL until the handshake is complete. */
const char *bk_tls_peer_name(const struct bk_tls_session *s);

/* Encrypt data, which must not be empty, after the handshake. Returns 0, or -1
 * with errno. */
int bk_tls_write(struct bk_tls_session *s, struct bk_bytes data);
/* Append a TLS close_notify alert to the output buffer, to tell the peer that
 * no more data follows. */
void bk_tls_shutdown(struct bk_tls_session *s);

#endif
