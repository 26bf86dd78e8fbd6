/*
 * counters.c - open addressing in a table that begins small, because each row has its own.
 *
 * The row "fields" of "make bench" for --stats updates two such tables for each
 * value. hash_table.h would take 1 kB for each.
 */
#include "bk-read/print/counters.h"

#include "base/xalloc.h"

#include <assert.h>
#include <stdlib.h>

#define SLOTS_MIN 4
#define GOLDEN_RATIO UINT32_C(0x9e3779b9)

/* Returns the key's slot, or the free slot where it belongs. */
static inline struct counter *
probe(const struct counters *c, int32_t key)
{
	uint32_t hash = (uint32_t)key * GOLDEN_RATIO;
	uint32_t i = (uint32_t)((uint64_t)hash * c->nslots >> 32);

	while (c->slots[i].key != 0 && c->slots[i].key != key)
		i = (i + 1) & (c->nslots - 1);
	return (&c->slots[i]);
}

static void
grow(struct counters *c)
{
	uint32_t nslots = c->nslots > 0 ? 2 * c->nslots : SLOTS_MIN;
	struct counters larger = {xcalloc(nslots, sizeof(*c->slots)), c->n,
	    nslots};

	for (uint32_t i = 0; i < c->nslots; i++)
		if (c->slots[i].key != 0)
			*probe(&larger, c->slots[i].key) = c->slots[i];
	free(c->slots);
	*c = larger;
}

void
counters_add(struct counters *c, int32_t key, int64_t amount)
{
	struct counter *slot;

	assert(key > 0);
	if (4 * c->n >= 3 * c->nslots)
		grow(c);
	slot = probe(c, key);
	c->n += slot->key == 0;
	slot->key = key;
	slot->count += amount;
}

void
counters_join(struct counters *c, const struct counters *other)
{
	/* The keys come in the order of their hashes, so they would crowd a smaller table. */
	while (c->nslots < other->nslots)
		grow(c);
	for (uint32_t i = 0; i < other->nslots; i++)
		if (other->slots[i].key != 0)
			counters_add(c, other->slots[i].key,
			    other->slots[i].count);
}

static int
compare_keys(const void *first, const void *second)
{
	const struct counter *a = first, *b = second;

	return (a->key - b->key);
}

void
counters_sort(struct counters *c)
{
	uint32_t n = 0;

	for (uint32_t i = 0; i < c->nslots; i++)
		if (c->slots[i].key != 0)
			c->slots[n++] = c->slots[i];
	if (n > 1)
		qsort(c->slots, n, sizeof(*c->slots), compare_keys);
}

void
counters_fini(struct counters *c)
{
	free(c->slots);
}
