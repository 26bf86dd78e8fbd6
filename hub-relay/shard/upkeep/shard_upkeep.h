/* shard_upkeep.h - a shard's background work. */
#ifndef HUB_SHARD_UPKEEP_H
#define HUB_SHARD_UPKEEP_H

#include "hub-relay/shard/shard_impl.h"

/* sampling.c */

/* Start a round if one is due. Call this once a second. */
void sampling_tick(struct shard *s);
/* Call this before freeing the log and the index. */
void sampling_fini(struct shard *s);

/* unused.c */

/* Remove the topics that are marked as idle. Call this directly before writing
 * a snapshot. `regular` is false if checkpoint_request() asked for that
 * snapshot. If `regular` is true, also mark every remaining unused topic as
 * idle, so that the following snapshot can remove it. */
void unused_remove(struct shard *s, bool regular);
/* Mark the topics that have been unused for a long time as idle, so that the
 * next snapshot removes them. Call this once a second. */
void unused_tick(struct shard *s);

/* checkpoint.c */
void checkpoint_stored(struct shard *s, uint64_t ticket,
    const struct log_entry *entry);
/* Start writing a snapshot if one is due, unless a snapshot or an index record
 * is still being stored. */
void checkpoint_advance(struct shard *s);
/* Write a final snapshot if the log has changed. Call done() once the
 * snapshot's position is saved in the metadata store. */
void checkpoint_last(struct shard *s, void (*done)(struct shard *s));
/* Write a snapshot as soon as possible, then call cleanup_snapshot_saved(). */
void checkpoint_request(struct shard *s);

/* cleanup.c */

/* Start the next step of freeing log space, if one is due and none is running.
 * Call this once a second. */
void cleanup_advance(struct shard *s);
/* Report that the log is stored up to record `ticket`. This starts a
 * reclamation pass that was waiting for that record. */
void cleanup_stored(struct shard *s, uint64_t ticket);
/* Report that the snapshot from checkpoint_request() is stored, and that the
 * shard's metadata points to it. The ledgers before the snapshot can now be
 * reclaimed. */
void cleanup_snapshot_saved(struct shard *s);

#endif
