/*
 * window.h - a sliding read buffer over a file. Blocks that cannot be read
 * appear as zeros, so a scan can continue past disk errors.
 */
#ifndef BOOKIE_WINDOW_H
#define BOOKIE_WINDOW_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

struct window {
	int fd;
	uint64_t size; /* Size of the file. */
	uint8_t *bytes;
	size_t cap;
	uint64_t start;
	size_t len;
	bool unreadable;     /* Some block could not be read. */
	uint64_t bad_offset; /* Offset of the first unreadable block. */
};

/* Allocate cap bytes, a multiple of 4096. Return -1 if memory runs out. */
int window_init(struct window *w, size_t cap);
void window_fini(struct window *w);
/* Switch the window to a file of the given size. */
void window_open(struct window *w, int fd, uint64_t size);
/* Return the file's bytes at `offset`, and store their count in *len. The count
 * is at least `want` unless the file ends first. `want` must not exceed the
 * window's capacity. The bytes are valid until the next call. An unreadable
 * block is returned as zeros and sets w->unreadable. */
const uint8_t *window_at(struct window *w, uint64_t offset, size_t want,
    size_t *len);

#endif
