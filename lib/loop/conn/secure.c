/*
 * secure.c - runs the encryption handshake inside frames of the application
 * protocol, and then exchanges data in encrypted blocks, called batches.
 *
 *	START --unencrypted frame, if allowed--> PLAIN
 *	  `--handshake frame--> HANDSHAKE --peer trusted--> OPEN
 *	                            `--otherwise--> REFUSED
 *
 * The connecting side starts in HANDSHAKE. Batches are encrypted in a buffer
 * that all connections of a thread share, so an idle connection needs none.
 * If the first frame is a START_TLS request, secure_tls.c takes over.
 */
#include "loop/conn/scratch.h"
#include "loop/conn/secure_impl.h"

#include "base/log/log.h"
#include "crypto/channel.h"
#include "loop/conn/key_advice.h"

#include <errno.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <unistd.h>

#define FIRST_MAX 4096 /* Frame size limit before authentication. */
#define REMOVED "the peer was removed from the peers file"
#define REVOKED "the peer's key is revoked"

/* Functions that decide whether a peer is allowed. */

static bool
needs_channel(const struct bk_security *how)
{
	switch (bk_trust_transport(how->trust, how->name)) {
	case BK_TRANSPORT_ENCRYPTED:
		return (true);
	case BK_TRANSPORT_PLAIN:
		return (false);
	case BK_TRANSPORT_UNLISTED:
		break;
	}
	return (how->strict || bk_trust_file(how->trust) != NULL);
}

/* Return whether a connection may need the encryption layer. A server without a
 * key file, a peers file or a certificate does not, because it accepts every
 * client without encryption. */
static bool
may_use_encryption(const struct bk_security *how)
{
	if (bk_secure_tls_applies(how))
		return (true);
	if (!how->accepts)
		return (needs_channel(how));
	return (
	    bk_trust_has_key(how->trust) || bk_trust_file(how->trust) != NULL);
}

static bool
may_be_plain(const struct bk_security *how)
{
	if (bk_secure_tls_is_required(how))
		return (false);
	if (bk_trust_file(how->trust) == NULL)
		return (!how->strict);
	return (bk_trust_find(how->trust, how->name, NULL) != NULL);
}

static const char *
file(const struct bk_secure *s)
{
	const char *name = bk_trust_file(s->how->trust);

	return (name != NULL ? name : "the peers file");
}

/* Refuse a peer whose key is not trusted. */
static void
refuse_key(struct bk_secure *s)
{
	const struct bk_security *how = s->how;
	char key[BK_PUBLIC_KEY_TEXT];

	bk_public_key_print(bk_channel_peer(s->channel), key);
	/* A line in the peers file would have all rights, and could not be revoked. */
	if (how->accepts &&
	    bk_trust_why_absent(how->trust, bk_channel_peer(s->channel)) ==
		BK_KEY_UNADMITTED)
		(void)bk_secure_refuse(s,
		    "unknown peer key %s; admit its machine with 'bk-server admit'",
		    key);
	else if (how->accepts)
		(void)bk_secure_refuse(s,
		    "unknown peer key; to accept it, choose a NAME for "
		    "the peer and add this line to %s: NAME %s",
		    file(s), key);
	else if (bk_trust_transport(how->trust, how->name) ==
	    BK_TRANSPORT_ENCRYPTED)
		(void)bk_secure_refuse(s,
		    "the peer's key %s does not match the key in %s; "
		    "another host may be impersonating the peer",
		    key, file(s));
	else
		(void)bk_secure_refuse(s,
		    "unknown peer key; to trust it, add this line to %s: "
		    "%s %s",
		    file(s), how->name, key);
}

static bool
is_trusted(const struct bk_secure *s)
{
	const uint8_t *key;

	if (s->tls != NULL)
		return (bk_secure_tls_is_listed(s));
	key = bk_channel_peer(s->channel);
	if (s->how->accepts)
		return (bk_trust_find(s->how->trust, NULL, key) != NULL);
	return (bk_trust_expects(s->how->trust, s->how->name, key));
}

