/* string_table.h - a hash table of byte strings, each with a counter. */
#ifndef READ_STRING_TABLE_H
#define READ_STRING_TABLE_H

#include "base/buf.h"

struct string_item {
	uint32_t offset, len; /* The string's place in the table's `bytes`. */
	int64_t count;
};

/* A zeroed table is empty. */
struct string_table {
	/* The owner may reorder the items once it no longer adds strings. */
	struct string_item *items;
	size_t n;
	uint8_t *bytes;
	size_t nbytes, capacity;
	struct string_slot *slots;
	size_t nslots;
};

/* Returns the string's item, whose count is 0 if it is new, or NULL if the strings would
 * exceed 4 GiB. The item is valid until the next call. */
struct string_item *string_table_add(struct string_table *t, struct bk_bytes s);
/* Gets the result of adding a string, and its item in the other table. Returns whether the
 * join goes on. */
typedef bool string_join_fn(void *arg, struct string_item *own,
    const struct string_item *other);
/* Like string_table_add(), for each string of `other` in order, without hashing it again. */
void string_table_join(struct string_table *t, const struct string_table *other,
    string_join_fn *joined, void *arg);
/* Returns the bytes that the strings and their bookkeeping take. */
size_t string_table_size(const struct string_table *t);
/* Frees the memory that only adding needs. No string may be added later. */
void string_table_finish(struct string_table *t);
void string_table_fini(struct string_table *t);

static inline struct bk_bytes
string_of(const struct string_table *t, const struct string_item *item)
{
	return ((struct bk_bytes){t->bytes + item->offset, item->len});
}

#endif
