/*
 * peers.h - the other hubs, each on one connection, to know at once when one has
 * died, and to tell those that lost a shard without noticing.
 *
 * Proof of death is a connection that ended and a new one that is refused, or
 * that finds another hub at the address. A hub that only keeps silent may be
 * stopped, or far away: the store says when its session is over.
 */
#ifndef HUB_PEERS_H
#define HUB_PEERS_H

#include "hub-relay/core/hub.h"

/* The txn id of what hubs say to each other that is about no shard. */
#define PEERS_HEARTBEAT (UINT64_C(1) << 32)

struct peers;

struct peers_events {
	/* This hub is dead, or, after all, is not, or has fallen silent. */
	void (*changed)(void *arg, const char *id);
	/* A connection to it stands: what it has to be told can be told. */
	void (*connected)(void *arg, const char *id);
	/* It knows that it lost a shard. */
	void (*confirmed)(void *arg, const char *id, uint32_t shard);
};

enum peer_state {
	PEER_UNKNOWN, /* nobody of that id; or not heard of yet */
	PEER_ALIVE,
	PEER_LEAVING, /* it takes no shards: it leaves, is drained, or
	               * cannot open them */
	PEER_SILENT,
	PEER_DEAD,
};

/* events are copied. NULL when out of memory. */
struct peers *peers_new(const struct hub *hub, const char *self_id,
    const struct peers_events *events, void *arg);
void peers_free(struct peers *p);
/* The hubs that are listed now. One that is not any more is kept while its
 * connection lives. */
void peers_update(struct peers *p, const struct bk_hub_list *list);

enum peer_state peers_state(const struct peers *p, const char *id);
/* Tell it that this shard is ours since epoch; confirmed() follows. False: there
 * is no connection to it. */
bool peers_notify_lost(struct peers *p, const char *id, uint32_t shard,
    uint64_t epoch);
/* Whether there are others; and whether one was heard since the last call. */
bool peers_any(const struct peers *p);
bool peers_heard(struct peers *p);
/* Whether one is there that takes shards. */
bool peers_accept_shards(const struct peers *p);

#endif
