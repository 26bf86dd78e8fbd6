/*
 * outq.h - the output queue of a connection. Data is either copied into the
 * queue or referenced in place, and is sent in the order in which it was
 * queued.
 */
#ifndef BK_OUTQ_H
#define BK_OUTQ_H

#include "base/buf.h"

#include <stddef.h>
#include <stdint.h>
#include <sys/types.h>
#include <sys/uio.h>

struct bk_outq_ref;

/* A zeroed struct is an empty queue. */
struct bk_outq {
	/* Buffer to which callers append output directly. */
	struct bk_buf copied;
	uint64_t sent; /* Total bytes sent from the `copied` buffer. */
	/* Ring buffer of pointers to the callers' data, for output that
	 * bk_outq_ref() queued without copying it. */
	struct bk_outq_ref *refs;
	size_t head;
	size_t nrefs;
	size_t cap;
	size_t ref_bytes; /* Total unsent bytes in `refs`. */
	size_t ref_sent;  /* Bytes already sent from the first reference. */
};

/* Discard the queued output, and call the release callbacks given to
 * bk_outq_ref(). The queue can then be used again. */
void bk_outq_fini(struct bk_outq *q);
/* Queue body without copying it. release(arg), if not NULL, is called once body
 * has been sent or discarded. Returns 0, or -1 with errno ENOMEM and without
 * calling release. */
int bk_outq_ref(struct bk_outq *q, struct bk_bytes body,
    void (*release)(void *arg), void *arg);
size_t bk_outq_len(const struct bk_outq *q);
/* Return the number of sent bytes that are still in memory because the rest of
 * their buffer is queued. */
size_t bk_outq_retained(const struct bk_outq *q);
/* Move up to max bytes from the front of the queue into a buffer. Returns the
 * number of bytes moved. */
size_t bk_outq_take(struct bk_outq *q, uint8_t *to, size_t max);
/* Send queued output with one call of bk_send_burst(). */
ssize_t bk_outq_write(struct bk_outq *q, int fd, size_t max);

/* Send up to `max` bytes with one sendmsg(2) call, which may shorten an element of `iov`.
 * TCP does not join later output to a write that has reached `max`. Returns the number of
 * bytes sent, or -1 with errno. */
ssize_t bk_send_burst(int fd, struct iovec *iov, size_t count, size_t max);

#endif
