/* pipe_recall.c - recalls the content of a real pipe after random writes and reads. */
#include "tool/pipe_recall.h"
#include "t/lib/tap.h"

#include <err.h>
#include <fcntl.h>
#include <stdlib.h>
#include <unistd.h>

#define STEPS 40
#define STEP_BITS 19

/* Both writers take their bytes from `stream`, in order. */
static uint8_t stream[STEPS << STEP_BITS], got[1 << 20];

static size_t
random_size(void)
{
	long limit = 2L << random() % STEP_BITS;

	return ((size_t)(1 + random() % limit));
}

static size_t
count_of(ssize_t result)
{
	return (result > 0 ? (size_t)result : 0);
}

static void
run_round(int capacity, int foreign_step)
{
	struct bk_pipe_history *h = bk_pipe_history_new();
	size_t written = 0, consumed = 0, foreign_end = 0, n;
	struct bk_buf out = {0};
	int fds[2];

	if (h == NULL || pipe2(fds, O_NONBLOCK) == -1)
		err(1, "pipe");
	(void)fcntl(fds[1], F_SETPIPE_SZ, capacity);
	for (int step = 0; step < STEPS; step++) {
		consumed += count_of(read(fds[0], got, random_size()));
		n = count_of(write(fds[1], stream + written, random_size()));
		if (step != foreign_step)
			bk_pipe_history_add(h,
			    (struct bk_bytes){stream + written, n});
		else if (n > 0)
			foreign_end = written + n;
		written += n;
	}
	n = bk_pipe_recall(h, fds[1], &out);
	is_int(n, foreign_end > consumed ? 0 : written - consumed,
	    "recalled bytes");
	if (bk_buf_put(&out, got, count_of(read(fds[0], got, sizeof(got)))) ==
	    -1)
		err(1, "buffer");
	is_mem(bk_buf_head(&out), bk_buf_len(&out), stream + consumed,
	    written - consumed,
	    "each unread byte is either recalled or in the pipe");
	bk_buf_fini(&out);
	free(h);
	(void)close(fds[0]);
	(void)close(fds[1]);
}

int
main(void)
{
	srandom(1);
	for (size_t i = 0; i < sizeof(stream); i++)
		stream[i] = (uint8_t)random();
	tap_case(
	    "a recall takes all unread bytes, unless some are another writer's");
	for (int round = 0; round < 300; round++)
		run_round(round % 2 == 0 ? 1 << 16 : 1 << 20,
		    (int)(random() % STEPS));
	return (tap_done());
}
