/*
 * index_builder.h - collects the keys of one segment in memory, and turns them into
 * the entries of an index. It does no I/O. The functions that return an int return 0,
 * or -1 if memory runs out.
 */
#ifndef BK_INDEX_BUILDER_H
#define BK_INDEX_BUILDER_H

#include "client/index/index_format.h"

struct bk_index_limits {
	int64_t block_bytes;
	/* Unindexed ledgers wait until they have this many bytes together, or until
	 * there are BK_INDEX_MIN_LEDGERS of them. */
	int64_t min_bytes;
	/* A segment ends with the block that reaches one of these limits. */
	int64_t max_bytes;
	size_t max_keys;
};

#define BK_INDEX_MIN_LEDGERS 3
#define BK_INDEX_LIMITS \
	((struct bk_index_limits){1 << 20, BK_INDEX_MIN_BYTES, 1 << 30, \
	    10000000})

struct bk_index_builder;

struct bk_index_builder *bk_index_builder_new(const struct bk_index_limits
						  *limits,
    uint64_t seed);
void bk_index_builder_free(struct bk_index_builder *b); /* Accepts NULL. */

/* Add the next entry, unless the segment is full. Another ledger may follow only after
 * a ledger's last entry. */
int bk_index_builder_add(struct bk_index_builder *b,
    const struct bk_index_source *source, int64_t entry_id,
    struct bk_bytes payload);
bool bk_index_builder_is_full(const struct bk_index_builder *b);
const struct bk_index_table *bk_index_builder_table(
    const struct bk_index_builder *b);

/* End the segment, which must have an entry. Return the number of the index's entries,
 * or 0 if memory runs out. */
size_t bk_index_builder_finish(struct bk_index_builder *b);
/* Append entry `i` of the finished index to `out`. */
int bk_index_builder_entry(struct bk_index_builder *b, size_t i,
    struct bk_buf *out);

#endif
