/*
 * extent.c - encodes and decodes extents. The layout, by byte offset, is:
 *
 *    0 magic    4 checksum of bytes 8 to the end of the head
 *    8 ledger id    16 first entry id    24 span    28 LAC gap
 *   32 log    36 offset    40 length    44 count
 *   48 an entry batch
 *
 * Bytes 8 to 47 are a copy of the extent's index entry. The head ends with the
 * header of the batch, which holds the checksum of the batch.
 *
 * In version 1, the head ends with a table at offset 48, which has the id minus
 * the first id, and the offset, of each entry. The entries follow the table,
 * and the last 4 bytes are their checksum.
 */
#include "bk-bookied/files/extent.h"

#include "base/xalloc.h"
#include "bk-bookied/io/keyed_hash.h"

#include <string.h>

#define MAGIC 0x424b7832U    /* "BKx2" */
#define MAGIC_V1 0x424b7831U /* "BKx1" */
#define CHECKSUM_AT 4
#define INDEX_ENTRY_AT 8
#define HEAD (EXTENT_HEADER + BK_BATCH_HEADER)
/* A version 1 extent has a table that locates its entries. Each row of that
 * table has this many bytes. */
#define V1_SLOT 8
#define V1_TAIL 4
/* The size of an entry's header: its ledger id, entry id and LAC. */
#define ENTRY_HEAD 24

/* Functions that decode extents in format version 1. */

bool
extent_is_v1(struct bk_bytes extent)
{
	return (bk_be32_get(extent.data) == MAGIC_V1);
}

static uint64_t
v1_head_size(const struct index_entry *location)
{
	return (EXTENT_HEADER + (uint64_t)location->count * V1_SLOT);
}

static const uint8_t *
v1_slot(struct bk_bytes extent, uint32_t i)
{
	return (extent.data + EXTENT_HEADER + (size_t)i * V1_SLOT);
}

static bool
v1_is_plausible(const struct index_entry *location)
{
	return ((location->count == 1 || location->length <= EXTENT_MAX) &&
	    location->length >= v1_head_size(location) + V1_TAIL);
}

/*
 * Return whether the entry table of a version 1 extent is valid. The entry ids
 * must ascend, and each entry must lie within the extent and have at least
 * ENTRY_HEAD bytes.
 */
static bool
v1_is_table_valid(struct bk_bytes extent, const struct index_entry *location)
{
	uint64_t offset = v1_head_size(location);
	int64_t last = -1;

	for (uint32_t i = 0; i < location->count; i++) {
		const uint8_t *slot = v1_slot(extent, i);

		if (bk_be32_get(slot) <= last || bk_be32_get(slot + 4) < offset)
			return (false);
		last = bk_be32_get(slot);
		offset = (uint64_t)bk_be32_get(slot + 4) + ENTRY_HEAD;
	}
	return (bk_be32_get(v1_slot(extent, 0)) == 0 &&
	    last == location->last - location->first &&
	    offset <= location->length - V1_TAIL);
}

static bool
v1_check_entries(struct bk_bytes extent, uint32_t seed,
    const struct index_entry *location)
{
	size_t begin = (size_t)v1_head_size(location);
	size_t end = extent.len - V1_TAIL;

	return (bk_be32_get(extent.data + end) ==
	    seeded_crc32c(seed, extent.data + begin, end - begin));
}

int
extent_convert_v1(struct bk_bytes extent, const struct index_entry *location,
    struct bk_buf *out)
{
	struct bk_batch_entry e = {.header.ledger_id = location->ledger_id,
	    .digest = BK_BATCH_OPAQUE};
	struct bk_batch_builder b = {0};
	int r = 0;

