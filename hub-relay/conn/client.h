/*
 * client.h - one connection to the hub, as those see it who answer and deliver:
 * it may be gone at any time, and takes only so much. That it has gone or takes
 * more is told from the loop, never inside one of these calls.
 */
#ifndef HUB_CLIENT_H
#define HUB_CLIENT_H

#include "hub-relay/core/hub.h"
#include "wire/hedwig.h"

#include <bsd/sys/queue.h>

struct client;
struct sub_session;
struct repl_source;
TAILQ_HEAD(session_queue, sub_session);
LIST_HEAD(repl_source_list, repl_source);
struct client_streams {
	struct session_queue served;
	struct session_queue waiting;    /* until the connection takes more */
	struct repl_source_list sources; /* repl_source.h: other regions */
};

/* Request counters of the server. */
struct server_counters {
	uint64_t redirects;
	uint64_t queued; /* requests queued while their shard changed owner */
};

static inline void
client_streams_init(struct client_streams *l)
{
	TAILQ_INIT(&l->served);
	TAILQ_INIT(&l->waiting);
	LIST_INIT(&l->sources);
}

static inline bool
client_streams_empty(const struct client_streams *l)
{
	return (TAILQ_EMPTY(&l->served) && TAILQ_EMPTY(&l->waiting));
}

/* Keep it while an answer is on its way: the struct stays, the connection may
 * go. */
void client_ref(struct client *c);
void client_unref(struct client *c);

/* Where frames to it are appended, then client_flush(); NULL when the
 * connection is gone. */
struct bk_buf *client_out(struct client *c);
void client_flush(struct client *c);
/* It has not taken what it got: deliver no more until
 * deliver_client_drained(). Answers are always taken. */
bool client_full(const struct client *c);
/* Its connected subscriptions, deliver.c's, and feeds. */
struct client_streams *client_streams(struct client *c);
/* Finish what is queued and end the connection; why is for the log, or NULL. */
void client_end(struct client *c, const char *why);

/* Somebody else wants what it has: make sure that a peer that vanished without a
 * word is noticed within seconds. */
void client_probe(struct client *c);

/* Whether the peers file allows the client to subscribe to the topic. */
bool client_may_subscribe(struct client *c, struct bk_bytes topic);

/* Answer a request with a code and a text (may be NULL). */
void client_respond_code(struct client *c, uint64_t txn_id,
    enum bk_hub_code code, const char *text);
void client_respond(struct client *c, const struct bk_hub_response *r);

#endif
