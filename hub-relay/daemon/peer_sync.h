/*
 * peer_sync.h - shares the --peer options among the hubs of a region.
 *
 * Any hub may get any shard, so every hub must serve every link. Each hub stores
 * its own options in the metadata store, and also uses those of the others.
 */
#ifndef HUB_PEER_SYNC_H
#define HUB_PEER_SYNC_H

#include "env/fiber.h"
#include "hub-relay/core/hub.h"
#include "hub-relay/core/hub_peers.h"
#include "hub-relay/core/options.h"

/* A stopped hub whose peers are still in use. */
struct absent_hub {
	char id[BK_HUB_ID + 1];
	int64_t since; /* when this hub first missed it, in monotonic ns */
};

/* A zeroed struct may be passed to peer_sync_fini(). */
struct peer_sync {
	struct hub *hub;
	struct peer_node own;
	bool is_stored;               /* the store has the current `own` */
	struct peer_node_list stored; /* as last read, including this hub */
	bool inherits_limits; /* other limits apply than those of `own` */
	struct absent_hub *absent;
	size_t nabsent;
	struct bk_event changed;
	struct bk_fiber *fiber;
};

/* Fill hub->remotes, and keep it up to date from now on. The options must be
 * valid. Blocks. */
enum bk_status peer_sync_start(struct peer_sync *p, struct hub *hub,
    const struct bk_hub_info *self, const struct options *o);
/* Apply changed options, which must be valid. */
void peer_sync_reload(struct peer_sync *p, const struct options *o);
void peer_sync_fini(struct peer_sync *p);

#endif
