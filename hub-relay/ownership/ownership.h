/*
 * ownership.h - assigns shards to hubs.
 *
 * All hubs derive the same assignment from the list of live hubs: a shard
 * belongs to the hub with the highest hash of the shard number and the hub id.
 * That hub acquires the shard at once if it has no owner, or if its owner is
 * known to be dead (see peers.h) or no longer registered. If that hub fails to
 * act, the hub with the next highest hash acquires the shard a little later.
 *
 * A live owner releases the shards that belong to other hubs at most once a
 * minute. A hub that lost a shard to a hub that is still registered does not
 * take it back for 30 seconds. The other hub is evidently running, even if its
 * response to a ping is late.
 */
#ifndef HUB_OWNERSHIP_H
#define HUB_OWNERSHIP_H

#include "hub-relay/core/hub.h"
#include "hub-relay/shard/shard.h"

struct ownership;

enum ownership_state {
	OWNER_SELF,
	OWNER_OTHER, /* another hub owns the shard */
	/* The shard's owner is unknown. The caller should queue the request,
	 * and retry it when the settled() callback is called for the shard. */
	OWNER_CHANGING,
};

struct ownership_events {
	/* Called once, at the end of startup. This hub is then registered, has
	 * looked up the owner of every shard, and serves the shards that it
	 * acquired. */
	void (*ready)(void *arg);
	/* A shard's owner may be known now, so its queued requests should be
	 * retried. */
	void (*settled)(void *arg, uint32_t shard);
	/* Backpressure has ended on one of this hub's shards. */
	void (*drained)(void *arg);
	/* The hub reaches neither the metadata store nor any other hub. Its
	 * shards may have new owners, so subscribers should reconnect
	 * elsewhere. */
	void (*cut_off)(void *arg);
	/* Called once a second. May be NULL. */
	void (*tick)(void *arg);
	/* ownership_has_bookies() has become true. May be NULL. */
	void (*bookies_reached)(void *arg);
};

/* Register this hub and start acquiring shards. self and events are copied. Return NULL if
 * its fiber cannot be started. */
struct ownership *ownership_new(struct hub *hub, const struct bk_hub_info *self,
    const struct ownership_events *events, void *arg);
/* Free all shards without releasing them. Call this before the metadata store
 * is closed. o may be NULL. */
void ownership_free(struct ownership *o);

/* Look up a shard's owner. For OWNER_SELF, set *ours to the shard. For
 * OWNER_OTHER, set *address to the address to which clients are redirected; it
 * is valid until the next loop iteration. The address is "HOST:PORT:-1"
 * (Hedwig's form, where -1 means no SSL port), "unix:PATH" if the owner has no
 * usable TCP address, or "" if it has neither. */
enum ownership_state ownership_find(struct ownership *o, uint32_t shard,
    struct shard **ours, const char **address);
/* If this hub recently failed to read or recover a shard's log, return the
 * reason as text for clients; otherwise NULL. */
const char *ownership_error(const struct ownership *o, uint32_t shard);
/* Read a shard's owner from the metadata store again. If another hub owns the
 * shard, the settled() callback is then called to retry the queued requests. */
void ownership_refresh(struct ownership *o, uint32_t shard);
/* Append the encoded list of shard owners to `result`. If `outside` is true, use the
 * addresses that hubs advertise to remote regions. */
void ownership_map(struct ownership *o, bool outside, struct bk_buf *result);
/* Handle another hub's report that it has acquired a shard. `epoch` is the
 * shard's ownership counter after that acquisition. This hub verifies the
 * report in the metadata store. If the store is unreachable, this hub
 * disconnects the shard's subscribers as a precaution. They cannot return while
 * the shard is disputed. */
void ownership_hint(struct ownership *o, uint32_t shard, uint64_t epoch);
/* Return true if another hub claims the shard, and the metadata store cannot be asked. */
bool ownership_is_disputed(const struct ownership *o, uint32_t shard);
/* Record that another hub has reached this one. */
void ownership_note_heartbeat(struct ownership *o);
/* Register this hub again and reread the metadata of all shards. Call this
 * after the session with the metadata store has been replaced. */
void ownership_renew(struct ownership *o);
/* Release all shards, unregister the hub and then call done(). Requests are
 * still served or redirected in the meantime. */
void ownership_leave(struct ownership *o, bk_done_cb *done, void *arg);
/* Start or stop draining. A drained hub hands all of its shards to other hubs.
 * It takes over a shard only if no other hub accepts shards. */
void ownership_drain(struct ownership *o, bool drain);
/* Return true if this hub is willing to take over shards. It is unwilling while
 * it is shutting down or drained, while too few bookies respond, and while its
 * writes are stalled. It is also unwilling for a minute after it failed to open
 * or write a shard although the bookies responded. */
bool ownership_takes_shards(const struct ownership *o);
/* Return whether an ack quorum of bookies responds to this hub. */
bool ownership_has_bookies(const struct ownership *o);
/* Return the seconds for which the hub has been cut off from the bookies. The result is
 * 0 after a short interruption, and if too few bookies are registered. */
unsigned ownership_bookie_outage(const struct ownership *o);
/* Call this when the list of registered bookies has changed. */
void ownership_bookies_changed(struct ownership *o);

/* Correct the shards' clocks if this machine has just resumed. This is cheap enough to
 * precede every request, because a request may arrive before the next tick. */
void ownership_check_clock(struct ownership *o);

/* Make all shards free their unneeded log space without the usual delays.
 * ownership_is_reclaiming() returns true until they have finished. */
void ownership_reclaim(struct ownership *o);
bool ownership_is_reclaiming(const struct ownership *o);
/* Return the lowest result of shard_next_wakeup() among this hub's shards. */
int64_t ownership_next_wakeup(const struct ownership *o, int64_t recent_ms);

/* Return a short reason why the hub cannot store messages now, or NULL if it
 * can. */
const char *ownership_problem(const struct ownership *o);
/* If the metadata store or the bookies do not respond, return a text that tells
 * clients so. Otherwise return NULL. */
const char *ownership_outage(const struct ownership *o);

struct ownership_stats {
	size_t hubs;            /* registered hubs, including this one */
	size_t blocked_hubs;    /* running hubs to which it cannot connect */
	unsigned store_silence; /* seconds since the metadata store responded */
	size_t shards;          /* shards that this hub serves */
	size_t unserved;        /* shards that it knows no hub to be serving */
	struct shard_stats in;  /* totals for the shards that this hub serves */
};
void ownership_stats(const struct ownership *o, struct ownership_stats *f);

/* Apply shard_add_backlogs(), shard_measure_backlogs() or shard_is_measuring() to
 * all shards that this hub serves. The first function returns their number. */
uint32_t ownership_add_backlogs(const struct ownership *o,
    struct backlog_totals *totals);
void ownership_measure_backlogs(struct ownership *o);
bool ownership_is_measuring(const struct ownership *o);

#endif
