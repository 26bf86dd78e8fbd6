/*
 * extent.c - encodes and decodes extents. The layout, by byte offset, is:
 *
 *    0 magic    4 checksum of bytes 8 to the end of the table
 *    8 ledger id    16 first entry id    24 span    28 LAC gap
 *   32 log    36 offset    40 length    44 count
 *   48 table: for each entry, its id minus the first id, and its offset
 *
 * The entries follow the table, and the last 4 bytes are their checksum. Bytes
 * 8 to 47 are a copy of the extent's index entry.
 */
#include "bk-bookied/files/extent.h"

#include "bk-bookied/io/keyed_hash.h"

#include <string.h>

#define MAGIC 0x424b7831U /* "BKx1" */
#define CHECKSUM_AT 4
#define INDEX_ENTRY_AT 8
#define LAC_AT 16 /* Offset of the LAC in an entry. */

static const uint8_t *
slot_at(struct bk_bytes extent, uint32_t i)
{
	return (extent.data + EXTENT_HEADER + (size_t)i * EXTENT_SLOT);
}

size_t
extent_fit(const struct extent_item *items, size_t n, size_t *size)
{
	size_t total = EXTENT_HEADER + EXTENT_TAIL;
	size_t more;
	size_t i;

	for (i = 0; i < n; i++) {
		more = EXTENT_SLOT + items[i].bytes.len;
		if (i > 0 &&
		    (total + more > EXTENT_MAX ||
			items[i].entry_id - items[0].entry_id >
			    INDEX_ENTRY_SPAN_MAX))
			break;
		total += more;
	}
	*size = total;
	return (i);
}

/* Return the highest LAC in the headers of the entries, or -1. */
static int64_t
greatest_lac(const struct extent_item *items, size_t n)
{
	int64_t greatest = -1;
	int64_t lac;

	for (size_t i = 0; i < n; i++) {
		lac = (int64_t)bk_be64_get(items[i].bytes.data + LAC_AT);
		if (lac > greatest)
			greatest = lac;
	}
	return (greatest);
}

void
extent_encode(const struct extent_item *items, size_t n, uint32_t seed,
    uint8_t *out, size_t size, struct index_entry *location)
{
	size_t at = EXTENT_HEADER + n * EXTENT_SLOT;
	size_t data = at;
	uint8_t *slot = out + EXTENT_HEADER;

	location->first = items[0].entry_id;
	location->last = items[n - 1].entry_id;
	location->lac = greatest_lac(items, n);
	location->length = (uint32_t)size;
	location->count = (uint32_t)n;
	bk_be32_put(out, MAGIC);
	index_entry_encode(location, out + INDEX_ENTRY_AT);
	for (size_t i = 0; i < n; i++, slot += EXTENT_SLOT) {
		bk_be32_put(slot,
		    (uint32_t)(items[i].entry_id - location->first));
		bk_be32_put(slot + 4, (uint32_t)at);
		memcpy(out + at, items[i].bytes.data, items[i].bytes.len);
		at += items[i].bytes.len;
	}
	bk_be32_put(out + CHECKSUM_AT,
	    seeded_crc32c(seed, out + INDEX_ENTRY_AT, data - INDEX_ENTRY_AT));
	bk_be32_put(out + at, seeded_crc32c(seed, out + data, at - data));
}

bool
extent_peek(const uint8_t head[EXTENT_HEADER], struct index_entry *location)
{
	struct index_entry found;

	if (bk_be32_get(head) != MAGIC ||
	    !index_entry_decode(head + INDEX_ENTRY_AT, &found))
		return (false);
	if (found.log != location->log || found.offset != location->offset ||
	    found.length > EXTENT_LIMIT ||
	    (found.count > 1 && found.length > EXTENT_MAX) ||
	    found.length < extent_table_size(&found) + EXTENT_TAIL)
		return (false);
	*location = found;
	return (true);
}

size_t
extent_table_size(const struct index_entry *location)
{
	return (EXTENT_HEADER + (size_t)location->count * EXTENT_SLOT);
}

static uint32_t
offset_at(struct bk_bytes extent, uint32_t i)
{
	return (bk_be32_get(slot_at(extent, i) + 4));
}

/* Return whether ids and offsets ascend and stay within the extent's bounds. */
static bool
is_table_valid(struct bk_bytes extent, const struct index_entry *location)
{
	uint32_t offset = (uint32_t)extent_table_size(location);
	int64_t last = -1;

	for (uint32_t i = 0; i < location->count; i++) {
		if (bk_be32_get(slot_at(extent, i)) <= last ||
		    offset_at(extent, i) < offset)
			return (false);
		last = bk_be32_get(slot_at(extent, i));
		offset = offset_at(extent, i);
	}
	return (last == location->last - location->first &&
	    offset <= location->length - EXTENT_TAIL);
}

bool
extent_check_table(struct bk_bytes extent, uint32_t seed,
    const struct index_entry *location)
{
	size_t size = extent_table_size(location);
	uint8_t expected[INDEX_ENTRY_SIZE];

	index_entry_encode(location, expected);
	return (extent.len >= size && bk_be32_get(extent.data) == MAGIC &&
	    memcmp(extent.data + INDEX_ENTRY_AT, expected, INDEX_ENTRY_SIZE) ==
		0 &&
	    bk_be32_get(extent.data + CHECKSUM_AT) ==
		seeded_crc32c(seed, extent.data + INDEX_ENTRY_AT,
		    size - INDEX_ENTRY_AT) &&
	    is_table_valid(extent, location));
}

bool
extent_check(struct bk_bytes extent, uint32_t seed,
    const struct index_entry *location)
{
	size_t begin = extent_table_size(location);
	size_t end = extent.len - EXTENT_TAIL;

	return (extent.len == location->length &&
	    extent_check_table(extent, seed, location) &&
	    bk_be32_get(extent.data + end) ==
		seeded_crc32c(seed, extent.data + begin, end - begin));
}

static uint32_t
count_of(struct bk_bytes extent)
{
	return (
	    bk_be32_get(extent.data + INDEX_ENTRY_AT + INDEX_ENTRY_SIZE - 4));
}

static int64_t
first_of(struct bk_bytes extent)
{
	return ((int64_t)bk_be64_get(extent.data + INDEX_ENTRY_AT + 8));
}

int64_t
extent_id(struct bk_bytes extent, uint32_t i)
{
	return (first_of(extent) + bk_be32_get(slot_at(extent, i)));
}

struct extent_item
extent_item(struct bk_bytes extent, uint32_t i)
{
	size_t begin = offset_at(extent, i);
	size_t end = i + 1 < count_of(extent) ? offset_at(extent, i + 1) :
						extent.len - EXTENT_TAIL;

	return ((struct extent_item){extent_id(extent, i),
	    {extent.data + begin, end - begin}});
}

struct bk_bytes
extent_find(struct bk_bytes extent, int64_t entry_id)
{
	uint32_t n = count_of(extent);
	uint32_t low = 0, high = n;
	uint32_t middle;

	while (low < high) {
		middle = low + (high - low) / 2;
		if (extent_id(extent, middle) < entry_id)
			low = middle + 1;
		else
			high = middle;
	}
	if (low == n || extent_id(extent, low) != entry_id)
		return ((struct bk_bytes){0});
	return (extent_item(extent, low).bytes);
}
