/* window.c - buffered reading of a file that tolerates unreadable blocks. */
#include "bk-bookied/io/window.h"
#include "base/os/thread.h"
#include "bk-bookied/io/disk.h"
#include "bk-bookied/io/heap.h"

#include <string.h>

#define BLOCK 4096

int
window_init(struct window *w, size_t step)
{
	*w = (struct window){.fd = -1, .step = step};
	/* Avoid malloc(), whose heap would keep the huge page setting of
	 * window_read_ahead() after the buffers are freed. */
	w->buffer = heap_map(2 * step);
	w->spare = heap_map(2 * step);
	w->bytes = w->buffer;
	if (w->buffer != NULL && w->spare != NULL)
		return (0);
	window_fini(w);
	return (-1);
}

void
window_read_ahead(struct window *w)
{
	w->reads_ahead = true;
	/* A direct read into huge pages needs far fewer I/O segments, which can double
	 * its speed. */
	heap_prefer_huge(w->buffer, 2 * w->step);
	heap_prefer_huge(w->spare, 2 * w->step);
}

/* Wait for the read-ahead thread, if there is one. Return whether it has read
 * the next part of the file into w->spare. */
static bool
take_ahead(struct window *w)
{
	if (!w->has_thread)
		return (false);
	(void)pthread_join(w->thread, NULL);
	w->has_thread = false;
	return (w->has_ahead);
}

void
window_fini(struct window *w)
{
	(void)take_ahead(w);
	heap_unmap(w->buffer, 2 * w->step);
	heap_unmap(w->spare, 2 * w->step);
	w->buffer = w->spare = NULL;
}

void
window_open(struct window *w, int fd, uint64_t size)
{
	(void)take_ahead(w);
	w->fd = fd;
	w->size = size;
	w->start = 0;
	w->len = 0;
	w->unreadable = false;
	w->bad_offset = 0;
}

static void
mark_unreadable(struct window *w, uint64_t offset)
{
	if (!w->unreadable)
		w->bad_offset = offset;
	w->unreadable = true;
}

/* Read one block at a time, and substitute zeros for blocks that fail. */
static void
read_blockwise(struct window *w, uint64_t offset, size_t len)
{
	size_t at;

	for (at = 0; at < len; at += BLOCK) {
		size_t n = len - at < BLOCK ? len - at : BLOCK;

		if (disk_read(w->fd, w->spare + w->step + at, n, offset + at) ==
		    (ssize_t)n)
			continue;
		memset(w->spare + w->step + at, 0, n);
		mark_unreadable(w, offset + at);
	}
}

static size_t
step_at(const struct window *w, uint64_t offset)
{
	return (
	    w->size - offset < w->step ? (size_t)(w->size - offset) : w->step);
}

/* Read up to w->step bytes at `offset` into the second half of the spare
 * buffer. Return false if the read fails or is short. */
static bool
read_step(const struct window *w, uint64_t offset)
{
	size_t len = step_at(w, offset);
	uint8_t *to = w->spare + w->step;
	ssize_t n = w->reads_ahead ? disk_read_direct(w->fd, to, len, offset) :
				     disk_read(w->fd, to, len, offset);

	return (n == (ssize_t)len);
}

static void *
read_ahead(void *arg)
{
	struct window *w = arg;

	w->has_ahead = read_step(w, w->start + w->len);
	return (NULL);
}

/* Move the window to `offset`. Bytes from `offset` on that are already buffered
 * are kept instead of being read again. */
static void
refill(struct window *w, uint64_t offset)
{
	uint64_t end = w->start + w->len;
	bool continues = offset >= w->start && offset <= end;
	size_t kept = continues ? (size_t)(end - offset) : 0;
	uint8_t *filled = w->spare;

	if (!(take_ahead(w) && continues) && !read_step(w, offset + kept))
		read_blockwise(w, offset + kept, step_at(w, offset + kept));
	memcpy(filled + w->step - kept, w->bytes + w->len - kept, kept);
	w->spare = w->buffer;
	w->buffer = filled;
	w->bytes = filled + w->step - kept;
	w->start = offset;
	w->len = kept + step_at(w, offset + kept);
	/* Start a thread to read ahead. If none is started, the next refill()
	 * does the read itself. */
	w->has_thread = w->reads_ahead && w->start + w->len < w->size &&
	    bk_thread_start(&w->thread, read_ahead, w) == 0;
}

const uint8_t *
window_at(struct window *w, uint64_t offset, size_t want, size_t *len)
{
	uint64_t end;

	if (offset >= w->size) {
		*len = 0;
		return (w->bytes);
	}
	if (want > w->size - offset)
		want = (size_t)(w->size - offset);
	end = w->start + w->len;
	if (offset < w->start || offset > end || want > end - offset)
		refill(w, offset);
	*len = (size_t)(w->start + w->len - offset);
	return (w->bytes + (offset - w->start));
}
