/*
 * ownership.h - which hub serves which shard.
 *
 * All hubs draw the same conclusion from the list of those that live: a shard
 * belongs to the hub with the highest hash of (shard, hub id). That hub takes it
 * at once when nobody owns it, or when its owner is proven dead (peers.h) or
 * gone from the list; should it not, the next one does a little later. An owner
 * that lives gives shards that belong to others in one batch, at most once a
 * minute. A hub that lost a shard to another, which is still listed, does not take
 * it back for 30 s: should each hold the other for dead, clients are served.
 */
#ifndef HUB_OWNERSHIP_H
#define HUB_OWNERSHIP_H

#include "hub-relay/core/hub.h"
#include "hub-relay/shard/shard.h"

struct ownership;

enum ownership_state {
	OWNER_SELF,
	OWNER_OTHER,    /* address tells whose */
	OWNER_CHANGING, /* hold the request until settled() */
};

struct ownership_events {
	/* Once: this hub is listed, and the first look at all shards is over:
	 * those that are ours serve. */
	void (*ready)(void *arg);
	/* It is known who has this shard now: requests that were held are to be
	 * tried again. */
	void (*settled)(void *arg, uint32_t shard);
	/* Shards of ours take more records: shard_full() ended. */
	void (*drained)(void *arg);
	/* Neither the store nor any other hub is heard, so that others may have
	 * our shards: subscribers are better off elsewhere. */
	void (*cut_off)(void *arg);
};

/* Register this hub and begin taking shards; self and events are copied. NULL
 * when out of memory. */
struct ownership *ownership_new(struct hub *hub, const struct bk_hub_info *self,
    const struct ownership_events *events, void *arg);
/* Crash-like. To be called before the store is closed; NULL is fine. */
void ownership_free(struct ownership *o);

/* Who has a shard. *address is for redirects: "HOST:PORT:-1", or "unix:PATH"
 * where the owner has no port, or "" when it has none that Java could use; valid
 * until the loop turns. */
enum ownership_state ownership_find(struct ownership *o, uint32_t shard,
    struct shard **ours, const char **address);
/* If this hub recently failed to read or recover a shard's log, return the reason
 * as text for clients; otherwise NULL. */
const char *ownership_error(const struct ownership *o, uint32_t shard);
/* Read the shard's node anew, then settled(). */
void ownership_refresh(struct ownership *o, uint32_t shard);
/* The map for our own clients, or for a hub of another region; 0, or -1 when out
 * of memory. */
int ownership_map(struct ownership *o, bool outside, struct bk_buf *answer);
/* Somebody says that another hub has the shard since epoch. Only the store is
 * believed; while it is silent, the shard's subscribers are sent to look for
 * themselves: they come back if it is not true. */
void ownership_hint(struct ownership *o, uint32_t shard, uint64_t epoch);
/* The store has a new session: register again, look again. */
void ownership_renew(struct ownership *o);
/* Release all shards in order, leave the list, then done. Requests are still
 * answered meanwhile. */
void ownership_leave(struct ownership *o, bk_done_cb *done, void *arg);
/* Give all shards to the other hubs, and take none as long as one of them does; or
 * take part again. */
void ownership_drain(struct ownership *o, bool drain);
/* Whether other hubs may count on us: not while leaving or drained, nor for a minute
 * after a shard could not be opened or kept here, since the bookies are not reached. */
bool ownership_takes_shards(const struct ownership *o);

/* Why it cannot serve its shards for now, in a few words; NULL: it can. */
const char *ownership_problem(const struct ownership *o);

struct ownership_stats {
	size_t hubs;            /* that live, with this one */
	unsigned store_silence; /* seconds since the store was heard */
	size_t shards;          /* ours */
	struct shard_stats in;  /* of all of them */
};
void ownership_stats(const struct ownership *o, struct ownership_stats *f);

#endif
