/* shard_recovery.h - the recovery of a shard from its log. */
#ifndef HUB_SHARD_RECOVERY_H
#define HUB_SHARD_RECOVERY_H

#include "hub-relay/shard/shard_impl.h"

/* salvage.c */

/* A log replay callback that searches for the newest complete snapshot, and
 * stores its position in s->start. */
void salvage_search(void *arg, const struct log_entry *entry);
/* Handle consecutive lost entries that a replay has found. Every topic skips
 * the message ids that those entries could have used, so that no id is assigned
 * twice. Return BK_OK or BK_ENOMEM. */
enum bk_status salvage_gap(struct shard *s, const struct log_entry *gap);
/* Once a replay has found lost entries, a later record may refer to a topic or
 * subscription whose creation was lost. Recreate that topic or subscription.
 * Return BK_OK, BK_ENOMEM, or BK_ENOENTRY if the record must be ignored. */
enum bk_status salvage_record(struct shard *s, const struct record *r);
/* If a SUBSCRIBE names an unknown subscription and the shard recently lost log
 * entries, warn the client that the subscription may have been lost with
 * them. */
void salvage_warn(struct shard *s, struct client *c,
    const struct bk_hub_request *r);

/* replay.c */

/* Prepare a replay, before its first entry. */
void replay_begin(struct shard *s);
void replay_entry(void *arg, const struct log_entry *entry);
/* Finish the replay and return its result. LOG_LOST means that the snapshot
 * could not be loaded completely because log entries are lost. */
enum bk_status replay_end(struct shard *s);
void replay_fini(struct shard *s);

#endif
