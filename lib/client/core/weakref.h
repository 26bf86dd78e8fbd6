/*
 * weakref.h - a weak reference: a pointer to an object that becomes NULL when
 * the object is freed.
 *
 * Requests to the metadata store cannot be cancelled. An object therefore
 * passes its weak reference as the callback argument, and the callback finds
 * out from it whether the object still exists. Each bk_weakref_acquire() must
 * be matched by one bk_weakref_release().
 */
#ifndef BK_WEAKREF_H
#define BK_WEAKREF_H

struct bk_weakref {
	void *owner; /* NULL once the object has been freed */
	/* reference count: one for the object, plus one per pending request */
	unsigned refs;
};

/* Create a weak reference to the object `owner`. Return NULL if out of
 * memory. */
struct bk_weakref *bk_weakref_new(void *owner);
/* Increment the reference count before starting a request. Return `ref`. */
struct bk_weakref *bk_weakref_acquire(struct bk_weakref *ref);
/* Decrement the reference count when a request completes. Return the referenced
 * object, or NULL if that object has been freed. */
void *bk_weakref_release(struct bk_weakref *ref);
/* Call this when freeing the referenced object. Pending requests then get NULL
 * from bk_weakref_release(). Accepts NULL. */
void bk_weakref_invalidate(struct bk_weakref *ref);

#endif
