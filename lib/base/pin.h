/*
 * pin.h - deferred freeing of objects in callback-driven code.
 *
 * A caller may free an object of the data path from inside one of the object's
 * callbacks. The object pins its memory for the duration of each callback. Its
 * free function releases all other resources at once and then calls
 * bk_free_when_unpinned() instead of free().
 *
 * struct bk_pins is a member of the object and starts out zeroed. The object
 * must come from malloc(). These functions are not thread-safe.
 */
#ifndef BK_PIN_H
#define BK_PIN_H

#include <assert.h>
#include <stdlib.h>

struct bk_pins {
	unsigned count;
	bool freed; /* True once bk_free_when_unpinned() has been called. */
};

static inline void
bk_pin(struct bk_pins *pins)
{
	pins->count++;
}

/* Remove one pin (a reference that delays freeing). Returns false if the object
 * has been freed; the caller must then not use it again. */
static inline bool
bk_unpin(struct bk_pins *pins, void *object)
{
	bool alive = !pins->freed;

	assert(pins->count > 0);
	if (--pins->count == 0 && !alive)
		free(object);
	return (alive);
}

/* Free the object now if it has no pins (references that delay freeing).
 * Otherwise the last bk_unpin() frees it. */
static inline void
bk_free_when_unpinned(struct bk_pins *pins, void *object)
{
	pins->freed = true;
	if (pins->count == 0)
		free(object);
}

#endif
