/*
 * tombstones.h - a sorted snapshot of the deleted ledgers. Background jobs use
 * the snapshot because only the event loop thread may access the ledger table.
 */
#ifndef BOOKIE_TOMBSTONES_H
#define BOOKIE_TOMBSTONES_H

#include <stddef.h>
#include <stdint.h>

struct tombstone {
	int64_t ledger_id;
	/* The ledger's extents in logs numbered below this are deleted. */
	uint32_t min_log;
	/*
	 * True if the ledger has not been recreated and no longer has to stay
	 * fenced. A merge of index files may then drop the tombstone.
	 */
	bool is_expired;
};

struct tombstones {
	struct tombstone *items;
	size_t n, cap;
};

/* Add a deleted ledger to the snapshot. */
void tombstones_add(struct tombstones *t, const struct tombstone *item);
/* Call this after the last tombstones_add() and before any lookup. */
void tombstones_sort(struct tombstones *t);
/* Return the ledger's tombstone, or NULL. */
const struct tombstone *tombstones_find(const struct tombstones *t,
    int64_t ledger_id);
/* Return whether the extents of `ledger_id` in entry log `log` were written
 * before that ledger was deleted, and so must be ignored. */
bool tombstones_hide(const struct tombstones *t, int64_t ledger_id,
    uint32_t log);
void tombstones_fini(struct tombstones *t);

#endif
