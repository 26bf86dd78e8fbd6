/*
 * string_table.c - open addressing with a keyed hash, so that logs cannot cause collisions.
 *
 * A slot takes 8 bytes instead of the 16 of hash_table.h, so more values fit
 * within the memory limit. The rows "fields" of "make bench" look up each
 * selected entry here.
 */
#include "bk-read/match/string_table.h"

#include "base/xalloc.h"

#include <sodium.h>
#include <stdlib.h>

#define SLOTS_MIN 64

struct string_slot {
	uint32_t hash;
	uint32_t item; /* The item's index plus 1, or 0 in a free slot. */
};

static uint32_t
hash_of(const struct string_table *t, struct bk_bytes s)
{
	uint8_t hash[crypto_shorthash_BYTES];

	static_assert(sizeof(t->seed) == crypto_shorthash_KEYBYTES, "seed");
	(void)crypto_shorthash(hash, s.data, s.len, t->seed);
	return (bk_be32_get(hash));
}

/* Returns the string's slot, or the free slot where it belongs. */
static struct string_slot *
probe(const struct string_table *t, struct bk_bytes s, uint32_t hash)
{
	for (size_t i = hash;; i++) {
		struct string_slot *slot = &t->slots[i & (t->nslots - 1)];

		if (slot->item == 0 ||
		    (slot->hash == hash &&
			bk_bytes_equal(string_of(t, &t->items[slot->item - 1]),
			    s)))
			return (slot);
	}
}

static void
grow(struct string_table *t)
{
	size_t nslots = t->nslots > 0 ? 2 * t->nslots : SLOTS_MIN;
	struct string_slot *slots = xcalloc(nslots, sizeof(*slots));

	if (t->nslots == 0)
		randombytes_buf(t->seed, sizeof(t->seed));
	for (size_t i = 0; i < t->nslots; i++) {
		size_t at = t->slots[i].hash;

		if (t->slots[i].item == 0)
			continue;
		while (slots[at & (nslots - 1)].item != 0)
			at++;
		slots[at & (nslots - 1)] = t->slots[i];
	}
	free(t->slots);
	t->slots = slots;
	t->nslots = nslots;
}

struct string_item *
string_table_add(struct string_table *t, struct bk_bytes s)
{
	struct string_slot *slot;
	uint32_t hash;

	if (2 * t->n >= t->nslots)
		grow(t);
	hash = hash_of(t, s);
	if ((slot = probe(t, s, hash))->item != 0)
		return (&t->items[slot->item - 1]);
	if (s.len >= UINT32_MAX - t->nbytes)
		return (NULL);
	XARRAY_GROW(t->items, t->n);
	XARRAY_RESERVE(t->bytes, t->capacity, t->nbytes + s.len + 1);
	if (s.len > 0)
		memcpy(t->bytes + t->nbytes, s.data, s.len);
	t->items[t->n] =
	    (struct string_item){(uint32_t)t->nbytes, (uint32_t)s.len, 0};
	t->nbytes += s.len;
	*slot = (struct string_slot){hash, (uint32_t)++t->n};
	return (&t->items[t->n - 1]);
}

size_t
string_table_size(const struct string_table *t)
{
	return (t->nbytes + t->n * sizeof(*t->items) +
	    t->nslots * sizeof(*t->slots));
}

void
string_table_fini(struct string_table *t)
{
	free(t->items);
	free(t->bytes);
	free(t->slots);
}
