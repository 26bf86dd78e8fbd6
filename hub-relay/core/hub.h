/*
 * hub.h - what the parts of a hub share.
 */
#ifndef HUB_HUB_H
#define HUB_HUB_H

#include "base/hist.h"
#include "hub-relay/core/intern.h"
#include "meta/hub/hub_tree.h"
#include "tool/connect/session.h"

struct bk_trust;
struct cache;
struct links;
struct ownership;
struct remotes;
struct shard;
struct shard_observer;

struct hub_counters {
	uint64_t published, publish_bytes, duplicates;
	uint64_t delivered, delivered_bytes, consumed;
	uint64_t subscribed, unsubscribed;
	uint64_t taken, lost, released; /* shards */
};

struct hub_latency { /* ns */
	struct bk_hist
	    store;          /* of an entry of a log, from its first record on */
	struct bk_hist lag; /* from publishing to delivery, in whole ms */
};

struct hub {
	struct bk_session *session; /* loop, store, client of bookies */
	struct bk_region region;
	struct bk_trust *trust; /* whom we know */
	char id[BK_HUB_ID + 1];
	uint8_t key[16]; /* of hash tables, random */
	struct intern_table *names;
	struct cache *cache;
	struct ownership *ownership;
	struct remotes *remotes; /* other regions; NULL: there are none */
	struct links *links;
	const struct shard_observer *observer; /* attached to every shard */
	size_t ledger_size;      /* at which logs roll; 0: LOG_LEDGER_SIZE */
	uint32_t default_window; /* messages; 0: no limit */
	struct hub_counters counters;
	struct hub_latency latency;
};

#endif
