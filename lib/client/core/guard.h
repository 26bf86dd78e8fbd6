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

struct bk_guard {
	void *owner;   /* NULL once the object has been freed */
	unsigned refs; /* one for the owner and one per pending request */
};

/* Create a weak reference to owner. Return NULL if out of memory. */
struct bk_guard *bk_guard_new(void *owner);
/* Take a reference for a new request, and return the argument. */
struct bk_guard *bk_guard_hold(struct bk_guard *g);
/* Drop a request's reference. Return the owner, or NULL if it was freed. */
void *bk_guard_release(struct bk_guard *g);
/* Mark the owner as freed and drop its reference. Accepts NULL. */
void bk_guard_drop(struct bk_guard *g);

#endif
