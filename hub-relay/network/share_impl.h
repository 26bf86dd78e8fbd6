/*
 * share_impl.h - the state of shared subscriptions, used by these files:
 *   share.c           workers that join and leave, and requests to the shard
 *   share_dispatch.c  assigns messages to workers and tracks their outcomes
 */
#ifndef HUB_SHARE_IMPL_H
#define HUB_SHARE_IMPL_H

#include "client/hub/hub_table.h"
#include "hub-relay/conn/client_impl.h"
#include "hub-relay/network/share.h"
#include "wire/hedwig/hedwig_consumer.h"

/*
 * A shared subscription pauses delivery when the newest sent message is this
 * many messages ahead of the oldest unacknowledged one. The limit bounds how
 * many messages are delivered again after a failover; see hub-sub(1).
 */
#define SHARE_GAP_MAX 100000

TAILQ_HEAD(shared_messages, shared_message);

/* A worker: one connection's membership in a shared subscription. */
struct worker {
	struct share *share;
	struct client *client;
	TAILQ_ENTRY(worker) in_share, in_queue;
	LIST_ENTRY(worker) on_client;
	/* The worker's encoded SUBSCRIBE request. The buffer is empty once the
	 * shard has accepted the request. */
	struct bk_buf request;
	uint64_t txn_id; /* transaction id of the worker's SUBSCRIBE */
	struct shared_messages held; /* messages sent and not acknowledged */
	/* The queue that the worker is in: share.turns if it can take a
	 * message, or consumer.stalled if its connection cannot. NULL until the
	 * worker's SUBSCRIBE has been accepted. */
	struct workers *queue;
};

/* A shared subscription, whose messages are divided among several clients (the
 * workers). */
struct share {
	struct shares *all;
	/* The internal client that consumes the subscription in the shard. */
	struct client *cursor;
	struct internal_client internal;
	struct workers workers;
	/* Workers that can take messages, in round-robin order. */
	struct workers turns;
	/* The worker whose SUBSCRIBE the shard is serving, or NULL. */
	struct worker *joining;
	bool requested; /* a SUBSCRIBE was forwarded and awaits its response */
	/* The internal client `cursor` is attached to the subscription. */
	bool attached;
	/* This shared subscription has pending work, and is in the queue
	 * shares.due. */
	bool scheduled;
	TAILQ_ENTRY(share) due;
	/* The options of the workers' message filter, encoded as Hedwig's
	 * protobuf type Map. */
	struct bk_buf filter;

	/* The messages from the oldest unacknowledged one onwards, as a ring
	 * buffer in id order. */
	struct share_slot *ring;
	size_t first, n, size;
	struct shared_messages ready; /* messages not assigned to a worker */
	size_t ready_bytes;

	struct bk_bytes topic, subscriber; /* these point into `names` */
	uint8_t names[];
};

struct shares {
	struct server *server;
	/* Every struct share, keyed by topic and subscriber name. */
	struct bk_hub_table table;
	/* The shared subscriptions that have pending work, which `timer`
	 * runs. */
	TAILQ_HEAD(, share) due;
	struct bk_timer *timer;
	/* Total bytes of unassigned messages in all shared subscriptions. */
	size_t ready_bytes;
	struct bk_buf scratch;
};

/* share.c */

/*
 * Schedule the pending work of `arg`, a struct share, to be done from a timer.
 */
void share_schedule(void *arg);

/* share_dispatch.c */

/*
 * Queue a message from the shard until it can be assigned to a worker. Return
 * 0, or -1 when out of memory.
 */
int dispatch_add(struct share *g, const struct bk_hub_response *delivery);
/*
 * Return true if `arg`, a struct share, has queued so many messages for its
 * workers that the shard should pause delivery.
 */
bool dispatch_is_full(void *arg);
/* Start assigning messages to a worker that has joined. */
void dispatch_start(struct worker *w);
/* Assign the queued messages to workers that can accept them. If the queue then
 * has space, let the shard resume delivery. */
void dispatch_run(struct share *g);
/* Apply a worker's report on its messages. `outcomes` is an encoded list, in
 * which each element either acknowledges a message or returns it for
 * redelivery. Return the new consume position, or 0 if it has not changed. */
uint64_t dispatch_outcomes(struct worker *w, struct bk_bytes outcomes);
/*
 * Requeue the unacknowledged messages of a worker that is leaving, so that
 * other workers get them.
 */
void dispatch_revoke(struct worker *w);
/*
 * Return how often the oldest unacknowledged message was delivered to a worker.
 * There must be such a message (g->n > 0).
 */
uint32_t dispatch_oldest_deliveries(const struct share *g);
/* Free the messages of a shared subscription that has no workers left. */
void dispatch_fini(struct share *g);

#endif
