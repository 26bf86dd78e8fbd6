/*
 * hub_table.h - a hash table of 16 bytes a slot, for a million topics or
 * subscriptions. Slots are found by a hash of 64 bits; whether it is the right
 * one among equals is the caller's to see.
 */
#ifndef BK_HUB_TABLE_H
#define BK_HUB_TABLE_H

#include "base/buf.h"

#include <stddef.h>
#include <stdint.h>

#define BK_HUB_KEY 16 /* bytes */

struct bk_hub_slot {
	uint64_t hash; /* 0: free */
	union {
		void *item;
		uint64_t value;
	};
};

struct bk_hub_table {
	struct bk_hub_slot *slots;
	size_t cap; /* power of two, or 0 */
	size_t n;
};

/* SipHash-2-4 as a big-endian number, as for the shards of topics; never 0. */
uint64_t bk_hub_hash(const uint8_t key[BK_HUB_KEY], struct bk_bytes bytes);

/* Frees the slots; the table, all zero, is empty and usable again. */
void bk_hub_table_fini(struct bk_hub_table *t);
/* The first slot with this hash, or the next one after another; or NULL. */
struct bk_hub_slot *bk_hub_table_find(const struct bk_hub_table *t,
    uint64_t hash, const struct bk_hub_slot *after);
/* One more slot, with value 0; NULL when out of memory. Slots move. */
struct bk_hub_slot *bk_hub_table_add(struct bk_hub_table *t, uint64_t hash);
/* Slots move. */
void bk_hub_table_remove(struct bk_hub_table *t, struct bk_hub_slot *slot);

#endif
