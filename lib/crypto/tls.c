/* tls.c - loads OpenSSL and the PEM files, and runs TLS sessions. */
#include "crypto/tls.h"

#include "base/file/secret.h"
#include "base/log/log.h"
#include "base/os/dynamic.h"

#include <dlfcn.h>
#include <errno.h>
#include <openssl/err.h>
#include <openssl/ssl.h>
#include <openssl/x509v3.h>
#include <pthread.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>

#define LIBRARY "libssl.so." OPENSSL_MSTR(OPENSSL_SHLIB_VERSION)
#define CRYPTO_LIBRARY "libcrypto.so." OPENSSL_MSTR(OPENSSL_SHLIB_VERSION)
/* Buffer size for a certificate's common name, which has at most 64 characters
 * of up to 4 bytes each. */
#define NAME_SIZE 258

/* The OpenSSL functions that this file uses. They are looked up with dlsym()
 * and called through the pointers in the struct `ssl`. */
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
#define POINTER(name) __typeof__(name) *(name);
#define NAME(name) #name "\0"
/* clang-format on */

static struct {
	FUNCTIONS(POINTER)
} ssl;

/* The OpenSSL I/O callbacks (BIO method) through which OpenSSL reads and writes
 * a TLS session's memory buffers. NULL until the library is loaded. */
static BIO_METHOD *buffers;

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

/* Write a message to `why` and return -1. */
static int __attribute__((format(printf, 2, 3)))
fail(char why[BK_TLS_WHY], const char *fmt, ...)
{
	va_list ap;

	va_start(ap, fmt);
	(void)vsnprintf(why, BK_TLS_WHY, fmt, ap);
	va_end(ap);
	return (-1);
}

/* Describe the first error in OpenSSL's error queue. */
static const char *
reason(void)
{
	unsigned long error = ssl.ERR_peek_error();
	const char *text = ERR_SYSTEM_ERROR(error) ?
	    strerror(ERR_GET_REASON(error)) :
	    ssl.ERR_reason_error_string(error);

	return (text != NULL ? text : "out of memory");
}

/* OpenSSL calls the functions below to read and write encrypted bytes. */

static int
buffers_read(BIO *bio, char *to, int max)
{
	struct bk_tls_session *s = ssl.BIO_get_data(bio);
	size_t n = bk_cursor_left(&s->input);

	if (n == 0) {
		ssl.BIO_set_flags(bio, BIO_FLAGS_READ | BIO_FLAGS_SHOULD_RETRY);
		return (-1);
	}
	if (n > (size_t)max)
		n = (size_t)max;
	memcpy(to, bk_cursor_bytes(&s->input, n).data, n);
	s->partial += n;
	return ((int)n);
}

static int
buffers_write(BIO *bio, const char *data, int len)
{
	struct bk_tls_session *s = ssl.BIO_get_data(bio);

	return (bk_buf_put(s->out, data, (size_t)len) == 0 ? len : -1);
}

static long
buffers_control(BIO *bio, int command, long number, void *pointer)
{
	(void)bio;
	(void)number;
	(void)pointer;
	return (command == BIO_CTRL_FLUSH);
}

/* The functions below load OpenSSL and the PEM files. */

static int
load_library(char why[BK_TLS_WHY])
{
	void *library = bk_dynamic_open(LIBRARY, "BIO_new", CRYPTO_LIBRARY);
	void *functions[sizeof(ssl) / sizeof(void *)] = {NULL};
	const char *name = FUNCTIONS(NAME);

	for (size_t i = 0; i < sizeof(ssl) / sizeof(void *); i++) {
		if (library == NULL ||
		    (functions[i] = dlsym(library, name)) == NULL)
			return (fail(why, "cannot load OpenSSL for TLS: %s",
			    dlerror()));
		name += strlen(name) + 1;
	}
	memcpy(&ssl, functions, sizeof(ssl));
	buffers = ssl.BIO_meth_new(BIO_TYPE_SOURCE_SINK, "bk");
	if (buffers == NULL)
		return (fail(why, "%s", reason()));
	(void)ssl.BIO_meth_set_read(buffers, buffers_read);
	(void)ssl.BIO_meth_set_write(buffers, buffers_write);
	(void)ssl.BIO_meth_set_ctrl(buffers, buffers_control);
	return (0);
}

static int
load_library_once(char why[BK_TLS_WHY])
{
	static pthread_mutex_t lock = PTHREAD_MUTEX_INITIALIZER;
	int result;

	(void)pthread_mutex_lock(&lock);
	result = buffers == NULL ? load_library(why) : 0;
	(void)pthread_mutex_unlock(&lock);
	return (result);
}

