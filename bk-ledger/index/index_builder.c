/*
 * index_builder.c - builds the index of one segment.
 *
 * A posting is the hash of a key, with the number of a block in its spare bits. The
 * postings take nearly all of the memory, so they are sorted into pages in place.
 */
#include "bk-ledger/index/index_builder.h"

#include "base/xalloc.h"
#include "client/index/index_keys.h"

#include <assert.h>
#include <stdlib.h>
#include <sys/param.h>

#define BLOCK_MASK ((UINT64_C(1) << BK_INDEX_SPARE_BITS) - 1)
#define SEEN_BITS 15
#define SEEN_PROBES 4
/* Entries are scanned together once they have this size. */
#define TEXT_BYTES 8192
#define GROWTH_MAX ((size_t)1 << 20) /* In postings. */

struct indexer_builder {
	struct indexer_limits limits;
	struct bk_index_table table;
	int64_t bytes;
	/* The size of the last block, or 0 if the next entry starts a block. */
	int64_t block_bytes;
	struct bk_buf text;
	struct bk_key_scan scan;
	uint64_t *postings;
	size_t npostings, capacity;
	size_t *page_starts; /* The offsets in `postings`, and their end. */
	uint32_t *numbers;
	size_t numbers_capacity;
	/* A hash set of the last block's postings. A slot with another block is free. */
	uint64_t seen[((size_t)1 << SEEN_BITS) + SEEN_PROBES];
};

struct indexer_builder *
indexer_builder_new(const struct indexer_limits *limits, uint64_t seed)
{
	struct indexer_builder *b = xcalloc(1, sizeof(*b));

	b->limits = *limits;
	b->table.seed = seed;
	memset(b->seen, 0xff, sizeof(b->seen));
	return (b);
}

void
indexer_builder_free(struct indexer_builder *b)
{
	if (b == NULL)
		return;
	bk_index_table_fini(&b->table);
	bk_buf_fini(&b->text);
	free(b->postings);
	free(b->page_starts);
	free(b->numbers);
	free(b);
}

static void
reserve_postings(struct indexer_builder *b, size_t more)
{
	size_t capacity = b->capacity + more + MIN(b->capacity, GROWTH_MAX);
	uint64_t *postings;

	if (b->npostings + more <= b->capacity)
		return;
	postings = xreallocarray(b->postings, capacity, sizeof(*postings));
	b->postings = postings;
	b->capacity = capacity;
}

/* Return whether the set lacks the posting, and add it. A full set may report a posting
 * twice; the page encoder drops duplicates. */
static inline bool
is_new(uint64_t *seen, uint64_t posting)
{
	uint64_t *slot = &seen[posting >> (64 - SEEN_BITS)];

	for (int i = 1; *slot != posting; i++, slot++) {
		if (((*slot ^ posting) & BLOCK_MASK) != 0 || i == SEEN_PROBES) {
			*slot = posting;
			return (true);
		}
	}
	return (false);
}

static void
add_postings(struct indexer_builder *b)
{
	uint64_t seed = b->table.seed, block = b->table.nblocks - 1;
	uint64_t *all = b->postings + b->npostings;
	size_t n = b->scan.nkeys, kept = 0;

	for (size_t i = 0; i < n; i++) {
		all[i] = (bk_key_hash(seed, bk_key_scan_at(&b->scan, i)) &
			     ~BLOCK_MASK) |
		    block;
		__builtin_prefetch(&b->seen[all[i] >> (64 - SEEN_BITS)]);
	}
	for (size_t i = 0; i < n; i++)
		if (is_new(b->seen, all[i]))
			all[kept++] = all[i];
	b->npostings += kept;
}

static void
scan_text(struct indexer_builder *b)
{
	uint8_t *padding = xbuf_reserve(&b->text, BK_KEYS_PADDING);

	memset(padding, 0, BK_KEYS_PADDING);
	bk_key_scan_init(&b->scan, bk_buf_content(&b->text));
	b->scan.looks_after_escapes = true;
	while (bk_key_scan_step(&b->scan)) {
		reserve_postings(b, b->scan.nkeys + 1);
		add_postings(b);
	}
	bk_buf_consume(&b->text, bk_buf_len(&b->text));
}

int
indexer_builder_add(struct indexer_builder *b,
    const struct bk_index_source *source, int64_t entry_id,
    struct bk_bytes payload)
{
	uint8_t *text = xbuf_reserve(&b->text, payload.len + 1);

