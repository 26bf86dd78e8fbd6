/*
 * gone.h - a sorted snapshot of the deleted ledgers. Background jobs use it
 * because they may not access the ledger table.
 */
#ifndef BOOKIE_GONE_H
#define BOOKIE_GONE_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

struct gone {
	int64_t ledger_id;
	uint32_t floor; /* Extents in lower-numbered logs are deleted. */
	bool is_over;   /* The tombstone itself may be dropped. */
};

struct gone_table {
	struct gone *items;
	size_t n, cap;
};

/* Return -1 if memory runs out. */
int gone_add(struct gone_table *t, const struct gone *item);
/* Call this after the last tombstones_add() and before any lookup. */
void gone_sort(struct gone_table *t);
/* Return the ledger's tombstone, or NULL. */
const struct gone *gone_find(const struct gone_table *t, int64_t ledger_id);
void gone_fini(struct gone_table *t);

#endif