/* Return why a client that has authenticated with a key must be disconnected, or
 * NULL. If its rights have changed, it reconnects and repeats its requests. */
static const char *
why_key_ended(const struct bk_secure *s)
{
	const uint8_t *key = bk_channel_peer(s->channel);
	const struct bk_peer_line *line =
	    bk_trust_find(s->how->trust, NULL, key);

	if (line != NULL)
		return (line->since > s->epoch ?
			"the peer's rights have changed" :
			NULL);
	return (bk_trust_why_absent(s->how->trust, key) == BK_KEY_REVOKED ?
		REVOKED :
		REMOVED);
}

const char *
bk_secure_why_revoked(const struct bk_security *how, const struct bk_secure *s)
{
	if (s != NULL && s->stage != OPEN)
		return (NULL);
	if (s == NULL && !how->accepts)
		return (may_use_encryption(how) ?
			"the reloaded settings require an encrypted connection" :
			NULL);
	if (s != NULL ? s->tls != NULL && !bk_secure_tls_is_current(s) :
			bk_secure_tls_is_required(how))
		return (BK_SECURE_TLS_REVOKED);
	if (s != NULL && s->tls == NULL && how->accepts)
		return (why_key_ended(s));
	if (s != NULL ? is_trusted(s) : may_be_plain(how))
		return (NULL);
	return (REMOVED);
}

/* Warn once if a client connects unencrypted to a server for which the peers
 * file appears to ask for encryption. */
static void
warn_of_near_miss(const struct bk_security *how)
{
	static bool has_warned;
	const struct bk_peer_line *line;

	if (how->accepts || has_warned ||
	    (line = bk_trust_near_miss(how->trust, how->name)) == NULL)
		return;
	has_warned = true;
	bk_log(BK_LOG_WARNING,
	    "%s:%u: this line does not apply to %s, so the connection is not "
	    "encrypted; a server's line needs its port, and a hub needs a key",
	    bk_trust_file(how->trust), line->number, how->name);
}

/* The functions below perform the handshake. */

bool
bk_secure_refuse(struct bk_secure *s, const char *fmt, ...)
{
	va_list ap;

	va_start(ap, fmt);
	(void)vsnprintf(s->why, sizeof(s->why), fmt, ap);
	va_end(ap);
	s->stage = REFUSED;
	return (false);
}

/* Queue the response that tells a client that it is refused. Returns false. */
static bool
reject_client(struct bk_secure *s, struct bk_bytes frame)
{
	/* Ignore a failure to queue the refusal. The client then sees the
	 * connection close without an explanation. */
	(void)s->how->envelope->wrap_response(frame, (struct bk_bytes){NULL, 0},
	    &s->unsent);
	return (false);
}

/* Refuse a client whose key is not trusted. Returns false. */
static bool
reject_key(struct bk_secure *s, struct bk_bytes frame)
{
	switch (
	    bk_trust_why_absent(s->how->trust, bk_channel_peer(s->channel))) {
	case BK_KEY_UNDECIDED:
		/* A client retries if the connection closes without a refusal. */
		return (bk_secure_refuse(s,
		    "cannot check the peer's key, because the list of admitted keys is not current; the peer will retry"));
	case BK_KEY_REVOKED:
		(void)bk_secure_refuse(s, REVOKED);
		break;
	case BK_KEY_UNKNOWN:
	case BK_KEY_UNADMITTED:
		refuse_key(s);
		break;
	}
	return (reject_client(s, frame));
}

static void
refuse_plain(struct bk_secure *s)
{
	if (bk_secure_tls_is_required(s->how))
		(void)bk_secure_refuse(s,
		    "the peer does not use TLS, which --tls-only or "
		    "--tls-client-auth requires");
	else
		(void)bk_secure_refuse(s,
		    "the peer does not use encryption, and %s has no 'plain' "
		    "line that allows this peer to connect unencrypted",
		    file(s));
}