static int
explain_key_failure(const char *path, char why[BK_TLS_WHY])
{
	if (ERR_GET_REASON(ssl.ERR_peek_error()) == ERR_R_UNSUPPORTED)
		return (fail(why,
		    "%s: contains no PEM private key; set --tls-key to the "
		    "certificate's key file",
		    path));
	return (fail(why,
	    "%s: cannot load the key for --tls-key, which must be in PEM "
	    "format, match the certificate and have no passphrase: %s",
	    path, reason()));
}

/* Keep OpenSSL from prompting for a passphrase. An empty one would not do: it
 * decrypts one key in 256 to garbage, which is reported as a missing key. */
static int
refuse_passphrase(char *passphrase, int size, int is_writing, void *arg)
{
	(void)is_writing;
	(void)arg;
	if (size > 0)
		*passphrase = '\0';
	return (-1);
}

static int
load_files(SSL_CTX *context, const struct bk_tls_config *c,
    char why[BK_TLS_WHY])
{
	const char *key = c->key != NULL ? c->key : c->cert;

	ssl.SSL_CTX_set_default_passwd_cb(context, refuse_passphrase);
	if (c->cert != NULL &&
	    ssl.SSL_CTX_use_certificate_chain_file(context, c->cert) != 1)
		return (fail(why,
		    "%s: cannot load a PEM certificate for --tls-cert: %s",
		    c->cert, reason()));
	if (key != NULL &&
	    (ssl.SSL_CTX_use_PrivateKey_file(context, key, SSL_FILETYPE_PEM) !=
		    1 ||
		ssl.SSL_CTX_check_private_key(context) != 1))
		return (explain_key_failure(key, why));
	if (key != NULL)
		(void)bk_secret_check(key, false);
	if (c->ca == NULL)
		(void)ssl.SSL_CTX_set_default_verify_paths(context);
	else if (ssl.SSL_CTX_load_verify_file(context, c->ca) != 1)
		return (fail(why,
		    "%s: cannot load PEM certificates for --tls-ca: %s", c->ca,
		    reason()));
	return (0);
}

static void
set_protocol(SSL_CTX *context)
{
	/* Require at least TLS 1.2, but keep a higher minimum version if the
	 * system's OpenSSL configuration sets one. */
	if (ssl.SSL_CTX_ctrl(context, SSL_CTRL_GET_MIN_PROTO_VERSION, 0, NULL) <
	    TLS1_2_VERSION)
		(void)ssl.SSL_CTX_ctrl(context, SSL_CTRL_SET_MIN_PROTO_VERSION,
		    TLS1_2_VERSION, NULL);
	/* Disable TLS session resumption, so that every connection verifies the
	 * peer's certificate. */
	(void)ssl.SSL_CTX_set_options(context,
	    SSL_OP_NO_TICKET | SSL_OP_NO_RENEGOTIATION);
	(void)ssl.SSL_CTX_set_num_tickets(context, 0);
	(void)ssl.SSL_CTX_ctrl(context, SSL_CTRL_SET_SESS_CACHE_MODE,
	    SSL_SESS_CACHE_OFF, NULL);
	(void)ssl.SSL_CTX_ctrl(context, SSL_CTRL_MODE, SSL_MODE_RELEASE_BUFFERS,
	    NULL);
	/* Like Java's TLS library, trust a CA from the CA file even if it is an
	 * intermediate CA and not a root. */
	(void)ssl.X509_VERIFY_PARAM_set_flags(ssl.SSL_CTX_get0_param(context),
	    X509_V_FLAG_PARTIAL_CHAIN);
}

static int
check_config(const struct bk_tls_config *c, char why[BK_TLS_WHY])
{
	if (c->cert == NULL && (c->key != NULL || c->only || c->client_auth))
		return (fail(why,
		    "--tls-key, --tls-only and --tls-client-auth need a "
		    "certificate; set --tls-cert"));
	if (c->client_auth && c->ca == NULL)
		return (fail(why,
		    "--tls-client-auth needs the CA of the client "
		    "certificates; set --tls-ca"));
	return (0);
}

bool
bk_tls_is_configured(const struct bk_tls_config *c)
{
	return (c->cert != NULL || c->key != NULL || c->ca != NULL || c->only ||
	    c->client_auth);
}

