/*
 * table.h - a compact hash table that maps byte strings to numbers.
 *
 * The caller stores the strings and returns them through a callback. A slot
 * holds only a number and one byte of the hash, so the table costs 6 to 7 bytes
 * per string. The table is split into parts that are resized separately, which
 * bounds the time of a single insertion.
 */
#ifndef HUB_TABLE_H
#define HUB_TABLE_H

#include "base/buf.h"

#include <stddef.h>
#include <stdint.h>

#define TABLE_NONE UINT32_MAX

/* A callback that returns the string which the table maps to `number`. The
 * table itself stores no strings. */
typedef struct bk_bytes table_text_fn(const void *owner, uint32_t number);

struct table_part {
	uint32_t *numbers;
	/* For each slot, one byte that marks the slot as unused or holds part
	 * of its string's hash. The array follows `numbers` in the same
	 * allocation. */
	uint8_t *tags;
	uint32_t nslots;
	uint32_t count;
	uint32_t taken; /* slots that are used or marked deleted */
};

struct table {
	struct table_part *parts;
	uint32_t nparts; /* a power of two, at most 65536 */
	uint8_t key[16];
	table_text_fn *text;
	const void *owner;
};

/* Initialize an empty table with `nparts` separately resized parts. */
void table_init(struct table *t, uint32_t nparts, const uint8_t key[16],
    table_text_fn *text, const void *owner);
void table_fini(struct table *t);

/* Make room for `count` strings in an empty table. */
void table_reserve(struct table *t, uint32_t count);
/* Return the number that a string maps to, or TABLE_NONE. */
uint32_t table_find(const struct table *t, struct bk_bytes text);
/* Add a string that is not yet in the table. */
void table_add(struct table *t, struct bk_bytes text, uint32_t number);
/* Remove a string, which must be in the table. */
void table_remove(struct table *t, struct bk_bytes text, uint32_t number);
size_t table_bytes(const struct table *t);

#endif
