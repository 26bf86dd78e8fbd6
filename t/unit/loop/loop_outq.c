/* loop_outq.c - tests the output queue of a connection. */
#include "loop/conn/outq.h"
#include "t/lib/tap.h"

#include <errno.h>
#include <stdlib.h>
#include <sys/socket.h>
#include <unistd.h>

#define BYTES 300000

static uint8_t source[BYTES];
static int released;

static void
release(void *arg)
{
	(void)arg;
	released++;
}

/* Queue the `source` array in pieces of varying size. Every third piece is
 * queued by reference instead of being copied. Return the number of such
 * pieces, or -1 on failure. */
static int
queue_all(struct bk_outq *q)
{
	size_t at = 0;
	size_t n;
	int refs = 0;

	for (unsigned i = 0; at < BYTES; i++) {
		n = (size_t)(i * 7919 % 1000);
		if (n > BYTES - at)
			n = BYTES - at;
		if (i % 3 == 0) {
			if (bk_outq_ref(q, (struct bk_bytes){source + at, n},
				release, NULL) == -1)
				return (-1);
			refs++;
		} else if (bk_buf_put(&q->copied, source + at, n) == -1) {
			return (-1);
		}
		at += n;
	}
	return (refs);
}

static void
test_order(size_t max)
{
	static uint8_t got[BYTES];
	struct bk_outq q = {0};
	size_t have = 0;
	bool counted = true;
	ssize_t n;
	int fds[2];
	int refs;

	tap_case("copied and referenced output is sent in order, %s",
	    max == SIZE_MAX ? "without a limit" : "in bursts");
	if (socketpair(AF_UNIX, SOCK_STREAM, 0, fds) == -1)
		abort();
	released = 0;
	refs = queue_all(&q);
	is_int(bk_outq_len(&q), BYTES, "all is queued");
	while (bk_outq_len(&q) > 0) {
		n = bk_outq_write(&q, fds[0], max);
		if (n == -1 ? errno != EAGAIN : (size_t)n > max)
			break;
		n = recv(fds[1], got + have, 4099, 0);
		if (n > 0)
			have += (size_t)n;
		counted = counted && bk_outq_len(&q) <= BYTES - have;
	}
	(void)shutdown(fds[0], SHUT_WR);
	while ((n = recv(fds[1], got + have, BYTES - have, 0)) > 0)
		have += (size_t)n;
	ok(counted, "the queue length decreases with each write");
	is_int(have, BYTES, "all arrives");
	ok(memcmp(got, source, BYTES) == 0, "the bytes arrive in order");
	is_int(released, refs, "each reference is released once");
	bk_outq_fini(&q);
	(void)close(fds[0]);
	(void)close(fds[1]);
}

static void
test_retained(void)
{
	struct bk_outq q = {0};
	uint8_t got[100];

	tap_case("a partly sent buffer is retained until all of it is sent");
	(void)bk_outq_ref(&q, (struct bk_bytes){source, 100}, NULL, NULL);
	(void)bk_outq_ref(&q, (struct bk_bytes){source, 50}, NULL, NULL);
	(void)bk_buf_put(&q.copied, source, 20);
	is_int(bk_outq_retained(&q), 0, "nothing is retained at first");
	(void)bk_outq_take(&q, got, 60);
	(void)bk_outq_take(&q, got, 39);
	is_int(bk_outq_retained(&q), 99, "a reference's sent part is retained");
	(void)bk_outq_take(&q, got, 11);
	is_int(bk_outq_retained(&q), 10, "a released reference does not count");
	(void)bk_outq_take(&q, got, 45);
	is_int(bk_outq_retained(&q), 5, "sent copied output is retained");
	(void)bk_outq_take(&q, got, 15);
	is_int(bk_outq_retained(&q), 0, "an empty queue retains nothing");
	bk_outq_fini(&q);
}

static void
test_discard(void)
{
	struct bk_outq q = {0};

	tap_case("discarding the queue releases all references");
	released = 0;
	(void)bk_outq_ref(&q, (struct bk_bytes){source, 10}, release, NULL);
	(void)bk_buf_put(&q.copied, source, 5);
	(void)bk_outq_ref(&q, (struct bk_bytes){source, 0}, release, NULL);
	bk_outq_fini(&q);
	is_int(released, 2, "both references are released");
	is_int(bk_outq_len(&q), 0, "the queue is empty");
}

static void
test_write_error(void)
{
	struct bk_outq q = {0};
	int fds[2];

	tap_case("writing to a closed peer fails with EPIPE");
	if (socketpair(AF_UNIX, SOCK_STREAM, 0, fds) == -1)
		abort();
	(void)close(fds[1]);
	(void)bk_buf_put(&q.copied, source, 5);
	errno = 0;
	ok(bk_outq_write(&q, fds[0], SIZE_MAX) == -1 && errno == EPIPE,
	    "the write fails without raising SIGPIPE");
	bk_outq_fini(&q);
	(void)close(fds[0]);
}

int
main(void)
{
	for (size_t i = 0; i < BYTES; i++)
		source[i] = (uint8_t)(i * 31 ^ i >> 8);
	test_order(SIZE_MAX);
	test_order(2896);
	test_retained();
	test_discard();
	test_write_error();
	return (tap_done());
}