struct bk_tls *
bk_tls_open(const struct bk_tls_config *config, char why[BK_TLS_WHY])
{
	struct bk_tls *tls;

	if (check_config(config, why) == -1 || load_library_once(why) == -1)
		return (NULL);
	ssl.ERR_clear_error();
	tls = calloc(1, sizeof(*tls));
	if (tls == NULL ||
	    (tls->context = ssl.SSL_CTX_new(ssl.TLS_method())) == NULL) {
		(void)fail(why, "cannot load OpenSSL for TLS: %s", reason());
	} else if (load_files(tls->context, config, why) == 0) {
		set_protocol(tls->context);
		tls->config = *config;
		return (tls);
	}
	bk_tls_close(tls);
	return (NULL);
}

void
bk_tls_close(struct bk_tls *tls)
{
	if (tls != NULL)
		ssl.SSL_CTX_free(tls->context);
	free(tls);
}

const struct bk_tls_config *
bk_tls_config(const struct bk_tls *tls)
{
	return (&tls->config);
}

/* The functions below examine certificates. */

static bool
is_current(const X509 *cert)
{
	return (ssl.X509_cmp_current_time(ssl.X509_get0_notAfter(cert)) > 0 &&
	    ssl.X509_cmp_current_time(ssl.X509_get0_notBefore(cert)) < 0);
}

/* Write the common name of `cert` to `name`. Ignore a name that is too long or
 * contains a NUL, because the truncated name could match another peer's
 * name. */
static void
get_common_name(const X509 *cert, char name[NAME_SIZE])
{
	int len = ssl.X509_NAME_get_text_by_NID(ssl.X509_get_subject_name(cert),
	    NID_commonName, name, NAME_SIZE);

	if (len < 0 || len >= NAME_SIZE - 1 || len != (int)strlen(name))
		name[0] = '\0';
}

static bool
lists_host(X509 *cert, const char *host)
{
	return (ssl.X509_check_ip_asc(cert, host, 0) == 1 ||
	    ssl.X509_check_host(cert, host, 0,
		X509_CHECK_FLAG_NEVER_CHECK_SUBJECT, NULL) == 1);
}

/* A verification callback that stops only at a wrong date. A program's own CA
 * need not be among the CAs that it trusts, so other errors are expected. */
static int
stop_at_wrong_date(int ok, X509_STORE_CTX *verifier)
{
	int error = ssl.X509_STORE_CTX_get_error(verifier);

	return (ok == 1 ||
	    (error != X509_V_ERR_CERT_HAS_EXPIRED &&
		error != X509_V_ERR_CERT_NOT_YET_VALID));
}

/* Verify `cert` through the certificates in `chain` and the trusted CAs,
 * checking either only the dates or everything but the dates. Returns the
 * certificate that is at fault, or NULL. */
static const X509 *
verify_chain(const struct bk_tls *tls, X509 *cert, STACK_OF(X509) * chain,
    bool dates)
{
	X509_STORE_CTX *verifier = ssl.X509_STORE_CTX_new();
	const X509 *faulty = cert;

	if (verifier != NULL &&
	    ssl.X509_STORE_CTX_init(verifier,
		ssl.SSL_CTX_get_cert_store(tls->context), cert, chain) == 1) {
		ssl.X509_STORE_CTX_set_flags(verifier,
		    X509_V_FLAG_PARTIAL_CHAIN |
			(dates ? 0 : X509_V_FLAG_NO_CHECK_TIME));
		if (dates)
			ssl.X509_STORE_CTX_set_verify_cb(verifier,
			    stop_at_wrong_date);
		if (ssl.X509_verify_cert(verifier) == 1)
			faulty = NULL;
		else if (dates)
			faulty = ssl.X509_STORE_CTX_get_current_cert(verifier);
	}
	ssl.X509_STORE_CTX_free(verifier);
	return (faulty);
}

/* Count the revocation lists in the CA file, or else the certificates in it
 * that are valid now. */
static int
count_in_ca_file(const struct bk_tls *tls, bool lists)
{
	const OPENSSL_STACK *all = (void *)ssl.X509_STORE_get0_objects(
	    ssl.SSL_CTX_get_cert_store(tls->context));
	int n = 0;

	for (int i = 0; i < ssl.OPENSSL_sk_num(all); i++) {
		const X509 *cert =
		    ssl.X509_OBJECT_get0_X509(ssl.OPENSSL_sk_value(all, i));

		n += cert == NULL ? lists : !lists && is_current(cert);
	}
	return (n);
}

