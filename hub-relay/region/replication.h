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
#include "wire/hedwig/hedwig_regions.h"

/* The callbacks through which shards drive replication. Assign the address of
 * this struct to hub.observer. */
extern const struct shard_observer replication_observer;

/* Locally published messages that a remote region has not confirmed. */
struct link_backlog {
	uint64_t count;
	uint64_t bytes; /* the approximate size of their log entries */
	/* When the first message was published, by shard_clock_ms(). */
	int64_t oldest_ms;
};

/* Add one shard's figures to the lag and the backlog in *status. Return for how many
 * ms the region has had a backlog without a stream that could send it. */
int64_t replication_add_status(const struct shard *s, const char *region,
    struct bk_hub_region_status *status);

#endif
