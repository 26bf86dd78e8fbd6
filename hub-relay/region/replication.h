/*
 * replication.h - cross-region replication of a shard.
 *
 * Every shard reports its events to this module through the callbacks in
 * observer.h. For each remote region, a shard may have a source, which sends
 * the shard's locally published messages to that region, and a receiver, which
 * stores that region's messages in the shard. The shard's log is retained until
 * every configured region has confirmed it, within the limits of --peer-keep
 * and --peer-keep-size.
 */
#ifndef HUB_REPLICATION_H
#define HUB_REPLICATION_H

#include "hub-relay/shard/observer.h"

/* The callbacks through which shards drive replication. Assign the address of
 * this struct to hub.observer. */
extern const struct shard_observer replication_observer;

/* Return for how many ms a remote region has been missing messages that were
 * published in this shard, or 0 if it has confirmed all of them. */
int64_t replication_lag_ms(const struct shard *s, const char *region);

#endif
