/*
 * pipe_recall.c - opens a pipe for reading through /proc, and empties it.
 *
 * The kernel locks a pipe for a whole read(), so a single call gets exactly the bytes
 * that the real reader has not got. Other processes may write to the same pipe, so its
 * content is first inspected with tee() and compared with the history.
 *
 * Copying all output to the history would slow it down, so the inner blocks of a large
 * write are kept only as checksums. If the reader has stopped within such a block, its
 * rest cannot be checked. The next block vouches for it, because no other writer can
 * get into the middle of a non-blocking write.
 */
#include "tool/pipe_recall.h"

#include "crypto/digest.h"

#include <errno.h>
#include <fcntl.h>
#include <poll.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>
#include <unistd.h>

#define BLOCK ((size_t)4096)
/* The largest pipe that Linux allows by default. */
#define HISTORY_SIZE ((size_t)1 << 20)
#define NBLOCKS (HISTORY_SIZE / BLOCK + 1)

/* The arrays are rings of the latest blocks. */
struct bk_pipe_history {
	uint64_t written; /* bytes since the last recall */
	bool is_copied[NBLOCKS];
	uint32_t checksums[NBLOCKS];
	uint8_t copies[NBLOCKS][BLOCK];
};

struct bk_pipe_history *
bk_pipe_history_new(void)
{
	return (calloc(1, sizeof(struct bk_pipe_history)));
}

void
bk_pipe_history_add(struct bk_pipe_history *h, struct bk_bytes written)
{
	for (size_t done = 0, n; done < written.len; done += n) {
		size_t i = (size_t)(h->written / BLOCK % NBLOCKS);
		size_t at = (size_t)(h->written % BLOCK);

		n = MIN(written.len - done, BLOCK - at);
		h->is_copied[i] = at > 0 || written.len - done < 2 * BLOCK;
		if (h->is_copied[i])
			memcpy(h->copies[i] + at, written.data + done, n);
		else
			h->checksums[i] = bk_crc32c(0, written.data + done, n);
		h->written += n;
	}
}

static bool
ends_with(const struct bk_pipe_history *h, const uint8_t *data, size_t len)
{
	bool same = len <= MIN(h->written, HISTORY_SIZE);

	for (size_t n; same && len > 0; data += n, len -= n) {
		size_t i = (size_t)((h->written - len) / BLOCK % NBLOCKS);
		size_t at = (size_t)((h->written - len) % BLOCK);

		n = MIN(len, BLOCK - at);
		if (h->is_copied[i])
			same = memcmp(h->copies[i] + at, data, n) == 0;
		else if (at == 0)
			same = h->checksums[i] == bk_crc32c(0, data, n);
	}
	return (same);
}

/* Copy the content of a pipe without removing it. Return its length, or -1. */
static ssize_t
peek(int from, uint8_t *to, int capacity)
{
	ssize_t n = -1;
	int copy[2];

	if (pipe2(copy, O_CLOEXEC | O_NONBLOCK) == -1)
		return (-1);
	if (fcntl(copy[1], F_SETPIPE_SZ, capacity) != -1 &&
	    tee(from, copy[1], (size_t)capacity, SPLICE_F_NONBLOCK) > 0)
		n = read(copy[0], to, (size_t)capacity);
	(void)close(copy[0]);
	(void)close(copy[1]);
	return (n);
}

static int
open_for_reading(int fd)
{
	char path[32];

	(void)snprintf(path, sizeof(path), "/proc/self/fd/%d", fd);
	return (open(path, O_RDONLY | O_NONBLOCK | O_CLOEXEC));
}

bool
bk_pipe_holds_history(const struct bk_pipe_history *h, int fd)
{
	const int capacity = fcntl(fd, F_GETPIPE_SZ),
		  from = open_for_reading(fd);
	uint8_t *data = capacity > 0 ? malloc((size_t)capacity) : NULL;
	const ssize_t n =
	    data != NULL && from != -1 ? peek(from, data, capacity) : 0;
	const bool holds = n > 0 && ends_with(h, data, (size_t)n);

	free(data);
	if (from != -1)
		(void)close(from);
	return (holds);
}

/* Empty the pipe into `to` if it holds only the end of the history. Return the number
 * of bytes. */
static size_t
take(const struct bk_pipe_history *h, int fd, uint8_t *to, int capacity)
{
	const int from = open_for_reading(fd);
	ssize_t n;

	if (from == -1)
		return (0);
	n = peek(from, to, capacity);
	if (n > 0 && ends_with(h, to, (size_t)n))
		n = read(from, to, (size_t)capacity);
	else
		n = 0;
	(void)close(from);
	return (n > 0 ? (size_t)n : 0);
}

/* Write bytes back to the pipe that was just emptied. This waits only if another
 * writer has filled the pipe meanwhile, because that writer's bytes must not be lost. */
static void
put_back(int fd, const uint8_t *data, size_t len)
{
	for (size_t done = 0; done < len;) {
		ssize_t n = write(fd, data + done, len - done);

		if (n > 0)
			done += (size_t)n;
		else if (errno == EAGAIN || errno == EINTR)
			(void)poll(&(struct pollfd){fd, POLLOUT, 0}, 1, -1);
		else
			return;
	}
}

size_t
bk_pipe_recall(struct bk_pipe_history *h, int fd, struct bk_buf *out)
{
	int capacity = fcntl(fd, F_GETPIPE_SZ);
	struct bk_buf all = {0};
	size_t n;

	if (capacity <= 0 ||
	    bk_buf_reserve(&all, (size_t)capacity + bk_buf_len(out)) == NULL)
		return (0);
	n = take(h, fd, all.data, capacity);
	/* Another process may have written just after the inspection. */
	if (!ends_with(h, all.data, n)) {
		put_back(fd, all.data, n);
		n = 0;
	}
	if (n > 0)
		h->written = 0;
	all.end = n;
	(void)bk_buf_put(&all, bk_buf_head(out), bk_buf_len(out));
	bk_buf_fini(out);
	*out = all;
	return (n);
}
