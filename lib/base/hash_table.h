/*
 * hash_table.h - a compact hash table, with 16 bytes per slot.
 *
 * The table stores only a 64-bit hash and a value. The caller compares keys if
 * several slots have the same hash. A zeroed table is empty. Adding or removing
 * a slot invalidates all slot pointers.
 */
#ifndef BK_HASH_TABLE_H
#define BK_HASH_TABLE_H

#include "base/buf.h"

#include <stddef.h>
#include <stdint.h>

#define BK_HASH_KEY 16 /* size of a hash key in bytes */

struct bk_hash_slot {
	uint64_t hash; /* 0 marks a free slot */
	union {
		void *item;
		uint64_t value;
	};
};

struct bk_hash_table {
	struct bk_hash_slot *slots;
	size_t cap; /* power of two, or 0 */
	size_t n;
};

/* Return the SipHash-2-4 of `bytes` as a big-endian number, with 0 mapped to 1.
 * This function also assigns topics to shards, so its result must never change. */
uint64_t bk_hash_keyed(const uint8_t key[BK_HASH_KEY], struct bk_bytes bytes);

/* Free the slots, which leaves an empty, usable table. */
void bk_hash_table_fini(struct bk_hash_table *t);
/* Return the next slot with this hash, or NULL if there is none. `after` is the
 * previous result, or NULL to get the first slot. */
struct bk_hash_slot *bk_hash_table_find(const struct bk_hash_table *t,
    uint64_t hash, const struct bk_hash_slot *after);
/* Add a slot with the value 0. `hash` must not be 0, and only its bits from the 21st on
 * choose the slot. Return NULL if out of memory. */
struct bk_hash_slot *bk_hash_table_add(struct bk_hash_table *t, uint64_t hash);
void bk_hash_table_remove(struct bk_hash_table *t, struct bk_hash_slot *slot);

#endif
