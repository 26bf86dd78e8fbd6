/* weakref.c - reference-counted weak references. */
#include "client/core/weakref.h"

#include <stdlib.h>

struct bk_weakref *
bk_weakref_new(void *owner)
{
	struct bk_weakref *ref;

	if ((ref = malloc(sizeof(*ref))) == NULL)
		return (NULL);
	ref->owner = owner;
	ref->refs = 1;
	return (ref);
}

struct bk_weakref *
bk_weakref_acquire(struct bk_weakref *ref)
{
	ref->refs++;
	return (ref);
}

void *
bk_weakref_release(struct bk_weakref *ref)
{
	void *owner = ref->owner;

	if (--ref->refs == 0)
		free(ref);
	return (owner);
}

void
bk_weakref_invalidate(struct bk_weakref *ref)
{
	if (ref == NULL)
		return;
	ref->owner = NULL;
	(void)bk_weakref_release(ref);
}