/* On the server, handle a frame that arrives before the handshake is complete.
 * Returns false if no further frames should be delivered: for example, the
 * client was rejected, or the rest of the input is encrypted. */
static bool
on_client_frame(struct bk_secure *s, struct bk_bytes frame)
{
	const struct bk_envelope *envelope = s->how->envelope;
	uint8_t reply[BK_HANDSHAKE_MAX];
	struct bk_bytes message;
	size_t len;

	if (s->stage == START && bk_secure_tls_on_request(s, frame))
		return (false);
	if (!envelope->unwrap_request(frame, &message)) {
		if (s->stage == START && may_be_plain(s->how)) {
			s->stage = PLAIN;
			return (
			    s->frame(s->arg, (uint8_t *)frame.data, frame.len));
		}
		refuse_plain(s);
		return (reject_client(s, frame));
	}
	s->stage = HANDSHAKE;
	if (bk_channel_handshake(s->channel, message, reply, &len) != BK_OK)
		return (bk_secure_refuse(s,
		    "the peer sent an invalid encryption handshake"));
	if (bk_channel_peer(s->channel) != NULL && !is_trusted(s))
		return (reject_key(s, frame));
	if (envelope->wrap_response(frame, (struct bk_bytes){reply, len},
		&s->unsent) == -1)
		return (bk_secure_refuse(s, "%s", strerror(errno)));
	if (!bk_channel_can_receive(s->channel))
		return (true);
	s->stage = OPEN;
	s->epoch = bk_trust_epoch(s->how->trust);
	bk_trust_connected(s->how->trust, bk_channel_peer(s->channel));
	s->is_observed = bk_trust_observe_open(s->how->trust, s->how->name,
	    bk_channel_peer(s->channel));
	return (false);
}

static bool
handshake_declined(struct bk_secure *s)
{
	char key[BK_PUBLIC_KEY_TEXT];

	if (bk_channel_peer(s->channel) == NULL &&
	    bk_trust_transport(s->how->trust, s->how->name) ==
		BK_TRANSPORT_ENCRYPTED) {
		/* The peers file lists a key for this peer, which makes
		 * encryption mandatory. Do not suggest adding a "plain" line
		 * (permission to connect unencrypted) to that file, because the
		 * line would have no effect. */
		(void)bk_secure_refuse(s,
		    "the peer does not offer encryption, although %s "
		    "lists a key for it",
		    file(s));
	} else if (bk_channel_peer(s->channel) == NULL) {
		(void)bk_secure_refuse(s,
		    "the peer does not offer encryption; to connect "
		    "without it, add this line to %s: %s plain",
		    file(s), s->how->name);
	} else if (bk_advises_admission()) {
		(void)bk_secure_refuse(s,
		    "the peer rejected this program's key, which is unknown or "
		    "revoked; get a new one with 'bk-server admit' on the server");
	} else {
		bk_public_key_print(bk_trust_self(s->how->trust)->public, key);
		(void)bk_secure_refuse(s,
		    "the peer rejected this program's key; add this "
		    "public key to the peers file on the peer's host: %s",
		    key);
	}
	return (false);
}

/* On the client, handle a handshake message from the server. The client's next
 * message reveals its public key, so that message is sent only if the server's
 * key is trusted. */
static bool
on_server_frame(struct bk_secure *s, struct bk_bytes frame)
{
	const struct bk_envelope *envelope = s->how->envelope;
	uint8_t next[BK_HANDSHAKE_MAX];
	struct bk_bytes message;
	size_t len;

	if (s->channel == NULL) {
		bk_secure_tls_on_response(s, frame);
		return (false);
	}
	if (!envelope->unwrap_response(frame, &message))
		return (handshake_declined(s));
	if (bk_channel_handshake(s->channel, message, next, &len) != BK_OK)
		return (bk_secure_refuse(s,
		    "the peer sent an invalid encryption handshake"));
	if (bk_channel_can_receive(s->channel)) {
		s->stage = OPEN;
		return (false);
	}
	if (!is_trusted(s)) {
		refuse_key(s);
		return (false);
	}
	if (envelope->wrap_request((struct bk_bytes){next, len}, &s->unsent) ==
	    -1)
		return (bk_secure_refuse(s, "%s", strerror(errno)));
	return (true);
}

