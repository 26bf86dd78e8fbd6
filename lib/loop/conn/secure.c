/*
 * secure.c - exchanges data in encrypted blocks, called batches, after a handshake
 * inside frames of the application protocol (secure_handshake.c).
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

#include "crypto/channel.h"

#include <errno.h>
#include <stdlib.h>
#include <sys/socket.h>
#include <unistd.h>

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
		r = bk_secure_read_handshake(s, fd);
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

int
bk_secure_new(const struct bk_security *how, struct bk_secure **secure)
{
	struct bk_secure *s;

	*secure = NULL;
	if (!bk_secure_may_encrypt(how)) {
		bk_secure_warn_of_near_miss(how);
		return (0);
	}
	s = calloc(1, sizeof(*s));
	if (s == NULL)
		return (-1);
	s->how = how;
	bk_inq_init(&s->wire, 4 + BK_BATCH_CIPHERTEXT_MAX);
	if (bk_secure_start(s) == -1) {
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
bk_secure_is_plain(const struct bk_secure *s)
{
	return (s->stage == PLAIN);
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
