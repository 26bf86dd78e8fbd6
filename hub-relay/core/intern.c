/*
 * intern.c - stores each interned string in a small block of memory, called a
 * cell, that never moves.
 *
 * A string's number is the offset of its cell in units of 4 bytes. A short
 * string therefore costs its length, about 4 more bytes, and one hash table
 * slot.
 *
 * A cell holds a u8 reference count, a u8 length and the text. If the count
 * would exceed 254, CARRY references move to an overflow hash table. A text
 * longer than 254 bytes is allocated separately, and the cell holds its
 * address. Free cells are kept in one list per size, linked through their first
 * bytes.
 */
#include "hub-relay/core/intern.h"

#include "base/xalloc.h"
#include "hub-relay/core/table.h"

#include <bsd/sys/queue.h>
#include <sodium.h>
#include <stdlib.h>
#include <string.h>

#include <uthash.h>

#define UNIT 4
/* Size of one chunk of string storage (64 KiB), in units of 4 bytes. */
#define CHUNK_UNITS 16384
/* The hash table is split into this many parts, which are resized separately.
 * With 10^7 strings, one resize then moves only 10^4 of them. */
#define PARTS 1024
#define CELL_HEAD 2
/* A string's length byte has this value if its text is allocated separately. */
#define LONG_TEXT 255
/* A string's reference count has one byte. When the count overflows, this many
 * references move to a separate hash table. */
#define CARRY 128
#define CELL_UNITS_MAX ((CELL_HEAD + LONG_TEXT - 1 + UNIT - 1) / UNIT)

struct long_text {
	LIST_ENTRY(long_text) entry;
	size_t len;
	uint8_t text[];
};

struct ref_overflow {
	uint32_t number;
	/* The part of a string's reference count that does not fit into its
	 * one-byte counter, in units of CARRY references. The value is at least
	 * 1. */
	uint32_t carries;
	UT_hash_handle hh;
};

struct intern_table {
	struct table table;
	uint8_t **chunks;
	uint32_t nchunks;
	/* Offset in `chunks` of the first space that has never been allocated,
	 * in units of 4 bytes. */
	uint32_t next;
	/* The heads of the free lists, indexed by block size in units of 4
	 * bytes. Each is the offset of a free block, or 0 if the list is
	 * empty. */
	uint32_t free[CELL_UNITS_MAX + 1];
	LIST_HEAD(, long_text) long_texts;
	size_t long_bytes;
	struct ref_overflow *overflows;
};

static uint8_t *
cell_at(const struct intern_table *n, uint32_t number)
{
	return (n->chunks[number / CHUNK_UNITS] +
	    (size_t)(number % CHUNK_UNITS) * UNIT);
}

static struct long_text *
long_text_of(const uint8_t *cell)
{
	uintptr_t address;

	memcpy(&address, cell + CELL_HEAD, sizeof(address));
	return ((struct long_text *)address);
}

struct bk_bytes
intern_text(const struct intern_table *n, uint32_t number)
{
	const uint8_t *cell = cell_at(n, number);
	const struct long_text *l;

	if (cell[1] != LONG_TEXT)
		return ((struct bk_bytes){cell + CELL_HEAD, cell[1]});
	l = long_text_of(cell);
	return ((struct bk_bytes){l->text, l->len});
}

static struct bk_bytes
text_of(const void *owner, uint32_t number)
{
	return (intern_text(owner, number));
}

struct intern_table *
intern_new(void)
{
	struct intern_table *n = xcalloc(1, sizeof(*n));
	uint8_t key[16];

	LIST_INIT(&n->long_texts);
	randombytes_buf(key, sizeof(key));
	table_init(&n->table, PARTS, key, text_of, n);
	return (n);
}

void
intern_free(struct intern_table *n)
{
	struct ref_overflow *m, *next_m;
	struct long_text *l, *next_l;

	if (n == NULL)
		return;
	HASH_ITER(hh, n->overflows, m, next_m) {
		HASH_DEL(n->overflows, m);
		free(m);
	}
	LIST_FOREACH_SAFE(l, &n->long_texts, entry, next_l)
		free(l);
	table_fini(&n->table);
	for (uint32_t i = 0; i < n->nchunks; i++)
		free(n->chunks[i]);
	free(n->chunks);
	free(n);
}

/* Functions that allocate storage for strings. */

static uint32_t
cell_units(size_t len)
{
	size_t size = len < LONG_TEXT ? len : sizeof(void *);

	return ((uint32_t)((CELL_HEAD + size + UNIT - 1) / UNIT));
}

static void
free_cell(struct intern_table *n, uint32_t number, uint32_t nunits)
{
	memcpy(cell_at(n, number), &n->free[nunits], UNIT);
	n->free[nunits] = number;
}

/* Allocate another chunk of string storage. The unused end of the previous
 * chunk goes on a free list. The first chunk is used from offset 1, because 0
 * is not a valid string number. */
