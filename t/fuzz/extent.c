/*
 * extent.c - fuzzes the parser for entry log extents. The target fills in the
 * checksums, which the fuzzer could not guess, and then visits every entry of
 * an extent that passes validation.
 */
#include "bk-bookied/files/extent.h"

#include "bk-bookied/io/keyed_hash.h"

#include <stdlib.h>
#include <string.h>

#define SEED 7
#define SUM_AT 4
#define SUMMED_AT 8

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

static void
make_sums(uint8_t *bytes, const struct index_entry *r)
{
	size_t table = extent_table_size(r), tail = r->length - EXTENT_TAIL;

	bk_be32_put(bytes + SUM_AT,
	    seeded_crc32c(SEED, bytes + SUMMED_AT, table - SUMMED_AT));
	bk_be32_put(bytes + tail,
	    seeded_crc32c(SEED, bytes + table, tail - table));
}

/* Check that all entries lie within the extent and have increasing IDs. */
static void
walk(struct bk_bytes extent, const struct index_entry *r)
{
	struct extent_item item;
	int64_t last = -1;
	uint32_t i;

	for (i = 0; i < r->count; i++) {
		item = extent_item(extent, i);
		if (item.entry_id <= last ||
		    item.bytes.data < extent.data + extent_table_size(r) ||
		    item.bytes.data + item.bytes.len >
			extent.data + extent.len - EXTENT_TAIL ||
		    extent_find(extent, item.entry_id).data != item.bytes.data)
			abort();
		last = item.entry_id;
	}
	if (last < INT64_MAX)
		(void)extent_find(extent, last + 1);
}

int
LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	struct index_entry r = {0};
	struct bk_bytes extent;
	uint8_t *bytes;

	if (size < EXTENT_HEADER || !extent_peek(data, &r) || size < r.length)
		return (0);
	if ((bytes = malloc(r.length)) == NULL)
		abort();
	memcpy(bytes, data, r.length);
	make_sums(bytes, &r);
	extent = (struct bk_bytes){bytes, r.length};
	if (extent_check(extent, SEED, &r))
		walk(extent, &r);
	free(bytes);
	return (0);
}