static bool
on_first_frames(void *arg, uint8_t *payload, size_t len)
{
	struct bk_secure *s = arg;

	if (s->stage == PLAIN)
		return (s->frame(s->arg, payload, len));
	return (s->how->accepts ?
		on_client_frame(s, (struct bk_bytes){payload, len}) :
		on_server_frame(s, (struct bk_bytes){payload, len}));
}

/* Functions that decrypt input. */

static bool
on_frame(void *arg, uint8_t *payload, size_t len)
{
	struct bk_secure *s = arg;

	s->keep_reading = s->frame(s->arg, payload, len);
	return (s->keep_reading);
}

static bool
on_batch(void *arg, uint8_t *payload, size_t len)
{
	struct bk_secure *s = arg;
	struct bk_bytes plain;

	if (bk_channel_decrypt(s->channel, payload, len, &plain) != BK_OK)
		return (bk_secure_refuse(s,
		    "cannot decrypt data from the peer: it was modified "
		    "in transit"));
	s->result =
	    bk_inq_feed(s->in, (uint8_t *)plain.data, plain.len, on_frame, s);
	return (s->keep_reading && s->result == BK_INQ_OK);
}

/* Switch from the handshake to encrypted data. Any bytes received after the
 * last handshake frame are already encrypted, so move them to s->wire for
 * decryption. */
static void
switch_to_batches(struct bk_secure *s)
{
	s->wire.buffered = s->in->buffered;
	bk_buf_init(&s->in->buffered);
}

static enum bk_inq_result
read_batches(struct bk_secure *s, int fd)
{
	enum bk_inq_result r;

	if (fd == -1 && bk_buf_len(&s->in->buffered) > 0) {
		r = bk_inq_resume(s->in, on_frame, s);
		if (r != BK_INQ_OK || !s->keep_reading)
			return (r);
	}
	r = fd == -1 ? bk_inq_resume(&s->wire, on_batch, s) :
		       bk_inq_read(&s->wire, fd, on_batch, s);
	if (r == BK_INQ_OVERSIZE)
		(void)bk_secure_refuse(s,
		    "cannot decrypt data from the peer: it was modified "
		    "in transit");
	return (r != BK_INQ_OK ? r : s->result);
}

/* Switch to TLS. Any bytes received after the START_TLS frame must be TLS
 * records, and must never be delivered as frames. */
static enum bk_inq_result
switch_to_tls(struct bk_secure *s)
{
	struct bk_buf rest = s->in->buffered;
	enum bk_inq_result r;

	bk_buf_init(&s->in->buffered);
	r = bk_secure_tls_feed(s, bk_buf_content(&rest));
	bk_buf_fini(&rest);
	return (r);
}

/* Read from fd, decrypt the TLS records and deliver the frames. A frame
 * callback may overwrite the thread's scratch buffer. That is safe, because
 * all input is decrypted before the first frame is delivered. */
static enum bk_inq_result
read_tls(struct bk_secure *s, int fd)
{
	struct bk_scratch *shared = bk_scratch();
	ssize_t n = 0;

	if (shared == NULL)
		return (BK_INQ_FAILED);
	if (fd != -1 &&
	    (n = read(fd, shared->cipher, sizeof(shared->cipher) / 2)) <= 0)
		return (bk_inq_result_of(n));
	return (bk_secure_tls_feed(s,
	    (struct bk_bytes){shared->cipher, (size_t)n}));
}

