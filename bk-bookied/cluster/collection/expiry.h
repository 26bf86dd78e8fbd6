/*
 * expiry.h - applies the retention limits of all named logs periodically.
 *
 * A log's writer does that only while it runs and can start ledgers. Bookies run
 * wherever there is data, so they do it too. They need no coordination, because
 * every change is a compare-and-set. Garbage collection then frees the space.
 * The same passes close the parked ledgers that are due.
 */
#ifndef BOOKIE_EXPIRY_H
#define BOOKIE_EXPIRY_H

#include "loop/core/loop.h"
#include "meta/ledger/ledger_tree.h"

struct expiry;

/* Start the passes. `store_dir` is the directory of the embedded store, or NULL. With that
 * store, block briefly for the first one, so that a reader that has started the bookies
 * sees no expired entries. The arguments must outlive the result. Return NULL if its fiber
 * cannot be started. */
struct expiry *expiry_start(struct bk_loop *loop, const struct bk_tree *tree,
    const char *store_dir, int64_t interval, bool may_hurry);
/* Set the time between passes, in ns. If `may_hurry` is true, passes run as often
 * as is cheap for the metadata store. */
void expiry_set_schedule(struct expiry *e, int64_t interval, bool may_hurry);
/* Stop the passes and free `e`, which may be NULL. */
void expiry_free(struct expiry *e);

#endif
