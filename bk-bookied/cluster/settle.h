/*
 * settle.h - the end of doubts (bk-disk(5)). A ledger of which something may
 * have been lost is marked as short of copies, for those who repair
 * (meta/under.h); when it is closed, and all that it should have here is read
 * back, or its record does not name this bookie, it is in doubt no more.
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

/* Look now, and again as long as there are doubts, or when woken. NULL when out
 * of memory. config's pointers stay the caller's. */
struct settle *settle_new(struct bk_loop *loop,
    const struct settle_config *config);
/* There are new doubts. NULL is fine. */
void settle_wake(struct settle *s);
/* The store is not used any more. NULL is fine. */
void settle_stop(struct settle *s);
/* Only when the metadata store is closed, so that no answer can come. NULL is
 * fine. */
void settle_free(struct settle *s);

#endif
