/*
 * copy_table.h - the format of a copy ledger.
 *
 * To free space, compaction copies the entries that are still needed from
 * several ledgers of a shard into one copy ledger. Its first entry is a table
 * of the original log positions in ascending order, and entry i + 1 came from
 * position i of the table. A log position therefore stays valid after its
 * original ledger is deleted.
 *
 * The table is: u8 version 1, u8 0, u16 0, u32 number of positions, and then a
 * u32 ledger and a u32 entry for each position.
 *
 * An entry of COPY_LOST_SIZE bytes stands for an entry that was lost before the
 * copy was made. Any other entry without records stands for an entry whose
 * records were no longer needed.
 */
#ifndef HUB_COPY_TABLE_H
#define HUB_COPY_TABLE_H

#include "meta/hub/hub_tree.h"

#define COPY_ENTRIES_MAX 65536
#define COPY_LOST_SIZE 1

struct copy_table {
	struct bk_shard_position *positions;
	size_t n;
};
void copy_table_fini(struct copy_table *t);

/* Append the encoded table to out. */
void copy_table_encode(const struct copy_table *t, struct bk_buf *out);
/* Decode a table. Return BK_OK, BK_EBADMETA, BK_ENEWER or BK_ENOMEM. The caller
 * must call copy_table_fini() only after BK_OK. */
enum bk_status copy_table_decode(struct bk_bytes entry, struct copy_table *t);
/* Return the id of the entry in the copy ledger that was copied from log
 * position `pos`, or -1 if there is none. */
int64_t copy_table_find(const struct copy_table *t,
    struct bk_shard_position pos);
/* Find the end of the range of entries, starting at `pos`, that were not
 * copied. `pos` must not be in the table. Return the last entry id of the
 * range, or UINT32_MAX if the range extends to the end of the ledger. */
uint32_t copy_table_gap_end(const struct copy_table *t,
    struct bk_shard_position pos);

/* Compare two log positions, with a result like that of strcmp(). */
int pos_compare(struct bk_shard_position a, struct bk_shard_position b);

#endif
