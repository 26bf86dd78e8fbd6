/*
 * window.h - a sliding read buffer over a file. Blocks that cannot be read
 * appear as zeros, so a scan can continue past disk errors.
 */
#ifndef BOOKIE_WINDOW_H
#define BOOKIE_WINDOW_H

#include <pthread.h>
#include <stddef.h>
#include <stdint.h>

struct window {
	int fd;
	uint64_t size; /* Size of the file. */
	size_t step;   /* Bytes per read. */
	/* The current buffer and the spare one. The second half of each buffer
	 * receives one read of `step` bytes. The first half holds up to `step`
	 * unconsumed bytes that are copied from the other buffer. */
	uint8_t *buffer, *spare;
	const uint8_t *bytes; /* The `len` bytes at file offset `start`. */
	uint64_t start;
	size_t len;
	bool unreadable;     /* Some block could not be read. */
	uint64_t bad_offset; /* Offset of the first unreadable block. */

	bool reads_ahead; /* window_read_ahead() was called. */
	bool has_thread;
	bool has_ahead; /* The read-ahead thread has filled `spare`. */
	pthread_t thread;
};

/* Prepare to read `step` bytes at a time, a multiple of 4096. Return -1 if memory
 * runs out. */
int window_init(struct window *w, size_t step);
void window_fini(struct window *w);
/* Speed up the reading of large files. From now on, a thread reads the next `step`
 * bytes while the caller processes the current ones. The reads bypass the page cache,
 * and the caller must not use the file itself. */
void window_read_ahead(struct window *w);
/* Switch the window to a file of the given size. The file must stay open until
 * the next call of this function or window_fini(). */
void window_open(struct window *w, int fd, uint64_t size);
/* Return the file's bytes at `offset`, and store their count in *len. The count
 * is at least `want` unless the file ends first. `want` must not exceed the
 * window's step. The bytes are valid until the next call. An unreadable
 * block is returned as zeros and sets w->unreadable. */
const uint8_t *window_at(struct window *w, uint64_t offset, size_t want,
    size_t *len);

#endif
