/*
 * ring.h - growth of ring buffers. A ring is a FIFO queue in an array whose
 * capacity is a power of two. Item n is at index (first + n) & (cap - 1).
 */
#ifndef BK_RING_H
#define BK_RING_H

#include <stddef.h>

/* Double the capacity of a full ring buffer. If *cap is 0, allocate min_cap
 * items, which must be a power of two. Frees the old array and returns the new
 * one, with the first item at index 0. On failure, returns NULL with errno
 * ENOMEM and changes nothing. */
void *bk_ring_grow(void *ring, size_t item_size, size_t *first, size_t *cap,
    size_t min_cap);

#endif
