/*
 * index_format.h - encodes and decodes the entries of an index, as bk-disk(5)
 * specifies them.
 *
 * Entry 0 is the table, which divides a segment of a log into blocks. The other
 * entries are pages. The hash of a key selects a page and a slot in it, and the page
 * has the number `slot * blocks + block` for each block that contains the key.
 */
#ifndef BK_INDEX_FORMAT_H
#define BK_INDEX_FORMAT_H

#include "client/core/runs.h"
#include "meta/codec/ledger_meta.h"

#define BK_INDEX_BLOCKS_MAX 4096
#define BK_INDEX_PAGES_MAX 65535
/* A page has about BK_INDEX_PAGE_KEYS of the numbers below 2^BK_INDEX_PAGE_BITS,
 * so a search reads one block in 8,192 in vain. */
#define BK_INDEX_PAGE_BITS 24
#define BK_INDEX_PAGE_KEYS 2048
/* These low bits of a hash are not used. */
#define BK_INDEX_SPARE_BITS 16

/* The custom metadata with the version of the keys. An index without it lacks the words
 * after escapes. */
#define BK_INDEX_KEYS_KEY "bk.index.keys"
#define BK_INDEX_KEYS_VERSION 2
/* The custom metadata that marks the index of a parked ledger; see bk_index_parked_mark(). */
#define BK_INDEX_PARKED_KEY "bk.index.parked"
/* The length and the last entry of a ledger that is being written. */
#define BK_INDEX_UNKNOWN INT64_MAX

/* What distinguishes a ledger from another one that had the same id. */
struct bk_index_source {
	int64_t ledger_id, ctime_ms, length, last_entry;
};

/* The consecutive blocks that belong to one ledger. */
struct bk_index_part {
	struct bk_index_source source;
	size_t first_block, nblocks;
};

/* A zeroed table is empty. */
struct bk_index_table {
	uint64_t seed;
	size_t npages;
	struct bk_index_part *parts;
	size_t nparts;
	struct bk_run *blocks;
	size_t nblocks;
};

/* Describe a closed ledger. Return false if an index cannot cover it, because it is
 * open, is empty or has lost entries. */
bool bk_index_source_init(struct bk_index_source *source, int64_t ledger_id,
    const struct bk_ledger_meta *m);
/* Describe an open ledger, up to its parking note if it has one. Return false if it is
 * closed, restored or empty, or has lost entries. */
bool bk_index_source_init_open(struct bk_index_source *source,
    int64_t ledger_id, const struct bk_ledger_meta *m);
/* Return whether `now` describes the same ledger as `earlier`, either unchanged or with
 * more entries. */
bool bk_index_source_continues(const struct bk_index_source *now,
    const struct bk_index_source *earlier);
/* Return whether the index with this metadata has every key that a search needs. */
bool bk_index_has_all_keys(const struct bk_ledger_meta *m);

/* Return the value of BK_INDEX_PARKED_KEY in an epoch; see index_stamp.h. A ledger that is
 * loaded from a dump may have grown in another way since it was parked, so the index of
 * a parked ledger is valid only in its epoch. */
static inline int64_t
bk_index_parked_mark(uint64_t epoch)
{
	return ((int64_t)(epoch >> 8));
}

/* Estimate the bytes in `nentries` of the ledger's entries. */
int64_t bk_index_source_share(const struct bk_index_source *source,
    int64_t nentries);

void bk_index_table_fini(struct bk_index_table *t);
/* Append a block. In the same ledger, it must directly follow the previous one. Return
 * 0, or -1 if memory runs out. */
int bk_index_table_add(struct bk_index_table *t,
    const struct bk_index_source *source, struct bk_run entries);
/* Return the part for exactly this ledger, or NULL. */
const struct bk_index_part *bk_index_table_find(const struct bk_index_table *t,
    const struct bk_index_source *source);
/* Append the table to `out`. Return 0, or -1 if memory runs out. */
int bk_index_table_encode(const struct bk_index_table *t, struct bk_buf *out);
/* Fill an empty table. After BK_EBADMETA, BK_ENEWER or BK_ENOMEM it stays empty. */
enum bk_status bk_index_table_decode(struct bk_bytes data,
    struct bk_index_table *t);

static inline size_t
bk_index_page_of(const struct bk_index_table *t, uint64_t hash)
{
	return ((size_t)((hash >> BK_INDEX_SPARE_BITS) * t->npages >> 48));
}

/* Return the number that stands for a key in block 0. */
static inline uint32_t
bk_index_number_of(const struct bk_index_table *t, uint64_t hash)
{
	uint64_t fraction =
	    (uint32_t)((hash >> BK_INDEX_SPARE_BITS) * t->npages >> 16);
	uint32_t slots =
	    (UINT32_C(1) << BK_INDEX_PAGE_BITS) / (uint32_t)t->nblocks;

	return ((uint32_t)((fraction * slots >> 32) * t->nblocks));
}

/* Append a page with the sorted `numbers`, omitting repetitions. Return 0, or -1 if
 * memory runs out. */
int bk_index_page_encode(const uint32_t *numbers, size_t n, struct bk_buf *out);
/* Increment votes[b] for each block b in which the page has the key. Return false if
 * the page is malformed. */
bool bk_index_page_vote(const struct bk_index_table *t, struct bk_bytes page,
    uint64_t hash, uint8_t *votes);

/* By default, fewer unindexed bytes than this get no index of their own. */
#define BK_INDEX_MIN_BYTES (INT64_C(64) << 10)

#endif
