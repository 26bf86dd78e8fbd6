/*
 * table.c - a hash table with linear probing, split into parts by hash value.
 *
 * A slot takes 5 bytes instead of the 16 of hash_table.h, for the row
 * "hub_memory" of "make bench".
 */
#include "hub-relay/core/table.h"

#include "base/xalloc.h"

#include <sodium.h>
#include <stdlib.h>
#include <string.h>

/* Each slot has a tag byte. An unused slot has the tag FREE or DELETED. A used
 * slot's tag is derived from the hash of its string, and is at least
 * TAG_MIN. */
enum { FREE, DELETED, TAG_MIN };

#define SLOTS_MIN 8
#define REHASH_BATCH 16

struct probe {
	struct table_part *part;
	uint32_t slot;
	uint8_t tag;
};

/* Return the slot where the search for a string starts. Different bits of the
 * hash select the part of the table, the slot in that part and the tag byte. */
static struct probe
probe_start(const struct table *t, struct bk_bytes text)
{
	uint8_t out[crypto_shorthash_BYTES];
	struct probe p;
	uint64_t hash;

	(void)crypto_shorthash(out, text.data, text.len, t->key);
	memcpy(&hash, out, sizeof(hash));
	p.part = &t->parts[(hash >> 32) & (t->nparts - 1)];
	p.slot = (uint32_t)(((hash & UINT32_MAX) * p.part->nslots) >> 32);
	p.tag = (uint8_t)(hash >> 56);
	if (p.tag < TAG_MIN)
		p.tag = (uint8_t)(p.tag + TAG_MIN);
	return (p);
}

static void
probe_next(struct probe *p)
{
	if (++p->slot == p->part->nslots)
		p->slot = 0;
}

void
table_init(struct table *t, uint32_t nparts, const uint8_t key[16],
    table_text_fn *text, const void *owner)
{
	t->parts = xcalloc(nparts, sizeof(*t->parts));
	t->nparts = nparts;
	memcpy(t->key, key, sizeof(t->key));
	t->text = text;
	t->owner = owner;
}

void
table_fini(struct table *t)
{
	if (t->parts == NULL)
		return;
	for (uint32_t i = 0; i < t->nparts; i++)
		free(t->parts[i].numbers);
	free(t->parts);
	t->parts = NULL;
}

uint32_t
table_find(const struct table *t, struct bk_bytes text)
{
	struct probe p = probe_start(t, text);
	uint32_t number;

	if (p.part->nslots == 0)
		return (TABLE_NONE);
	for (; p.part->tags[p.slot] != FREE; probe_next(&p)) {
		if (p.part->tags[p.slot] != p.tag)
			continue;
		number = p.part->numbers[p.slot];
		if (bk_bytes_equal(t->text(t->owner, number), text))
			return (number);
	}
	return (TABLE_NONE);
}

static void
insert_at(struct probe p, uint32_t number)
{
	while (p.part->tags[p.slot] >= TAG_MIN)
		probe_next(&p);
	if (p.part->tags[p.slot] == FREE)
		p.part->taken++;
	p.part->tags[p.slot] = p.tag;
	p.part->numbers[p.slot] = number;
	p.part->count++;
}

/* Insert all entries of `old` into the table again, after a resize. Their
 * strings are fetched in batches, so that the CPU can overlap the cache
 * misses. */
static void
rehash(const struct table *t, const struct table_part *old)
{
	struct bk_bytes texts[REHASH_BATCH];
	uint32_t numbers[REHASH_BATCH], i = 0;
	size_t n;

	do {
		for (n = 0; n < REHASH_BATCH && i < old->nslots; i++) {
			if (old->tags[i] < TAG_MIN)
				continue;
			numbers[n] = old->numbers[i];
			texts[n] = t->text(t->owner, numbers[n]);
			n++;
		}
		for (size_t k = 0; k < n; k++)
			insert_at(probe_start(t, texts[k]), numbers[k]);
	} while (i < old->nslots);
}

/* The hash table is split into parts. Reallocate one part, with a size that
 * leaves a third of its slots free when it holds `count` strings. */
static void
rebuild(const struct table *t, struct table_part *part, uint32_t count)
{
	struct table_part old = *part;
	uint32_t nslots = SLOTS_MIN + count / 2 * 3;
	uint32_t *numbers = xmalloc(nslots * (sizeof(*numbers) + 1));

	*part = (struct table_part){
	    .numbers = numbers,
	    .tags = (uint8_t *)(numbers + nslots),
	    .nslots = nslots,
	};
	memset(part->tags, FREE, nslots);
	rehash(t, &old);
	free(old.numbers);
}

void
table_reserve(struct table *t, uint32_t count)
{
	for (uint32_t i = 0; i < t->nparts; i++)
		rebuild(t, &t->parts[i], count / t->nparts);
}

void
table_add(struct table *t, struct bk_bytes text, uint32_t number)
{
	struct probe p = probe_start(t, text);

	/* Keep one slot in eight free, so that probe sequences stay short. */
	if (p.part->taken + 1 > p.part->nslots / 8 * 7) {
		rebuild(t, p.part, p.part->count);
		p = probe_start(t, text);
	}
	insert_at(p, number);
}

void
table_remove(struct table *t, struct bk_bytes text, uint32_t number)
{
	struct probe p = probe_start(t, text);

	while (
	    p.part->tags[p.slot] < TAG_MIN || p.part->numbers[p.slot] != number)
		probe_next(&p);
	p.part->tags[p.slot] = DELETED;
	p.part->count--;
}

size_t
table_bytes(const struct table *t)
{
	size_t bytes = t->nparts * sizeof(*t->parts);

	for (uint32_t i = 0; i < t->nparts; i++)
		bytes += t->parts[i].nslots * (sizeof(uint32_t) + 1);
	return (bytes);
}