static enum bk_inq_result
read_handshake(struct bk_secure *s, int fd)
{
	size_t max_frame = s->in->max_frame;
	enum bk_inq_result r;

	if (bk_secure_is_handshaking(s) && max_frame > FIRST_MAX)
		s->in->max_frame = FIRST_MAX;
	r = fd == -1 ? bk_inq_resume(s->in, on_first_frames, s) :
		       bk_inq_read(s->in, fd, on_first_frames, s);
	s->in->max_frame = max_frame;
	/* A first frame larger than FIRST_MAX cannot be a handshake message. If
	 * its length is within the normal frame limit, it is an ordinary
	 * request from a client that does not use encryption. Reject the client
	 * without waiting for the rest of the frame. */
	if (r == BK_INQ_OVERSIZE && s->stage == START &&
	    bk_be32_get(bk_buf_head(&s->in->buffered)) < max_frame) {
		refuse_plain(s);
	}
	return (r);
}

enum bk_inq_result
bk_secure_read(struct bk_secure *s, struct bk_inq *in, int fd,
    bk_inq_frame_fn *frame, void *arg)
{
	enum bk_inq_result r;

	s->in = in;
	s->frame = frame;
	s->arg = arg;
	s->keep_reading = true;
	s->result = BK_INQ_OK;
	if (s->tls != NULL) {
		r = read_tls(s, fd);
	} else if (s->stage == OPEN) {
		r = read_batches(s, fd);
	} else {
		r = read_handshake(s, fd);
		if (s->tls != NULL) {
			r = switch_to_tls(s);
		} else if (s->stage == OPEN) {
			switch_to_batches(s);
			r = read_batches(s, -1);
		}
	}
	return (s->stage == REFUSED ? BK_INQ_REFUSED : r);
}

size_t
bk_secure_buffered(const struct bk_secure *s)
{
	if (s->tls != NULL)
		return (bk_tls_buffered(s->tls));
	return (bk_buf_len(&s->wire.buffered));
}

/* The functions below encrypt and send output. */

bool
bk_secure_can_send(const struct bk_secure *s)
{
	if (s->tls != NULL || s->channel == NULL)
		return (s->stage == OPEN);
	return (s->stage == PLAIN ||
	    (s->stage != REFUSED && bk_channel_can_send(s->channel)));
}

size_t
bk_secure_unsent(const struct bk_secure *s)
{
	return (bk_buf_len(&s->unsent));
}

size_t
bk_secure_record_max(const struct bk_secure *s)
{
	if (s->stage == PLAIN)
		return (0);
	return (s->tls != NULL ? BK_TLS_RECORD : BK_BATCH_MAX);
}

static ssize_t
write_some(int fd, const uint8_t *data, size_t len, size_t max)
{
	struct iovec iov = {(void *)data, len};

	return (bk_send_burst(fd, &iov, 1, max));
}

/* Encrypt queued output into the thread's scratch buffer. Returns the number
 * of bytes to send from that buffer. */
static size_t
encrypt_batches(struct bk_secure *s, struct bk_outq *out,
    struct bk_scratch *shared)
{
	size_t len = 0, n;

	while (len + BK_SCRATCH_BATCH <= sizeof(shared->cipher)) {
		n = bk_outq_take(out, shared->cipher + len + BK_BATCH_HEAD,
		    BK_BATCH_MAX);
		if (n == 0)
			break;
		len += bk_channel_encrypt(s->channel, shared->cipher + len, n);
	}
	return (len);
}

