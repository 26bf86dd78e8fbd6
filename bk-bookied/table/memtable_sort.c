/* memtable_sort.c - a least-significant-digit radix sort of memtable items. */
#include "bk-bookied/table/memtable_sort.h"

/* Return byte b of the sort key. Byte 0 is the lowest byte of the entry id. */
static inline unsigned
key_byte(const struct memtable_item *item, unsigned b)
{
	uint64_t half = b < 8 ? item->entry_id : item->ledger_id;

	return ((half >> (b % 8 * 8)) & 0xff);
}

/* Stably sort the items by byte b of the key. */
static void
sort_by_byte(const struct memtable_item *from, struct memtable_item *to,
    size_t n, unsigned b)
{
	size_t start[256] = {0};
	size_t sum = 0;
	size_t count;

	for (size_t i = 0; i < n; i++)
		start[key_byte(&from[i], b)]++;
	for (unsigned v = 0; v < 256; v++) {
		count = start[v];
		start[v] = sum;
		sum += count;
	}
	for (size_t i = 0; i < n; i++)
		to[start[key_byte(&from[i], b)]++] = from[i];
}

/*
 * Sort by one key byte at a time. Skip the key bytes that are equal in all
 * items, which is usually most of them.
 */
struct memtable_item *
memtable_sort(struct memtable_item *a, struct memtable_item *b, size_t n)
{
	struct memtable_item *swap;
	uint64_t ledgers = 0, entries = 0;

	for (size_t i = 1; i < n; i++) {
		ledgers |= a[i].ledger_id ^ a[0].ledger_id;
		entries |= a[i].entry_id ^ a[0].entry_id;
	}
	for (unsigned byte = 0; byte < 16; byte++) {
		if (((byte < 8 ? entries : ledgers) >> (byte % 8 * 8) & 0xff) ==
		    0)
			continue;
		sort_by_byte(a, b, n, byte);
		swap = a;
		a = b;
		b = swap;
	}
	return (a);
}