	for (uint32_t i = 0; r == 0 && i < location->count; i++) {
		const uint8_t *slot = v1_slot(extent, i);
		size_t begin = bk_be32_get(slot + 4) + (size_t)ENTRY_HEAD;
		size_t end = i + 1 < location->count ?
		    bk_be32_get(slot + V1_SLOT + 4) :
		    extent.len - V1_TAIL;

		e.header.entry_id = location->first + bk_be32_get(slot);
		e.header.lac = (int64_t)bk_be64_get(extent.data + begin - 8);
		e.payload = (struct bk_bytes){extent.data + begin, end - begin};
		r = bk_batch_add(&b, &e);
	}
	if (r == 0)
		xcheck(bk_batch_finish(&b, NULL, out));
	bk_batch_builder_fini(&b);
	return (r);
}

/* Functions that encode and verify extents. */

void
extent_describe(const struct bk_batch_header *h, struct index_entry *location)
{
	location->ledger_id = h->ledger_id;
	location->first = h->first;
	location->last = h->last;
	location->lac = h->lac;
	location->length = EXTENT_HEADER + h->size;
	location->count = h->count;
}

static uint32_t
head_checksum(const uint8_t *head, size_t size, uint32_t seed)
{
	return (
	    seeded_crc32c(seed, head + INDEX_ENTRY_AT, size - INDEX_ENTRY_AT));
}

void
extent_encode(struct bk_bytes batch, uint32_t seed, uint8_t *out,
    struct index_entry *location)
{
	struct bk_batch_header h = {0};

	(void)bk_batch_peek(batch, &h);
	extent_describe(&h, location);
	bk_be32_put(out, MAGIC);
	index_entry_encode(location, out + INDEX_ENTRY_AT);
	memcpy(out + EXTENT_HEADER, batch.data, batch.len);
	bk_be32_put(out + CHECKSUM_AT, head_checksum(out, HEAD, seed));
}

bool
extent_peek(const uint8_t head[EXTENT_HEADER], struct index_entry *location)
{
	uint32_t magic = bk_be32_get(head);
	struct index_entry found;

	if ((magic != MAGIC && magic != MAGIC_V1) ||
	    !index_entry_decode(head + INDEX_ENTRY_AT, &found))
		return (false);
	if (found.log != location->log || found.offset != location->offset ||
	    found.length > EXTENT_LIMIT ||
	    (magic == MAGIC ? found.length < HEAD : !v1_is_plausible(&found)))
		return (false);
	*location = found;
	return (true);
}

size_t
extent_head_size(const struct index_entry *location)
{
	/*
	 * The head (the headers before the entries) has a different size in
	 * format version 1. The extent's version is unknown until the head has
	 * been read, so use the larger of the two sizes.
	 */
	uint64_t size =
	    v1_head_size(location) > HEAD ? v1_head_size(location) : HEAD;

	return (size < location->length ? (size_t)size : location->length);
}

bool
extent_check_head(struct bk_bytes head, uint32_t seed,
    const struct index_entry *location)
{
	struct index_entry found = *location;
	uint8_t expected[INDEX_ENTRY_SIZE];
	size_t size;

	index_entry_encode(location, expected);
	if (head.len < EXTENT_HEADER || !extent_peek(head.data, &found) ||
	    memcmp(head.data + INDEX_ENTRY_AT, expected, INDEX_ENTRY_SIZE) != 0)
		return (false);
	size = extent_is_v1(head) ? (size_t)v1_head_size(location) : HEAD;
	return (head.len >= size &&
	    bk_be32_get(head.data + CHECKSUM_AT) ==
		head_checksum(head.data, size, seed) &&
	    (!extent_is_v1(head) || v1_is_table_valid(head, location)));
}

bool
extent_check(struct bk_bytes extent, uint32_t seed,
    const struct index_entry *location)
{
	struct bk_batch_header h;
	struct bk_bytes batch;

	if (extent.len != location->length ||
	    !extent_check_head(extent, seed, location))
		return (false);
	if (extent_is_v1(extent))
		return (v1_check_entries(extent, seed, location));
	batch = (struct bk_bytes){extent.data + EXTENT_HEADER,
	    extent.len - EXTENT_HEADER};
	return (bk_batch_intact(batch, &h) && h.size == batch.len &&
	    h.ledger_id == location->ledger_id && h.first == location->first &&
	    h.last == location->last && h.count == location->count);
}