static int
check_own_dates(const struct bk_tls *tls, X509 *cert, char why[BK_TLS_WHY])
{
	STACK_OF(X509) *chain = NULL;
	const X509 *issuer;
	char name[NAME_SIZE];

	if (ssl.X509_cmp_current_time(ssl.X509_get0_notAfter(cert)) < 0)
		return (fail(why,
		    "%s: the TLS certificate has expired; renew it, or check "
		    "the clock",
		    tls->config.cert));
	if (!is_current(cert))
		return (fail(why,
		    "%s: the TLS certificate is not yet valid; check its start "
		    "date and the clock",
		    tls->config.cert));
	(void)ssl.SSL_CTX_ctrl(tls->context, SSL_CTRL_GET_CHAIN_CERTS, 0,
	    &chain);
	issuer = verify_chain(tls, cert, chain, true);
	if (issuer == NULL || is_current(issuer))
		return (0);
	get_common_name(issuer, name);
	return (fail(why,
	    "%s: the certificate of the issuer '%s' has expired or is not yet "
	    "valid; replace it in this file or in the file of --tls-ca",
	    tls->config.cert, name));
}

int
bk_tls_check_dates(const struct bk_tls *tls, char why[BK_TLS_WHY])
{
	X509 *cert;

	if (tls == NULL)
		return (0);
	if (tls->config.ca != NULL && count_in_ca_file(tls, false) == 0)
		return (fail(why,
		    "%s: every CA certificate has expired or is not yet valid; "
		    "replace the file, or check the clock",
		    tls->config.ca));
	cert = ssl.SSL_CTX_get0_certificate(tls->context);
	return (cert != NULL ? check_own_dates(tls, cert, why) : 0);
}

/* A NULL `from` is the present. */
static int64_t
seconds_between(const ASN1_TIME *from, const ASN1_TIME *to)
{
	int days = 0, seconds = 0;

	(void)ssl.ASN1_TIME_diff(&days, &seconds, from, to);
	return ((int64_t)days * 86400 + seconds);
}

static struct bk_tls_expiry
expiry_of(const X509 *cert, bool is_ca)
{
	const ASN1_TIME *end = ssl.X509_get0_notAfter(cert);

	return ((struct bk_tls_expiry){MAX(seconds_between(NULL, end), 0),
	    MAX(seconds_between(ssl.X509_get0_notBefore(cert), end), 1),
	    is_ca});
}

/* The CA file may keep an old CA beside its successor, so only the CA that lasts
 * longest counts. */
static struct bk_tls_expiry
last_ca_expiry(const struct bk_tls *tls)
{
	const OPENSSL_STACK *all = (void *)ssl.X509_STORE_get0_objects(
	    ssl.SSL_CTX_get_cert_store(tls->context));
	struct bk_tls_expiry last = {0}, e;

	for (int i = 0; tls->config.ca != NULL && i < ssl.OPENSSL_sk_num(all);
	     i++) {
		const X509 *cert =
		    ssl.X509_OBJECT_get0_X509(ssl.OPENSSL_sk_value(all, i));

		if (cert != NULL &&
		    (e = expiry_of(cert, true)).left >= last.left)
			last = e;
	}
	return (last);
}

static int
ignore_error(int ok, X509_STORE_CTX *verifier)
{
	(void)ok;
	(void)verifier;
	return (1);
}

/* Replace *first if `cert` or one of its issuers expires no later. */
static void
find_chain_expiry(const struct bk_tls *tls, X509 *cert,
    struct bk_tls_expiry *first)
{
	X509_STORE_CTX *verifier = ssl.X509_STORE_CTX_new();
	const OPENSSL_STACK *chain = NULL;
	STACK_OF(X509) *given = NULL;

	(void)ssl.SSL_CTX_ctrl(tls->context, SSL_CTRL_GET_CHAIN_CERTS, 0,
	    &given);
	if (verifier != NULL &&
	    ssl.X509_STORE_CTX_init(verifier,
		ssl.SSL_CTX_get_cert_store(tls->context), cert, given) == 1) {
		ssl.X509_STORE_CTX_set_verify_cb(verifier, ignore_error);
		(void)ssl.X509_verify_cert(verifier);
		chain = (void *)ssl.X509_STORE_CTX_get0_chain(verifier);
	}
	for (int i = ssl.OPENSSL_sk_num(chain) - 1; i >= 0; i--) {
		struct bk_tls_expiry e =
		    expiry_of(ssl.OPENSSL_sk_value(chain, i), i > 0);

		if (first->lifetime == 0 || e.left <= first->left)
			*first = e;
	}
	ssl.X509_STORE_CTX_free(verifier);
}

