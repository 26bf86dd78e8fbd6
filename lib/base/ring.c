/* ring.c - grows a ring buffer. */
#include "base/ring.h"

#include <stdint.h>
#include <stdlib.h>
#include <string.h>

void *
bk_ring_grow(void *ring, size_t item_size, size_t *first, size_t *cap,
    size_t least)
{
	size_t size = *cap > 0 ? *cap * 2 : least;
	size_t before = *first * item_size,
	       behind = (*cap - *first) * item_size;
	uint8_t *grown = reallocarray(NULL, size, item_size);

	if (grown == NULL)
		return (NULL);
	if (*cap > 0) {
		memcpy(grown, (uint8_t *)ring + before, behind);
		memcpy(grown + behind, ring, before);
	}
	free(ring);
	*first = 0;
	*cap = size;
	return (grown);
}
