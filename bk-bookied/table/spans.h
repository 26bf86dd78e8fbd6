/*
 * spans.h - finds the entry batches of a memtable by ledger id and entry id. The
 * id ranges of a ledger's batches must be disjoint.
 */
#ifndef BOOKIE_SPANS_H
#define BOOKIE_SPANS_H

#include <stddef.h>
#include <stdint.h>

/*
 * The entry id range of a batch, and the reference with which memtable_at()
 * finds the batch.
 */
struct span {
	int64_t first, last;
	uint32_t ref;
};

/* The entry id ranges of one memtable's batches, grouped by ledger. Zero the
 * struct to initialize it. */
struct spans {
	struct ledger_spans *ledgers;
	/* Bytes of memory allocated so far. */
	size_t bytes;
};

void spans_fini(struct spans *t);
/* Reserve memory for one spans_add(). */
void spans_reserve(struct spans *t, int64_t ledger_id);
void spans_add(struct spans *t, int64_t ledger_id, const struct span *span);
/*
 * Return the memtable reference of a batch whose range overlaps the entry ids
 * `first` to `last`, or 0 if there is none.
 */
uint32_t spans_find(const struct spans *t, int64_t ledger_id, int64_t first,
    int64_t last);
/* Remove all batches of a ledger. */
void spans_clear(struct spans *t, int64_t ledger_id);

#endif
