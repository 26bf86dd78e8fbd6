/*
 * repl_sink.h - the receiving end of cross-region replication.
 *
 * A sink replicates the same shard of a remote region into a local shard. Each
 * remote message on a topic that has a local subscriber, or matches a local
 * pattern, is stored once and in order. The caller transports the requests and
 * responses (see region_wire.h).
 */
#ifndef HUB_REPL_SINK_H
#define HUB_REPL_SINK_H

#include "wire/hedwig/hedwig.h"

#include <bsd/sys/queue.h>

struct repl_sink;
struct remote;
struct shard;

struct repl_sink_events {
	/* Send a request to the remote hub. The callback must set r->txn_id, to
	 * the same value for all requests of this sink. The first call comes
	 * from inside repl_sink_new(). */
	void (*send)(void *arg, struct bk_hub_request *r);
	/* The sink has ended and has been freed. code is BK_HUB_OK if the local
	 * shard has stopped serving, BK_HUB_DOWN for a temporary error, and any
	 * other value if the remote hub refused to replicate. */
	void (*ended)(void *arg, enum bk_hub_code code, const char *why);
};

/* Create a sink and send its FOLLOW request, which asks the remote hub to start
 * replication. `events` must outlive the sink. Return NULL if the shard is not
 * serving or is read-only, or when out of memory. */
struct repl_sink *repl_sink_new(struct shard *s, struct remote *remote,
    const struct repl_sink_events *events, void *arg);
/* Free a sink whose connection has closed, without calling ended(). `f` may be
 * NULL. */
void repl_sink_free(struct repl_sink *f);
/* Handle a response from the remote hub that belongs to this sink's replication
 * stream. Return false if replication has ended and the sink has been freed. */
bool repl_sink_receive(struct repl_sink *f, const struct bk_hub_response *r);
/* Return true if the remote hub has accepted the request to start
 * replication. */
bool repl_sink_is_open(const struct repl_sink *f);
/* Return true if the local shard is overloaded. The caller should then stop
 * reading from the remote hub until shard_events.drained() is called. */
bool repl_sink_is_full(const struct repl_sink *f);

#endif