struct bk_tls_expiry
bk_tls_expiry(const struct bk_tls *tls)
{
	struct bk_tls_expiry first = {0};
	X509 *cert;

	if (tls == NULL)
		return (first);
	first = last_ca_expiry(tls);
	if ((cert = ssl.SSL_CTX_get0_certificate(tls->context)) != NULL)
		find_chain_expiry(tls, cert, &first);
	return (first);
}

bool
bk_tls_lists_host(const struct bk_tls *tls, const char *host)
{
	X509 *cert = ssl.SSL_CTX_get0_certificate(tls->context);

	if (host != NULL)
		return (lists_host(cert, host));
	return (ssl.X509_get_ext_by_NID(cert, NID_subject_alt_name, -1) != -1);
}

bool
bk_tls_has_revocation_list(const struct bk_tls *tls)
{
	return (tls->config.ca != NULL && count_in_ca_file(tls, true) > 0);
}

/* The functions below implement TLS sessions. */

static struct bk_tls_session *
session_new(struct bk_tls *tls, int verify, struct bk_buf *out)
{
	struct bk_tls_session *s = calloc(1, sizeof(*s));
	BIO *bio;

	if (s == NULL || (s->ssl = ssl.SSL_new(tls->context)) == NULL ||
	    (bio = ssl.BIO_new(buffers)) == NULL) {
		bk_tls_free(s);
		return (NULL);
	}
	s->out = out;
	ssl.BIO_set_data(bio, s);
	ssl.SSL_set_bio(s->ssl, bio, bio);
	ssl.SSL_set_verify(s->ssl, verify, NULL);
	return (s);
}

struct bk_tls_session *
bk_tls_connect(struct bk_tls *tls, const char *host, struct bk_buf *out)
{
	struct bk_tls_session *s = session_new(tls, SSL_VERIFY_PEER, out);

	/* Reject an empty host name, because OpenSSL would then accept a
	 * certificate for any host. */
	if (s == NULL || *host == '\0' || (s->host = strdup(host)) == NULL ||
	    ssl.SSL_set1_host(s->ssl, host) != 1) {
		bk_tls_free(s);
		return (NULL);
	}
	ssl.SSL_set_connect_state(s->ssl);
	return (s);
}

static int
server_verify_mode(const struct bk_tls *tls, bool wants_name)
{
	if (tls->config.client_auth)
		return (SSL_VERIFY_PEER | SSL_VERIFY_FAIL_IF_NO_PEER_CERT);
	return (wants_name && tls->config.ca != NULL ? SSL_VERIFY_PEER :
						       SSL_VERIFY_NONE);
}

struct bk_tls_session *
bk_tls_accept(struct bk_tls *tls, bool wants_name, struct bk_buf *out)
{
	struct bk_tls_session *s =
	    session_new(tls, server_verify_mode(tls, wants_name), out);

	if (s != NULL)
		ssl.SSL_set_accept_state(s->ssl);
	return (s);
}

bool
bk_tls_still_accepts(const struct bk_tls *tls, const struct bk_tls_session *s,
    bool wants_name)
{
	X509 *cert = ssl.SSL_get0_peer_certificate(s->ssl);

	if (ssl.SSL_get_SSL_CTX(s->ssl) == tls->context ||
	    (s->host == NULL &&
		server_verify_mode(tls, wants_name) == SSL_VERIFY_NONE))
		return (true);
	/* A client that was never asked for its certificate must reconnect, so
	 * that the rights of that certificate apply. */
	if (cert == NULL)
		return (!tls->config.client_auth &&
		    ssl.SSL_get_verify_mode(s->ssl) != SSL_VERIFY_NONE);
	return (verify_chain(tls, cert, ssl.SSL_get_peer_cert_chain(s->ssl),
		    false) == NULL);
}

void
bk_tls_free(struct bk_tls_session *s)
{
	if (s == NULL)
		return;
	ssl.SSL_free(s->ssl);
	free(s->host);
	free(s);
}

/* Save the peer's name. OpenSSL accepts a server whose host is only in the
 * common name. Existing clusters may rely on that, so warn instead of refusing
 * the server. */
static void
examine_peer(struct bk_tls_session *s)
{
	static bool has_warned;
	X509 *cert = ssl.SSL_get0_peer_certificate(s->ssl);

	if (cert == NULL)
		return;
	get_common_name(cert, s->peer_name);
	if (s->host == NULL || has_warned || lists_host(cert, s->host))
		return;
	has_warned = true;
	bk_log(BK_LOG_WARNING,
	    "%s: the bookie's TLS certificate names this host only in its "
	    "common name, as a client certificate might; issue one that lists "
	    "the host in subjectAltName",
	    s->host);
}

