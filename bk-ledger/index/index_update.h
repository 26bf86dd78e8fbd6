/*
 * index_update.h - brings the word indexes of a named log up to date.
 *
 * An update can be killed at any moment. It then loses at most the work on one
 * segment. It changes neither the log's ledgers nor its chain.
 */
#ifndef INDEXER_UPDATE_H
#define INDEXER_UPDATE_H

#include "bk-ledger/index/index_builder.h"
#include "client/ledger/reader/reader.h"

/* The caller zeroes this and sets the first group. The other members may be read
 * during the update. */
struct indexer_update {
	struct bk_client *client;
	const char *name;
	struct bk_keyring *keyring; /* For encrypted ledgers; may be NULL. */
	struct indexer_limits limits;
	/* Called for each ledger that cannot be read, unless only its key is missing. It may
	 * be NULL. */
	void (*on_unreadable)(const struct indexer_update *u, int64_t ledger_id,
	    enum bk_status why);

	int64_t planned_bytes, waiting_bytes; /* See struct indexer_plan. */
	int64_t entries, bytes;               /* What has been read. */
	/* The ledger that the returned error refers to, or -1. */
	int64_t unreadable;
};

/*
 * Delete the useless indexes, build the missing ones and merge small ones, blocking.
 * A ledger that cannot be read does not keep the others from being indexed. Errors
 * include:
 *
 * - BK_ENONAME: the log does not exist, or was deleted meanwhile.
 * - BK_EHELD: another process is changing the log's indexes.
 * - BK_ESEALED, BK_ENOKEY: the key of some ledgers is missing.
 */
enum bk_status indexer_update(struct indexer_update *u);

#endif
