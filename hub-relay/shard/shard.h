/*
 * shard.h - one shard that is ours: its topics, subscriptions and log, and every
 * operation on them. Its state is changed as records are put into the log; what
 * it answers and delivers waits until the log has stored all that it rests on.
 */
#ifndef HUB_SHARD_H
#define HUB_SHARD_H

#include "hub-relay/conn/client.h"
#include "hub-relay/persistence/claim.h"

struct shard;

struct shard_events {
	/* Once: it serves, or why it cannot; then its claim was released. */
	void (*opened)(void *arg, enum bk_status status);
	/* It is no longer ours (EFENCED), or must be taken anew; EOUTCOME or
	 * ETIMEOUT: we do not reach the bookies, and its claim was released for
	 * another hub. All its subscribers' connections have been ended, its
	 * publishers answered DOWN. To be freed, from the loop. */
	void (*lost)(void *arg, enum bk_status status);
	/* shard_full() was true and is not any more, also since all is over; may
	 * be NULL. */
	void (*drained)(void *arg);
};

/* Open a shard that was claimed: recover, replay, serve. The claim is its own
 * from now on. NULL when out of memory, and the claim stays the caller's. */
struct shard *shard_open(struct hub *hub, struct claim *claim,
    const struct shard_events *events, void *arg);
/* Crash-like: its clients hear nothing. NULL is fine. */
void shard_free(struct shard *s);
/* The reason and the remedy if its log could not be replayed; otherwise empty. */
const char *shard_error(const struct shard *s);

/* Serve a request on one of its topics; it is answered now or later. The
 * payload dies with the call. */
void shard_request(struct shard *s, struct client *c,
    const struct bk_hub_request *r);
/* Whether more waits for its log than should. */
bool shard_full(const struct shard *s);

/* Whether bookies take nothing for it, as when all are read-only since their disks
 * are full. What is stored is delivered all the same; publishes, and whatever else
 * would have to be stored, are refused; positions are held in memory, without a
 * bound, and stored when there is room. */
bool shard_is_read_only(const struct shard *s);

/* Ticks in which bookies have stored nothing of what is on its way to them. */
unsigned shard_stalled_ticks(const struct shard *s);
/* Leave it to another hub, which may reach them: lost() follows, with ETIMEOUT. */
void shard_abandon(struct shard *s);

/* Whether subscribers of its topics are connected through Apache's client on
 * connections that serve others too. */
bool shard_shares_conn(const struct shard *s);

/* End the connections of all its subscribers. */
void shard_end_subscribers(struct shard *s, const char *why);

/* Once a second: positions are logged, snapshots written, space reclaimed. */
void shard_tick(struct shard *s);
/* Give it up in order: end its subscribers' connections, log positions, write a
 * snapshot, close the log, release the claim; then done, and it is to be freed. */
void shard_release(struct shard *s, bk_done_cb *done, void *arg);

struct shard_stats {
	size_t topics, subscriptions, attached, behind, bytes;
};
void shard_stats(const struct shard *s, struct shard_stats *f);
#endif
