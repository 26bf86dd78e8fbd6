/* weakref.c - reference-counted weak references. */
#include "client/core/weakref.h"

#include <stdlib.h>

struct bk_weakref *
bk_weakref_new(void *owner)
{
	struct bk_weakref *g;

	if ((g = malloc(sizeof(*g))) == NULL)
		return (NULL);
	g->owner = owner;
	g->refs = 1;
	return (g);
}

struct bk_weakref *
bk_weakref_acquire(struct bk_weakref *g)
{
	g->refs++;
	return (g);
}

void *
bk_weakref_release(struct bk_weakref *g)
{
	void *owner = g->owner;

	if (--g->refs == 0)
		free(g);
	return (owner);
}

void
bk_weakref_invalidate(struct bk_weakref *g)
{
	if (g == NULL)
		return;
	g->owner = NULL;
	(void)bk_weakref_release(g);
}
