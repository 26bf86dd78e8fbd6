/*
 * repl_receiver.h - the receiving end of cross-region replication.
 *
 * A receiver replicates the same shard of a remote region into a local shard.
 * Each remote message on a topic that has a local subscriber, or matches a
 * local pattern, is stored once and in order. The caller transports the
 * requests and responses (see region_wire.h).
 */
#ifndef HUB_REPL_RECEIVER_H
#define HUB_REPL_RECEIVER_H

#include "wire/hedwig/hedwig.h"

#include <bsd/sys/queue.h>

struct repl_receiver;
struct remote;
struct shard;

struct repl_receiver_events {
	/* Send a request to the remote hub. The callback must set r->txn_id, to
	 * the same value for all requests of this receiver. The first call
	 * comes from inside repl_receiver_new(). */
	void (*send)(void *arg, struct bk_hub_request *r);
	/* The receiver has ended and has been freed. code is BK_HUB_OK if the
	 * local shard has stopped serving, BK_HUB_DOWN for a temporary error,
	 * and any other value if the remote hub refused to replicate. */
	void (*ended)(void *arg, enum bk_hub_code code, const char *why);
};

/* Create a receiver and send its FOLLOW request, which asks the remote hub to start
 * replication. `events` must outlive the receiver. Return NULL if the shard is not serving
 * or is read-only. */
struct repl_receiver *repl_receiver_new(struct shard *s, struct remote *remote,
    const struct repl_receiver_events *events, void *arg);
/* Free a receiver whose connection has closed, without calling ended(). `f` may
 * be NULL. */
void repl_receiver_free(struct repl_receiver *f);
/* Handle a response from the remote hub that belongs to this receiver's
 * replication stream. Return false if replication has ended and the receiver
 * has been freed. */
bool repl_receiver_receive(struct repl_receiver *f,
    const struct bk_hub_response *r);
/* Return true if the remote hub has accepted the request to start
 * replication. */
bool repl_receiver_is_open(const struct repl_receiver *f);
/* Return true if the local shard is overloaded. The caller should then stop
 * reading from the remote hub until shard_events.drained() is called. */
bool repl_receiver_is_full(const struct repl_receiver *f);

#endif
