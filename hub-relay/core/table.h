/*
 * table.h - finds byte strings by their hash. The strings lie elsewhere and are
 * known by numbers; a slot holds a number and a byte of the hash, 6 to 7 bytes
 * for each string. It grows in parts, so that no single add takes long.
 */
#ifndef HUB_TABLE_H
#define HUB_TABLE_H

#include "base/buf.h"

#include <stddef.h>
#include <stdint.h>

#define TABLE_NONE UINT32_MAX

/* The string of a number that is in the table. */
typedef struct bk_bytes table_text_fn(const void *owner, uint32_t number);

struct table_part {
	uint32_t *numbers;
	uint8_t *tags; /* behind the numbers */
	uint32_t nslots;
	uint32_t count;
	uint32_t taken; /* slots that are or were in use */
};

struct table {
	struct table_part *parts;
	uint32_t nparts; /* power of two, at most 65536 */
	uint8_t key[16];
	table_text_fn *text;
	const void *owner;
};

/* 0, or -1 when out of memory: then there is nothing to free. */
int table_init(struct table *t, uint32_t nparts, const uint8_t key[16],
    table_text_fn *text, const void *owner);
void table_fini(struct table *t);

/* Have room for count strings at once, in a table that is empty; 0, or -1. */
int table_reserve(struct table *t, uint32_t count);
/* The number of a string, or TABLE_NONE. */
uint32_t table_find(const struct table *t, struct bk_bytes text);
/* Add a string that is not there; 0, or -1 when out of memory. */
int table_add(struct table *t, struct bk_bytes text, uint32_t number);
/* Remove one that is there. */
void table_remove(struct table *t, struct bk_bytes text, uint32_t number);
size_t table_bytes(const struct table *t);

#endif