ssize_t
bk_secure_write(struct bk_secure *s, struct bk_outq *out, int fd, size_t max)
{
	struct bk_scratch *shared;
	size_t len, sent;
	ssize_t n;
	int error;

	if (s->stage == PLAIN)
		return (bk_outq_write(out, fd, max));
	if (s->tls != NULL && bk_buf_len(&s->unsent) == 0 &&
	    bk_secure_tls_encrypt(s, out) == -1)
		return (-1);
	if (s->tls != NULL || bk_buf_len(&s->unsent) > 0) {
		n = write_some(fd, bk_buf_head(&s->unsent),
		    bk_buf_len(&s->unsent), max);
		if (n > 0)
			bk_buf_consume(&s->unsent, (size_t)n);
		return (n);
	}
	if ((shared = bk_scratch()) == NULL)
		return (-1);
	len = encrypt_batches(s, out, shared);
	n = write_some(fd, shared->cipher, len, max);
	error = errno;
	sent = n > 0 ? (size_t)n : 0;
	if (sent < len &&
	    bk_buf_put(&s->unsent, shared->cipher + sent, len - sent) == -1)
		return (-1);
	errno = error;
	return (n);
}

void
bk_secure_shutdown(struct bk_secure *s, int fd)
{
	if (s->tls == NULL || s->stage != OPEN)
		return;
	bk_tls_shutdown(s->tls);
	(void)write_some(fd, bk_buf_head(&s->unsent), bk_buf_len(&s->unsent),
	    SIZE_MAX);
	bk_buf_fini(&s->unsent);
}

/* Functions that create the encryption layer and query its state. */

/* Prepare the handshake. A client also queues its first message. Returns 0, or
 * -1 when out of memory. */
static int
start(struct bk_secure *s)
{
	const struct bk_security *how = s->how;
	uint8_t first[BK_HANDSHAKE_MAX];
	size_t len;

	s->stage = how->accepts ? START : HANDSHAKE;
	if (!how->accepts && bk_secure_tls_applies(how))
		return (bk_secure_tls_request(s));
	s->channel = bk_channel_new(!how->accepts, bk_trust_self(how->trust),
	    how->envelope->protocol);
	if (s->channel == NULL)
		return (-1);
	if (how->accepts)
		return (0);
	if (bk_channel_handshake(s->channel, (struct bk_bytes){NULL, 0}, first,
		&len) != BK_OK)
		return (-1);
	return (how->envelope->wrap_request((struct bk_bytes){first, len},
	    &s->unsent));
}

int
bk_secure_new(const struct bk_security *how, struct bk_secure **secure)
{
	struct bk_secure *s;

	*secure = NULL;
	if (!may_use_encryption(how)) {
		warn_of_near_miss(how);
		return (0);
	}
	s = calloc(1, sizeof(*s));
	if (s == NULL)
		return (-1);
	s->how = how;
	bk_inq_init(&s->wire, 4 + BK_BATCH_CIPHERTEXT_MAX);
	if (start(s) == -1) {
		bk_secure_free(s);
		return (-1);
	}
	*secure = s;
	return (0);
}

void
bk_secure_free(struct bk_secure *s)
{
	if (s == NULL)
		return;
	if (s->is_observed)
		bk_trust_observe_close(s->how->trust, s->how->name);
	bk_channel_free(s->channel);
	bk_tls_free(s->tls);
	bk_inq_fini(&s->wire);
	bk_buf_fini(&s->unsent);
	free(s);
}

bool
bk_secure_is_handshaking(const struct bk_secure *s)
{
	return (s->stage == HANDSHAKE ||
	    (s->stage == START && !may_be_plain(s->how)));
}

bool
bk_secure_is_plain(const struct bk_secure *s)
{
	return (s->stage == PLAIN);
}

const uint8_t *
bk_secure_peer(const struct bk_secure *s)
{
	const uint8_t *key = s->tls == NULL && s->channel != NULL ?
	    bk_channel_peer(s->channel) :
	    NULL;
	/* A server proves its key before it can reject the client's. */
	bool was_rejected = key != NULL && s->stage == REFUSED &&
	    !s->how->accepts && is_trusted(s);

	return (s->stage == OPEN || was_rejected ? key : NULL);
}

const char *
bk_secure_peer_name(const struct bk_secure *s)
{
	return (s->tls != NULL ? bk_tls_peer_name(s->tls) : NULL);
}

const char *
bk_secure_why(const struct bk_secure *s)
{
	return (s->why);
}
