/*
 * settle.h - takes ledgers out of limbo; see bk-disk(5).
 *
 * A ledger in limbo that lacks entries is marked as under-replicated, so that a
 * replication worker restores them. Limbo ends once the ledger is closed and
 * every entry that its metadata assigns to this bookie has been read back.
 */
#ifndef BOOKIE_SETTLE_H
#define BOOKIE_SETTLE_H

#include "meta/ledger/ledger_tree.h"

struct settle;
struct store;

struct settle_config {
	const struct bk_tree *tree;
	struct store *store;
	const char *bookie_id;
};

/*
 * Start a pass now, and repeat it while any ledger is in limbo. The objects
 * that config points to must outlive the result. Return NULL if memory runs
 * out.
 */
struct settle *settle_new(struct bk_loop *loop,
    const struct settle_config *config);
/* Schedule a pass because more ledgers entered limbo. s may be NULL. */
void settle_wake(struct settle *s);
/* Stop using the ledger storage. s may be NULL. */
void settle_stop(struct settle *s);
/*
 * Call this only after the metadata store is closed, so that no callback is
 * outstanding. s may be NULL.
 */
void settle_free(struct settle *s);

#endif
