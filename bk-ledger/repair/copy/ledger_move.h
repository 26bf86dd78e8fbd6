/*
 * ledger_move.h - replaces one healthy bookie of a closed ledger by a given other one.
 *
 * A move holds the ledger's repair lock. It copies the bookie's entries of all
 * fragments as a repair does, verifies that the new bookie lists them, and then changes
 * all fragments in one compare-and-set. The metadata therefore never lists an incomplete
 * copy, and the process may be killed at any moment. Whichever of the two copies is not
 * listed afterwards is surplus as a whole, so its bookie frees it.
 */
#ifndef LEDGER_LEDGER_MOVE_H
#define LEDGER_LEDGER_MOVE_H

#include "bk-ledger/repair/copy/fragment_copy.h"

struct ledger_move {
	/* The caller zeroes the struct and sets the members up to `waits_for_slow`. */
	int64_t ledger_id;
	/* The version of the metadata for which the move was chosen. A successful move
	 * updates it. */
	int32_t version;
	const char *from, *to;     /* `to` must not be in the ledger yet. */
	const char *who;           /* See struct ledger_repair_options. */
	int64_t rate, *rate_clock; /* See struct fragment_copy_config. */
	struct delays *delays;
	bool waits_for_slow; /* Continue even if `to` is slow. */

	char
	    failed_bookie[256]; /* The bookie that made the move fail, or "". */
	/* The entry ids of the fragments to copy, and how many of them are in finished
	 * fragments. */
	int64_t all, done;
	const struct fragment *copying; /* NULL unless `copy` is in use. */
	struct fragment_copy_result copy;
};

/*
 * Make the move, blocking. The under-replication tree must exist. The status is:
 *
 * - BK_OK: the metadata lists the new bookie
 * - BK_ENOLEDGER: the ledger was deleted
 * - BK_EVERSION: its metadata has changed
 * - BK_EHELD: another process is repairing it
 * - BK_ENOENTRY: it lacks entries, and is now marked as under-replicated
 * - BK_ETIMEOUT with m->copy.dropped: the new bookie is slow
 * - BK_ESESSION: the lock was lost
 * - any error of m->failed_bookie or of the metadata store
 */
enum bk_status ledger_move_run(struct bk_client *c, struct ledger_move *m);
/* Return the copied fraction of a running move, from 0 to 1. */
double ledger_move_progress(const struct ledger_move *m);

#endif
