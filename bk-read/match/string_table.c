/*
 * string_table.c - open addressing with a keyed hash, so that logs cannot cause collisions.
 *
 * A slot takes 8 bytes instead of the 16 of hash_table.h, so more values fit
 * within the memory limit. The rows "fields" of "make bench" look up each
 * selected entry here.
 */
#include "bk-read/match/string_table.h"

#include "base/xalloc.h"

#include <pthread.h>
#include <sodium.h>
#include <stdlib.h>

#define SLOTS_MIN 64

struct string_slot {
	uint32_t hash;
	uint32_t item; /* The item's index plus 1, or 0 in a free slot. */
};

/* All tables have the same key, so that a string's hash is valid in each of them. */
static uint8_t hash_key[crypto_shorthash_KEYBYTES];

static void
choose_hash_key(void)
{
	randombytes_buf(hash_key, sizeof(hash_key));
}

static uint32_t
hash_of(struct bk_bytes s)
{
	uint8_t hash[crypto_shorthash_BYTES];

	(void)crypto_shorthash(hash, s.data, s.len, hash_key);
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

static struct string_item *
add(struct string_table *t, struct bk_bytes s, uint32_t hash)
{
	struct string_slot *slot;

	if (2 * t->n >= t->nslots)
		grow(t);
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

struct string_item *
string_table_add(struct string_table *t, struct bk_bytes s)
{
	static pthread_once_t once = PTHREAD_ONCE_INIT;

	if (t->nslots == 0)
		(void)pthread_once(&once, choose_hash_key);
	return (add(t, s, hash_of(s)));
}

void
string_table_join(struct string_table *t, const struct string_table *other,
    string_join_fn *joined, void *arg)
{
	constexpr size_t PREFETCH_DISTANCE = 8;
	/* In the order of their slots, the strings would crowd one part of `t`. */
	uint32_t *hashes =
	    xcalloc(other->n + 1 + PREFETCH_DISTANCE, sizeof(*hashes));

	for (size_t i = 0; i < other->nslots; i++)
		hashes[other->slots[i].item] = other->slots[i].hash;
	for (size_t i = 0; i < other->n; i++) {
		struct bk_bytes s = string_of(other, &other->items[i]);

		if (!joined(arg, add(t, s, hashes[i + 1]), &other->items[i]))
			break;
		__builtin_prefetch(&t->slots[hashes[i + 1 + PREFETCH_DISTANCE] &
		    (t->nslots - 1)]);
	}
	free(hashes);
}

size_t
string_table_size(const struct string_table *t)
{
	return (t->nbytes + t->n * sizeof(*t->items) +
	    t->nslots * sizeof(*t->slots));
}

void
string_table_finish(struct string_table *t)
{
	free(t->slots);
	t->slots = nullptr;
}

void
string_table_fini(struct string_table *t)
{
	free(t->items);
	free(t->bytes);
	free(t->slots);
}
