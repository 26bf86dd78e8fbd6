/*
 * id_lock.h - a running bookie's lock on its id.
 *
 * The lock consists of the generation record (generation.h), which is changed
 * only by compare-and-set, and the ephemeral node ROOT-bk/running/BOOKIE. The
 * bookie records its progress in the background, so that no add waits for the
 * metadata store. It watches the record to notice another process that takes
 * the id.
 */
#ifndef BOOKIE_ID_LOCK_H
#define BOOKIE_ID_LOCK_H

#include "bk-bookied/cluster/history/generation.h"

struct id_lock;

struct id_lock_config {
	const struct bk_tree *tree;
	const char *bookie_id;
	/* The record that this process may replace, and its own name as the
	 * owner. Both come from predecessor_await(). */
	struct generation found;
	char owner[GENERATION_OWNER_SIZE];
	/* Called with BK_ECONFIG, after logging an error, when another process
	 * has taken the id. The bookie must stop serving. */
	bk_done_cb *lost;
	void *arg;
};

/* Create a lock, which id_lock_flush() then enters in the metadata store. The tree and the
 * id must outlive the lock. Return NULL if its fiber cannot be started. */
struct id_lock *id_lock_new(const struct id_lock_config *config);
/* Free `c`, which may be NULL, before the metadata store is closed. */
void id_lock_free(struct id_lock *c);

/* Report that the journal is durable up to `position`. The lock records that
 * at once after a pause, and once a second under sustained load. */
void id_lock_synced(struct id_lock *c, uint64_t position);
/* Report a new generation of the manifest, for id_lock_flush() to record. */
void id_lock_advanced(struct id_lock *c, uint64_t generation);
/* Update the metadata store now, and block until that is done or a request has
 * failed. The lock keeps retrying after a failure. */
enum bk_status id_lock_flush(struct id_lock *c);

#endif
