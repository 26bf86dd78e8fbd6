/*
 * tls_impl.h - the state and the functions that the files of tls.h share.
 *
 *   tls_library.c  loads OpenSSL, and connects it to a session's buffers
 *   tls.c          turns the settings and the PEM files into a struct bk_tls
 *   tls_cert.c     examines the names, dates and issuers of certificates
 *   tls_session.c  runs the handshake, and encrypts and decrypts
 *
 * OpenSSL is not linked, so every call goes through a pointer in bk_ssl. The pointers are
 * valid once a struct bk_tls exists. To use another function, add it to FUNCTIONS.
 */
#ifndef BK_TLS_IMPL_H
#define BK_TLS_IMPL_H

#include "crypto/tls.h"

#include <openssl/err.h>
#include <openssl/ssl.h>
#include <openssl/x509v3.h>

/* Buffer size for a certificate's common name, which has at most 64 characters
 * of up to 4 bytes each. */
#define NAME_SIZE 258

/* clang-format off */
#define FUNCTIONS(F) \
	F(BIO_get_data) F(BIO_meth_new) F(BIO_meth_set_ctrl) \
	F(BIO_meth_set_read) F(BIO_meth_set_write) F(BIO_new) F(BIO_set_data) \
	F(BIO_set_flags) F(ERR_clear_error) F(ERR_peek_error) \
	F(ERR_reason_error_string) F(SSL_CTX_check_private_key) \
	F(SSL_CTX_ctrl) F(SSL_CTX_free) F(SSL_CTX_get0_param) \
	F(SSL_CTX_load_verify_file) F(SSL_CTX_new) \
	F(SSL_CTX_set_default_passwd_cb) \
	F(SSL_CTX_set_default_verify_paths) F(SSL_CTX_set_num_tickets) \
	F(SSL_CTX_set_options) F(SSL_CTX_use_PrivateKey_file) \
	F(SSL_CTX_use_certificate_chain_file) F(SSL_free) \
	F(SSL_get0_peer_certificate) F(SSL_get_error) F(SSL_get_verify_result) \
	F(SSL_has_pending) F(SSL_is_init_finished) F(SSL_new) F(SSL_read) \
	F(SSL_set1_host) F(SSL_set_accept_state) F(SSL_set_bio) \
	F(SSL_set_connect_state) F(SSL_set_verify) F(SSL_shutdown) \
	F(SSL_write) F(TLS_method) F(X509_NAME_get_text_by_NID) \
	F(X509_VERIFY_PARAM_set_flags) F(X509_get_subject_name) \
	F(X509_verify_cert_error_string) F(SSL_CTX_get0_certificate) \
	F(X509_cmp_current_time) F(X509_get0_notAfter) F(X509_get0_notBefore) \
	F(OPENSSL_sk_num) F(OPENSSL_sk_value) F(SSL_CTX_get_cert_store) \
	F(SSL_get_SSL_CTX) F(SSL_get_peer_cert_chain) F(SSL_get_verify_mode) \
	F(X509_OBJECT_get0_X509) F(X509_STORE_CTX_free) \
	F(X509_STORE_CTX_get_current_cert) F(X509_STORE_CTX_get_error) \
	F(X509_STORE_CTX_init) F(X509_STORE_CTX_new) \
	F(X509_STORE_CTX_set_flags) F(X509_STORE_CTX_set_verify_cb) \
	F(X509_STORE_get0_objects) F(X509_check_host) F(X509_check_ip_asc) \
	F(X509_get_ext_by_NID) F(X509_verify_cert) F(ASN1_TIME_diff) \
	F(X509_STORE_CTX_get0_chain)
#define POINTER(name) typeof(name) *(name);
/* clang-format on */

struct bk_ssl_functions {
	FUNCTIONS(POINTER)
};

struct bk_tls {
	struct bk_tls_config config;
	SSL_CTX *context;
};

struct bk_tls_session {
	SSL *ssl;
	/* Received bytes that OpenSSL has not read yet. Valid only during
	 * bk_tls_read(). */
	struct bk_cursor input;
	/* The bytes that OpenSSL has read since it last returned a record. */
	size_t partial;
	struct bk_buf *out;
	char *host;     /* The host that a client expects; NULL in a server. */
	bool has_input; /* True once the peer has sent a byte. */
	bool is_open;   /* True once the handshake is complete. */
	/* True once a write has failed. Later writes must fail too, or the peer
	 * would receive a stream with a gap. */
	bool write_failed;
	char peer_name[NAME_SIZE];
};

/* tls_library.c */

extern struct bk_ssl_functions bk_ssl;
/* The OpenSSL I/O callbacks (BIO method) through which OpenSSL reads and writes
 * a TLS session's memory buffers. NULL until the library is loaded. */
extern BIO_METHOD *bk_tls_buffers;

/* Load OpenSSL unless it is loaded. Return 0, or -1 with a message in `why`. */
int bk_tls_load_library(char why[BK_TLS_WHY]);
/* Write a message to `why` and return -1. */
int bk_tls_fail(char why[BK_TLS_WHY], const char *fmt, ...)
    __attribute__((format(printf, 2, 3)));
/* Describe the first error in OpenSSL's error queue. */
const char *bk_tls_reason(void);

/* tls_cert.c */

/* Write the common name of `cert` to `name`. Ignore a name that is too long or
 * contains a NUL, because the truncated name could match another peer's
 * name. */
void bk_tls_cert_name(const X509 *cert, char name[NAME_SIZE]);
/* Return whether the subjectAltName of `cert` lists a host name or an IP address. */
bool bk_tls_cert_lists_host(X509 *cert, const char *host);
/* Verify `cert` through the certificates in `chain` and the trusted CAs,
 * checking either only the dates or everything but the dates. Returns the
 * certificate that is at fault, or NULL. */
const X509 *bk_tls_verify_chain(const struct bk_tls *tls, X509 *cert,
    STACK_OF(X509) * chain, bool dates);

#endif