static void
add_chunk(struct intern_table *n)
{
	uint32_t end = n->nchunks * CHUNK_UNITS;

	/* The numbers can address 16 GiB. */
	if (n->nchunks == UINT32_MAX / CHUNK_UNITS)
		bk_out_of_memory();
	XARRAY_GROW(n->chunks, n->nchunks);
	n->chunks[n->nchunks] = xmalloc((size_t)CHUNK_UNITS * UNIT);
	if (n->next < end)
		free_cell(n, n->next, end - n->next);
	n->next = end == 0 ? 1 : end;
	n->nchunks++;
}

/* Allocate `nunits` * 4 bytes of storage for one string. Return the offset of
 * that storage divided by 4, which is the number that identifies the string. */
static uint32_t
alloc_cell(struct intern_table *n, uint32_t nunits)
{
	uint32_t number = n->free[nunits];

	if (number != 0) {
		memcpy(&n->free[nunits], cell_at(n, number), UNIT);
		return (number);
	}
	if (n->next + nunits > n->nchunks * CHUNK_UNITS)
		add_chunk(n);
	number = n->next;
	n->next += nunits;
	return (number);
}

static void
put_long_text(struct intern_table *n, uint8_t *cell, struct bk_bytes text)
{
	struct long_text *l = xmalloc(sizeof(*l) + text.len);
	uintptr_t address = (uintptr_t)l;

	*l = (struct long_text){.len = text.len};
	memcpy(l->text, text.data, text.len);
	LIST_INSERT_HEAD(&n->long_texts, l, entry);
	n->long_bytes += sizeof(*l) + l->len;
	memcpy(cell + CELL_HEAD, &address, sizeof(address));
}

/* Free the storage of an interned string, including any separately allocated
 * text. */
static void
destroy_cell(struct intern_table *n, uint32_t number)
{
	uint8_t *cell = cell_at(n, number);
	size_t len = cell[1];
	struct long_text *l;

	if (len == LONG_TEXT) {
		l = long_text_of(cell);
		n->long_bytes -= sizeof(*l) + l->len;
		LIST_REMOVE(l, entry);
		free(l);
	}
	free_cell(n, number, cell_units(len));
}

static uint32_t
add_string(struct intern_table *n, struct bk_bytes text)
{
	uint32_t nunits = cell_units(text.len);
	uint32_t number = alloc_cell(n, nunits);
	uint8_t *cell;

	cell = cell_at(n, number);
	cell[0] = 1;
	cell[1] = text.len < LONG_TEXT ? (uint8_t)text.len : LONG_TEXT;
	if (cell[1] == LONG_TEXT)
		put_long_text(n, cell, text);
	if (text.len > 0 && text.len < LONG_TEXT)
		memcpy(cell + CELL_HEAD, text.data, text.len);
	table_add(&n->table, text, number);
	return (number);
}

/* Functions that count the references to strings. */

uint32_t
intern_string(struct intern_table *n, struct bk_bytes text)
{
	uint32_t number = intern_find(n, text);

	if (number == 0)
		return (add_string(n, text));
	intern_ref(n, number);
	return (number);
}

uint32_t
intern_find(const struct intern_table *n, struct bk_bytes text)
{
	uint32_t number = table_find(&n->table, text);

	return (number == TABLE_NONE ? 0 : number);
}

static struct ref_overflow *
find_overflow(const struct intern_table *n, uint32_t number)
{
	struct ref_overflow *m;

	HASH_FIND_INT(n->overflows, &number, m);
	return (m);
}

/* Add CARRY references to a string's entry in the overflow table, because its one-byte
 * reference count is full. */
static void
carry(struct intern_table *n, uint32_t number)
{
	struct ref_overflow *m = find_overflow(n, number);

	if (m == NULL) {
		m = xcalloc(1, sizeof(*m));
		m->number = number;
		HASH_ADD_INT(n->overflows, number, m);
	}
	m->carries++;
}

/* Move CARRY references out of a string's entry in the overflow table, so that
 * the caller can add them to the string's one-byte reference count. Return
 * false if the string has no such entry. */
static bool
borrow(struct intern_table *n, uint32_t number)
{
	struct ref_overflow *m = find_overflow(n, number);

	if (m == NULL)
		return (false);
	if (--m->carries == 0) {
		HASH_DEL(n->overflows, m);
		free(m);
	}
	return (true);
}

void
intern_ref(struct intern_table *n, uint32_t number)
{
	uint8_t *refs = cell_at(n, number);

	if (++*refs == UINT8_MAX) {
		carry(n, number);
		*refs -= CARRY;
	}
}

void
intern_unref(struct intern_table *n, uint32_t number)
{
	uint8_t *refs = cell_at(n, number);

	if (--*refs > 0)
		return;
	if (borrow(n, number)) {
		*refs = CARRY;
		return;
	}
	table_remove(&n->table, intern_text(n, number), number);
	destroy_cell(n, number);
}

size_t
intern_bytes(const struct intern_table *n)
{
	return (sizeof(*n) + table_bytes(&n->table) +
	    n->nchunks * (CHUNK_UNITS * UNIT + sizeof(uint8_t *)) +
	    n->long_bytes + HASH_OVERHEAD(hh, n->overflows) +
	    HASH_COUNT(n->overflows) * sizeof(struct ref_overflow));
}