	assert(!indexer_builder_is_full(b));
	if (b->block_bytes == 0 &&
	    bk_index_table_add(&b->table, source,
		(struct bk_run){entry_id, entry_id}) != 0)
		return (-1);
	if (payload.len > 0)
		memcpy(text, payload.data, payload.len);
	text[payload.len] = '\n';
	bk_buf_commit(&b->text, payload.len + 1);
	b->table.blocks[b->table.nblocks - 1].last = entry_id;
	b->bytes += (int64_t)payload.len;
	b->block_bytes += (int64_t)payload.len + 1;
	if (b->block_bytes >= b->limits.block_bytes ||
	    entry_id == source->last_entry)
		b->block_bytes = 0;
	if (b->block_bytes == 0 || bk_buf_len(&b->text) >= TEXT_BYTES)
		scan_text(b);
	return (0);
}

bool
indexer_builder_is_full(const struct indexer_builder *b)
{
	return (b->block_bytes == 0 &&
	    (b->bytes >= b->limits.max_bytes ||
		b->npostings >= b->limits.max_keys ||
		b->table.nblocks == BK_INDEX_BLOCKS_MAX));
}

const struct bk_index_table *
indexer_builder_table(const struct indexer_builder *b)
{
	return (&b->table);
}

/* `next` has the first offset of each page that may still hold a foreign posting. Each
 * swap puts one posting into its page. It does not depend on the previous swap, so
 * that the cache misses overlap. */
static void
move_to_pages(struct indexer_builder *b, size_t *next)
{
	for (size_t left = b->npostings; left > 0;) {
		for (size_t page = 0; page < b->table.npages; page++) {
			for (size_t i = next[page];
			     i < b->page_starts[page + 1]; i++, left--) {
				uint64_t posting = b->postings[i];
				size_t to = next[bk_index_page_of(&b->table,
				    posting)]++;

				b->postings[i] = b->postings[to];
				b->postings[to] = posting;
			}
		}
	}
}

size_t
indexer_builder_finish(struct indexer_builder *b)
{
	size_t npages, *next;

	assert(b->table.nblocks > 0 && b->page_starts == NULL);
	scan_text(b);
	npages = b->table.npages =
	    MIN(b->npostings / BK_INDEX_PAGE_KEYS + 1, BK_INDEX_PAGES_MAX);
	b->page_starts = xcalloc(npages + 1, sizeof(size_t));
	next = xcalloc(npages, sizeof(*next));
	for (size_t i = 0; i < b->npostings; i++)
		b->page_starts[bk_index_page_of(&b->table, b->postings[i]) +
		    1]++;
	for (size_t page = 0; page < npages; page++) {
		next[page] = b->page_starts[page];
		b->page_starts[page + 1] += next[page];
	}
	move_to_pages(b, next);
	free(next);
	return (npages + 1);
}

/* One pass of a radix sort. */
static void
sort_by_byte(const uint32_t *from, uint32_t *to, size_t n, unsigned shift)
{
	uint32_t starts[257] = {0};

	for (size_t i = 0; i < n; i++)
		starts[(from[i] >> shift & 0xff) + 1]++;
	for (size_t i = 1; i < 256; i++)
		starts[i] += starts[i - 1];
	for (size_t i = 0; i < n; i++)
		to[starts[from[i] >> shift & 0xff]++] = from[i];
}

static int
encode_page(struct indexer_builder *b, size_t page, struct bk_buf *out)
{
	const uint64_t *postings = b->postings + b->page_starts[page];
	size_t n = b->page_starts[page + 1] - b->page_starts[page];

	XARRAY_RESERVE(b->numbers, b->numbers_capacity, 2 * n + 1);
	for (size_t i = 0; i < n; i++)
		b->numbers[i] = bk_index_number_of(&b->table, postings[i]) +
		    (uint32_t)(postings[i] & BLOCK_MASK);
	sort_by_byte(b->numbers, b->numbers + n, n, 0);
	sort_by_byte(b->numbers + n, b->numbers, n, 8);
	sort_by_byte(b->numbers, b->numbers + n, n, 16);
	return (bk_index_page_encode(b->numbers + n, n, out));
}

int
indexer_builder_entry(struct indexer_builder *b, size_t i, struct bk_buf *out)
{
	return (i == 0 ? bk_index_table_encode(&b->table, out) :
			 encode_page(b, i - 1, out));
}
