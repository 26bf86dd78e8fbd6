/*
 * repair_space.h - finds out whether a bookie has space for a repair.
 *
 * A repair must leave space for writers. A bookie enforces that by refusing
 * copies, but a replacement that gets only part of a fragment is of no use. A
 * repair therefore starts such a copy only if all of it fits. The functions that
 * take a client block.
 */
#ifndef LEDGER_REPAIR_SPACE_H
#define LEDGER_REPAIR_SPACE_H

#include "bk-ledger/repair/check/replica_check.h"

/* The bytes that a repair may copy to a bookie, or INT64_MAX if unknown. */
struct repair_space {
	int64_t spare;  /* In place of another bookie. */
	int64_t refill; /* To restore the bookie's own entries. */
};

struct repair_space repair_space_query(struct bk_client *c, const char *bookie);
/* Estimate the disk space that one bookie needs for the fragment. */
int64_t repair_space_needed(struct bk_client *c, int64_t ledger_id,
    const struct check_result *found, const struct fragment *f);
/* Estimate the disk space for the entries of the fragment that the bookie at this
 * ensemble position lacks. */
int64_t repair_space_missing(struct bk_client *c, int64_t ledger_id,
    const struct check_result *found, const struct fragment *f, int position);

/* Return whether `bytes` fit on a spare bookie beside the other copies that this
 * client has planned. If so, they count as used until repair_space_release() is
 * called with the same `key`. */
bool repair_space_reserve(struct bk_client *c, const char *bookie,
    int64_t bytes, const void *key);
void repair_space_release(const void *key);

#endif
