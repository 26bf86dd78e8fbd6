/*
 * copy_table.h - a ledger into which was copied what lived in others of its shard.
 *
 * Its first entry is a table of the places the others come from, ascending:
 * entry i + 1 was at place i. So a place stays what it is, whatever becomes of
 * the ledger it was in. The table: u8 version 1, u8 0, u16 0, u32 number of
 * places; u32 ledger, u32 entry of each.
 *
 * An entry without records was reclaimed. An entry of COPY_LOST_SIZE bytes stands
 * for one that was lost before the copy was made.
 */
#ifndef HUB_COPY_TABLE_H
#define HUB_COPY_TABLE_H

#include "meta/hub/hub_tree.h"

#define COPY_ENTRIES_MAX 65536
#define COPY_LOST_SIZE 1

struct copy_table {
	struct bk_shard_place *positions;
	size_t n;
};
void copy_table_fini(struct copy_table *t);

/* Appended; 0, or -1 ENOMEM. */
int copy_table_encode(const struct copy_table *t, struct bk_buf *out);
/* BK_OK, EBADMETA, ENEWER or ENOMEM; t is to be freed only
 * when it is BK_OK. */
enum bk_status copy_table_decode(struct bk_bytes entry, struct copy_table *t);
/* Where the entry of a place is, or -1. */
int64_t copy_table_find(const struct copy_table *t,
    struct bk_shard_place place);
/* For a position that is not in the table, return the last entry of the same
 * ledger up to which all positions are absent. */
uint32_t copy_table_gap_end(const struct copy_table *t,
    struct bk_shard_place place);

/* Below 0, 0 or above as a lies before, at or behind b. */
int pos_compare(struct bk_shard_place a, struct bk_shard_place b);

#endif
