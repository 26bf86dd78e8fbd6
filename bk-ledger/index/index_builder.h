/*
 * index_builder.h - collects the keys of one segment in memory, and turns them into
 * the entries of an index. It does no I/O. The functions that return an int return 0,
 * or -1 if memory runs out.
 */
#ifndef INDEXER_BUILDER_H
#define INDEXER_BUILDER_H

#include "client/index/index_format.h"

struct indexer_limits {
	int64_t block_bytes;
	/* Unindexed ledgers wait until they have this many bytes together, or until
	 * there are INDEXER_MIN_LEDGERS of them. */
	int64_t min_bytes;
	/* A segment ends with the block that reaches one of these limits. */
	int64_t max_bytes;
	size_t max_keys;
};

#define INDEXER_MIN_LEDGERS 3
#define INDEXER_LIMITS \
	((struct indexer_limits){1 << 20, BK_INDEX_MIN_BYTES, 1 << 30, \
	    10000000})

struct indexer_builder;

struct indexer_builder *indexer_builder_new(const struct indexer_limits *limits,
    uint64_t seed);
void indexer_builder_free(struct indexer_builder *b); /* Accepts NULL. */

/* Add the next entry, unless the segment is full. Another ledger may follow only after
 * a ledger's last entry. */
int indexer_builder_add(struct indexer_builder *b,
    const struct bk_index_source *source, int64_t entry_id,
    struct bk_bytes payload);
bool indexer_builder_is_full(const struct indexer_builder *b);
const struct bk_index_table *indexer_builder_table(
    const struct indexer_builder *b);

/* End the segment, which must have an entry. Return the number of the index's entries,
 * or 0 if memory runs out. */
size_t indexer_builder_finish(struct indexer_builder *b);
/* Append entry `i` of the finished index to `out`. */
int indexer_builder_entry(struct indexer_builder *b, size_t i,
    struct bk_buf *out);

#endif
