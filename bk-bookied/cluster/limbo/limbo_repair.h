/*
 * limbo_repair.h - takes ledgers out of limbo, the state in which this bookie
 * may have lost some of their entries; see bk-disk(5).
 *
 * A ledger in limbo that lacks entries is marked as under-replicated, so that a
 * replication worker restores them. Limbo ends once the ledger is closed and
 * every entry that its metadata assigns to this bookie has been read back.
 */
#ifndef BOOKIE_LIMBO_REPAIR_H
#define BOOKIE_LIMBO_REPAIR_H

#include "meta/ledger/ledger_tree.h"

struct limbo_repair;
struct store;

struct limbo_repair_config {
	const struct bk_tree *tree;
	struct store *store;
	const char *bookie_id;
};

/* Start checking the ledgers in limbo, and repeat the check until none is left. The objects
 * that `config` points to must outlive the returned object. Return NULL if its fiber cannot
 * be started. */
struct limbo_repair *limbo_repair_new(const struct limbo_repair_config *config);
/* Schedule another check, because more ledgers have entered limbo (this bookie
 * may have lost their entries). `s` may be NULL. */
void limbo_repair_wake(struct limbo_repair *s);
/* Return whether a check is running or is due now. `s` may be NULL. */
bool limbo_repair_is_busy(const struct limbo_repair *s);
/* Stop the checks, so that the ledger storage can be closed. s may be NULL. */
void limbo_repair_stop(struct limbo_repair *s);
/* Free `s`, which may be NULL. Close the ledger storage first, because a read may
 * be outstanding. */
void limbo_repair_free(struct limbo_repair *s);

#endif
