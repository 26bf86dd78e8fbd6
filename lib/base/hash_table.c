/* hash_table.c - a hash table with linear probing and no tombstones. */
#include "base/hash_table.h"

#include <sodium.h>
#include <stdlib.h>

#define CAP_MIN 64

uint64_t
bk_hash_keyed(const uint8_t key[BK_HASH_KEY], struct bk_bytes bytes)
{
	uint8_t out[crypto_shorthash_BYTES];
	uint64_t hash;

	(void)crypto_shorthash(out, bytes.data, bytes.len, key);
	hash = bk_be64_get(out);
	return (hash != 0 ? hash : 1);
}

void
bk_hash_table_fini(struct bk_hash_table *t)
{
	free(t->slots);
	*t = (struct bk_hash_table){0};
}

/* Return the slot at which the search for a hash starts. The low bits of the
 * hash are ignored. They select a topic's shard, so they may be the same for
 * many items. */
static size_t
home_slot(const struct bk_hash_table *t, uint64_t hash)
{
	return ((size_t)(hash >> 20) & (t->cap - 1));
}

struct bk_hash_slot *
bk_hash_table_find(const struct bk_hash_table *t, uint64_t hash,
    const struct bk_hash_slot *after)
{
	size_t i;

	if (t->cap == 0)
		return (NULL);
	i = after == NULL ? home_slot(t, hash) : (size_t)(after - t->slots) + 1;
	for (;; i++) {
		struct bk_hash_slot *slot = &t->slots[i & (t->cap - 1)];

		if (slot->hash == hash)
			return (slot);
		if (slot->hash == 0)
			return (NULL);
	}
}

static struct bk_hash_slot *
insert(struct bk_hash_table *t, uint64_t hash)
{
	size_t i = home_slot(t, hash);

	while (t->slots[i].hash != 0)
		i = (i + 1) & (t->cap - 1);
	t->slots[i].hash = hash;
	t->n++;
	return (&t->slots[i]);
}

static int
grow(struct bk_hash_table *t)
{
	struct bk_hash_table old = *t;
	size_t cap = old.cap == 0 ? CAP_MIN : old.cap * 2;
	struct bk_hash_slot *slots = calloc(cap, sizeof(*slots));

	if (slots == NULL)
		return (-1);
	*t = (struct bk_hash_table){.slots = slots, .cap = cap};
	for (size_t i = 0; i < old.cap; i++) {
		if (old.slots[i].hash != 0)
			insert(t, old.slots[i].hash)->value =
			    old.slots[i].value;
	}
	free(old.slots);
	return (0);
}

struct bk_hash_slot *
bk_hash_table_add(struct bk_hash_table *t, uint64_t hash)
{
	if (t->n >= t->cap / 4 * 3 && grow(t) == -1)
		return (NULL);
	return (insert(t, hash));
}

/* Remove an item without leaving a tombstone. A lookup stops at the first empty
 * slot, so move later items into the gap if they could otherwise no longer be
 * found. */
void
bk_hash_table_remove(struct bk_hash_table *t, struct bk_hash_slot *slot)
{
	size_t mask = t->cap - 1;
	size_t gap = (size_t)(slot - t->slots);
	size_t i = gap;

	while (t->slots[i = (i + 1) & mask].hash != 0) {
		size_t home = home_slot(t, t->slots[i].hash);

		if (((i - home) & mask) < ((i - gap) & mask))
			continue;
		t->slots[gap] = t->slots[i];
		gap = i;
	}
	t->slots[gap] = (struct bk_hash_slot){0};
	t->n--;
}
