/*
 * copy_commit.h - verifies new copies, and then lists them in the ledger metadata.
 *
 * A bookie may lose its disk after it has acknowledged the first entries of a copy. It
 * would not notice their loss, because the metadata does not list it yet. Each new member
 * must therefore show that it has all its entries.
 *
 * Until a copy is listed, only the repair lock keeps its bookie from freeing it as
 * surplus. The metadata is therefore changed only in the session that took the lock.
 */
#ifndef LEDGER_COPY_COMMIT_H
#define LEDGER_COPY_COMMIT_H

#include "bk-ledger/repair/check/replica_check.h"

struct copy_commit {
	struct bk_client *c;
	int64_t ledger_id;
	uint64_t session; /* The session that took the repair lock. */
	/* The metadata for which the copies were made, and the same with the new members.
	 * These replace members of closed fragments, or enlarge all ensembles. */
	const struct bk_ledger_meta *before, *after;
	const struct bk_runs *lost; /* Entries to record as lost, or NULL. */
	struct delays *delays;      /* See struct replica_check_options. */

	/* The new member that failed the verification, or NULL. It points into `after`. */
	const char *rejected;
	int32_t version; /* The version of the metadata after a success. */
};

/*
 * Commit the change with one compare-and-set, blocking. Concurrent changes to other
 * fragments are preserved. The status is:
 *
 * - BK_OK: the metadata lists the new members
 * - BK_EIO, BK_EUNREACHABLE: k->rejected lacks entries, or does not respond
 * - BK_EVERSION: another process has changed one of the affected ensembles
 * - BK_ENOLEDGER: the ledger was deleted
 * - BK_ESESSION: the lock was lost
 * - any other error of the metadata store
 */
enum bk_status copy_commit_run(struct copy_commit *k);

#endif