static int
explain_failure(const struct bk_tls_session *s, char why[BK_TLS_WHY])
{
	long verdict = ssl.SSL_get_verify_result(s->ssl);
	unsigned long error = ssl.ERR_peek_error();
	int code =
	    ERR_GET_LIB(error) == ERR_LIB_SSL ? ERR_GET_REASON(error) : 0;

	if (verdict == X509_V_ERR_HOSTNAME_MISMATCH ||
	    verdict == X509_V_ERR_IP_ADDRESS_MISMATCH)
		return (fail(why,
		    "the peer's TLS certificate is for another host; its "
		    "subjectAltName must list %s, which the bookie advertises",
		    s->host));
	if (verdict == X509_V_ERR_UNABLE_TO_GET_ISSUER_CERT_LOCALLY ||
	    verdict == X509_V_ERR_DEPTH_ZERO_SELF_SIGNED_CERT ||
	    verdict == X509_V_ERR_SELF_SIGNED_CERT_IN_CHAIN)
		return (fail(why,
		    "the peer's TLS certificate is from an unknown CA; check "
		    "--tls-ca"));
	if (verdict != X509_V_OK)
		return (fail(why, "the peer's TLS certificate is invalid: %s",
		    ssl.X509_verify_cert_error_string(verdict)));
	if (code == SSL_R_PEER_DID_NOT_RETURN_A_CERTIFICATE)
		return (fail(why,
		    "the peer sent no TLS certificate, which --tls-client-auth "
		    "requires"));
	/* OpenSSL reports a TLS alert from the peer as a reason code of
	 * SSL_AD_REASON_OFFSET or higher. */
	if (code >= SSL_AD_REASON_OFFSET)
		return (fail(why,
		    "the peer refused the TLS connection (%s); check "
		    "--tls-cert and the peer's log",
		    reason()));
	return (fail(why, "TLS failed: %s", reason()));
}

int
bk_tls_read(struct bk_tls_session *s, struct bk_bytes input,
    struct bk_buf *plain, char why[BK_TLS_WHY])
{
	uint8_t *to;
	int n, error;

	if (!s->has_input && input.len > 0 &&
	    input.data[0] != SSL3_RT_HANDSHAKE &&
	    input.data[0] != SSL3_RT_ALERT)
		return (fail(why, "the peer sent plaintext after START_TLS"));
	s->has_input |= input.len > 0;
	bk_cursor_init(&s->input, input.data, input.len);
	ssl.ERR_clear_error();
	do {
		to = bk_buf_reserve(plain,
		    bk_cursor_left(&s->input) + BK_TLS_RECORD);
		if (to == NULL)
			return (fail(why, "%s", strerror(errno)));
		if ((n = ssl.SSL_read(s->ssl, to, BK_TLS_RECORD)) > 0) {
			bk_buf_commit(plain, (size_t)n);
			s->partial = 0;
		}
	} while (n > 0);
	/* SSL_ERROR_ZERO_RETURN means that the peer sent close_notify. Ignore
	 * it, because the end of the TCP stream follows and ends the
	 * connection. */
	error = ssl.SSL_get_error(s->ssl, n);
	if (error != SSL_ERROR_WANT_READ && error != SSL_ERROR_ZERO_RETURN)
		return (explain_failure(s, why));
	if (!s->is_open && ssl.SSL_is_init_finished(s->ssl)) {
		s->is_open = true;
		s->partial = 0;
		examine_peer(s);
	}
	return (0);
}

size_t
bk_tls_buffered(const struct bk_tls_session *s)
{
	return (ssl.SSL_has_pending(s->ssl) == 1 ? MAX(s->partial, 1) : 0);
}

const char *
bk_tls_peer_name(const struct bk_tls_session *s)
{
	return (s->is_open ? s->peer_name : NULL);
}

int
bk_tls_write(struct bk_tls_session *s, struct bk_bytes data)
{
	if (!s->write_failed &&
	    ssl.SSL_write(s->ssl, data.data, (int)data.len) == (int)data.len)
		return (0);
	s->write_failed = true;
	errno = EPROTO;
	return (-1);
}

void
bk_tls_shutdown(struct bk_tls_session *s)
{
	(void)ssl.SSL_shutdown(s->ssl);
}
