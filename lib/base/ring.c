/* ring.c - grows a ring buffer. */
#include "base/ring.h"

#include <stdint.h>
#include <stdlib.h>
#include <string.h>

void *
bk_ring_grow(void *ring, size_t item_size, size_t *first, size_t *cap,
    size_t min_cap)
{
	size_t size = *cap > 0 ? *cap * 2 : min_cap;
	size_t before = *first * item_size, after = (*cap - *first) * item_size;
	uint8_t *grown = reallocarray(NULL, size, item_size);

	if (grown == NULL)
		return (NULL);
	if (*cap > 0) {
		memcpy(grown, (uint8_t *)ring + before, after);
		memcpy(grown + after, ring, before);
	}
	free(ring);
	*first = 0;
	*cap = size;
	return (grown);
}
