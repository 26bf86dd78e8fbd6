/*
 * peers.h - connections to the other hubs of the region.
 *
 * The hub keeps one connection to each peer, to detect its death quickly and to
 * notify it when it has lost a shard. A peer is dead if a different hub responds
 * at its address, or if it closes the connection and refuses a new one. A firewall
 * can also reset and refuse connections, so after any other refusal the peer is
 * dead only if it also misses a ping through the metadata store (ping.h).
 *
 * A peer that has responded to a ping is alive, and a silent peer may only be
 * suspended. Both keep their shards until their sessions in the store expire.
 */
#ifndef HUB_PEERS_H
#define HUB_PEERS_H

#include "hub-relay/core/hub.h"

/* The transaction id of a heartbeat request. The only other request to a peer
 * says that it has lost a shard. That request uses the shard's number as its
 * transaction id, which is always below this value. */
#define PEERS_HEARTBEAT (UINT64_C(1) << 32)

struct peers;

struct peers_events {
	/* A peer's state has changed; see peers_state(). */
	void (*changed)(void *arg, const char *id);
	/* A peer has responded on a new connection. The hub can now tell that
	 * peer about any shards that it has taken over from the peer. */
	void (*connected)(void *arg, const char *id);
	/* A peer has acknowledged the notification that this hub took over one
	 * of its shards. */
	void (*confirmed)(void *arg, const char *id, uint32_t shard);
};

enum peer_state {
	PEER_UNKNOWN, /* unknown id, or no response yet */
	PEER_ALIVE,
	/* The peer is alive but accepts no shards. It is shutting down, is
	 * drained, or cannot reach the bookies or open shards. */
	PEER_LEAVING,
	PEER_SILENT,
	PEER_DEAD,
};

/* Create an empty set of peers. events is copied. */
struct peers *peers_new(const struct hub *hub, const char *self_id,
    const struct peers_events *events, void *arg);
void peers_free(struct peers *p);
/* Update the peers from the list of registered hubs. A hub that has left the
 * list may still be running, so it remains a peer. It is dropped after ten
 * minutes, or as soon as its process is known to have ended. */
void peers_update(struct peers *p, const struct bk_hub_list *list);

enum peer_state peers_state(const struct peers *p, const char *id);
/* Tell a peer that this hub has taken over one of its shards. `epoch` is the
 * shard's ownership counter after the takeover. The confirmed() callback runs
 * when the peer responds. Do nothing if there is no connection to the peer. */
void peers_notify_lost(struct peers *p, const char *id, uint32_t shard,
    uint64_t epoch);
/* peers_any() returns true if any registered peer is not known to be dead.
 * peers_responded() returns true if any peer has responded since the last call
 * of peers_responded(). */
bool peers_any(const struct peers *p);
bool peers_responded(struct peers *p);
/* Return true if any registered peer accepts shards. */
bool peers_accept_shards(const struct peers *p);
/* Like peers_accept_shards(), but count only the hubs that respond to heartbeats. */
bool peers_accept_directly(const struct peers *ps);
/* Return true if a peer responds only through the metadata store. */
bool peers_is_blocked(const struct peers *p, const char *id);

#endif
