/* ids.h - a sorted array of ledger ids with a fixed capacity. */
#ifndef BOOKIE_IDS_H
#define BOOKIE_IDS_H

#include <stdint.h>
#include <stdlib.h>

#include "base/xalloc.h"

struct ids {
	int64_t *id; /* Ledger ids, in ascending order. */
	size_t n;
};

static inline void
ids_fini(struct ids *s)
{
	free(s->id);
	*s = (struct ids){NULL, 0};
}

/* Empty the array and give it a capacity of n ids. */
static inline void
ids_alloc(struct ids *s, size_t n)
{
	ids_fini(s);
	s->id = xreallocarray(NULL, n + 1, sizeof(*s->id));
}

/* Append an id that is higher than all others. The array must not be full. */
static inline void
ids_add(struct ids *s, int64_t id)
{
	s->id[s->n++] = id;
}

static inline int
ids_compare(const void *a, const void *b)
{
	const int64_t *x = a, *y = b;

	return ((*x > *y) - (*x < *y));
}

static inline const int64_t *
ids_find(const struct ids *s, int64_t id)
{
	return (s->n > 0 ? bsearch(&id, s->id, s->n, sizeof(id), ids_compare) :
			   NULL);
}

#endif
