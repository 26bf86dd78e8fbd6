/*
 * outq.c - queues a connection's output, either as a copy or as a pointer to
 * the caller's data, and writes it with sendmsg(2).
 */
#include "loop/conn/outq.h"
#include "base/ring.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <sys/uio.h>

#define REFS_MIN 16
#define IOVECS 128 /* Maximum number of iovecs per system call. */

struct bk_outq_ref {
	struct bk_bytes body; /* The part that is not sent yet. */
	/* Number of copied bytes that precede `body` in the output. `body` is
	 * sent when the queue's `sent` counter reaches this value. */
	uint64_t at;
	void (*release)(void *arg);
	void *arg;
};

static struct bk_outq_ref *
nth_ref(const struct bk_outq *q, size_t n)
{
	return (&q->refs[(q->head + n) & (q->cap - 1)]);
}

static void
drop_first_ref(struct bk_outq *q)
{
	struct bk_outq_ref ref = *nth_ref(q, 0);

	q->ref_bytes -= ref.body.len;
	q->ref_sent = 0;
	q->head = (q->head + 1) & (q->cap - 1);
	q->nrefs--;
	if (ref.release != NULL)
		ref.release(ref.arg);
}

void
bk_outq_fini(struct bk_outq *q)
{
	while (q->nrefs > 0)
		drop_first_ref(q);
	free(q->refs);
	bk_buf_fini(&q->copied);
	*q = (struct bk_outq){0};
}

int
bk_outq_ref(struct bk_outq *q, struct bk_bytes body, void (*release)(void *arg),
    void *arg)
{
	if (q->nrefs == q->cap) {
		struct bk_outq_ref *refs = bk_ring_grow(q->refs, sizeof(*refs),
		    &q->head, &q->cap, REFS_MIN);

		if (refs == NULL)
			return (-1);
		q->refs = refs;
	}
	*nth_ref(q, q->nrefs++) = (struct bk_outq_ref){
	    .body = body,
	    .at = q->sent + bk_buf_len(&q->copied),
	    .release = release,
	    .arg = arg,
	};
	q->ref_bytes += body.len;
	return (0);
}

size_t
bk_outq_len(const struct bk_outq *q)
{
	return (bk_buf_len(&q->copied) + q->ref_bytes);
}

size_t
bk_outq_retained(const struct bk_outq *q)
{
	return (q->copied.start + q->ref_sent);
}

static struct iovec
piece(const uint8_t *data, size_t len)
{
	return ((struct iovec){.iov_base = (void *)data, .iov_len = len});
}

/* Fill iov with the start of the queued output. Returns the number of iovecs
 * used. */
static size_t
gather(const struct bk_outq *q, struct iovec iov[IOVECS])
{
	const uint8_t *p = bk_buf_head(&q->copied);
	const uint8_t *end = p + bk_buf_len(&q->copied);
	const struct bk_outq_ref *ref;
	const uint8_t *next;
	size_t i;
	size_t n = 0;

	for (i = 0; i < q->nrefs && n + 2 <= IOVECS; i++) {
		ref = nth_ref(q, i);
		next = bk_buf_head(&q->copied) + (ref->at - q->sent);
		if (next > p)
			iov[n++] = piece(p, (size_t)(next - p));
		iov[n++] = piece(ref->body.data, ref->body.len);
		p = next;
	}
	if (i == q->nrefs && end > p && n < IOVECS)
		iov[n++] = piece(p, (size_t)(end - p));
	return (n);
}

/* Remove len sent bytes from the front of the queue. */
static void
consume(struct bk_outq *q, size_t len)
{
	struct bk_outq_ref *ref;
	size_t n;

	while (q->nrefs > 0) {
		ref = nth_ref(q, 0);
		n = (size_t)(ref->at - q->sent);
		if (n > len)
			break;
		bk_buf_consume(&q->copied, n);
		q->sent += n;
		len -= n;
		if (len < ref->body.len) {
			ref->body.data += len;
			ref->body.len -= len;
			q->ref_bytes -= len;
			q->ref_sent += len;
			return;
		}
		len -= ref->body.len;
		drop_first_ref(q);
	}
	bk_buf_consume(&q->copied, len);
	q->sent += len;
}

size_t
bk_outq_take(struct bk_outq *q, uint8_t *to, size_t max)
{
	struct iovec iov[IOVECS];
	size_t all = 0, some, i, n, len;

	while (all < max && bk_outq_len(q) > 0) {
		n = gather(q, iov);
		some = 0;
		for (i = 0; i < n && all + some < max; i++) {
			len = iov[i].iov_len;
			if (len > max - all - some)
				len = max - all - some;
			if (len > 0)
				memcpy(to + all + some, iov[i].iov_base, len);
			some += len;
		}
		consume(q, some);
		all += some;
	}
	return (all);
}

ssize_t
bk_send_burst(int fd, struct iovec *iov, size_t count, size_t max)
{
	struct msghdr msg = {.msg_iov = iov};
	int flags = MSG_NOSIGNAL | MSG_DONTWAIT;
	ssize_t n;

	for (size_t i = 0; i < count && max > 0; i++) {
		if (iov[i].iov_len >= max) {
			iov[i].iov_len = max;
			flags |= MSG_EOR;
		}
		max -= iov[i].iov_len;
		msg.msg_iovlen++;
	}
	do
		n = sendmsg(fd, &msg, flags);
	while (n == -1 && errno == EINTR);
	return (n);
}

ssize_t
bk_outq_write(struct bk_outq *q, int fd, size_t max)
{
	struct iovec iov[IOVECS];
	ssize_t n = bk_send_burst(fd, iov, gather(q, iov), max);

	if (n >= 0)
		consume(q, (size_t)n);
	return (n);
}
