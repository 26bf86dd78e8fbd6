/*
 * client.h - the interface through which shards and message delivery use a
 * client connection.
 *
 * A connection can close at any time, and its output buffer is limited. The
 * callbacks for a closed connection and for a drained buffer run only from the
 * event loop, never during a call of the functions in this file.
 */
#ifndef HUB_CLIENT_H
#define HUB_CLIENT_H

#include "hub-relay/core/hub.h"
#include "wire/hedwig/hedwig_jobs.h"

#include <bsd/sys/queue.h>

struct client;
struct idle_group;
struct attachment;
struct repl_source;
struct job_queue_ops;
struct worker;
TAILQ_HEAD(attachment_queue, attachment);
LIST_HEAD(repl_source_list, repl_source);
struct client_streams {
	struct attachment_queue served;
	/*
	 * Attachments that wait for output buffer space or for delivery
	 * credit.
	 */
	struct attachment_queue waiting;
	/*
	 * The connection's idle subscriptions, whose attachments have been
	 * freed to save memory; see delivery/idle.c.
	 */
	LIST_HEAD(, idle_group) idle;
	/* True once the client has asked to be told of new topics that match a
	 * pattern. */
	bool watches;
	/* The connection as a worker of shared subscriptions, or NULL. */
	struct worker *worker;
	/* If not NULL, this takes the messages instead of the output buffer. */
	const struct job_queue_ops *queue_ops;
	/* The hub is closing the connection because its heartbeats stopped. */
	bool is_frozen;
	/* The name that a consumer has given itself, or "". */
	char name[BK_HUB_CONSUMER_NAME_MAX + 1];
	uint32_t level; /* the feature level that the client has announced */
	/* The last shard move of which the client was told, as a value of
	 * hub.moves. */
	uint64_t move;
	uint64_t consumes; /* CONSUME requests received */
	/* Replication streams to a remote region. */
	struct repl_source_list sources;
	/*
	 * `has_credit` is true once the client has granted delivery credit,
	 * which limits the bytes that the hub may send to it. Such a client
	 * also accepts batches. `credit` is the number of bytes left, and is
	 * negative if the last frame exceeded the limit.
	 */
	bool has_credit;
	int64_t credit;
};

/*
 * A set of connections that acts as one client. Every member gets the responses
 * and events that are sent to that client, and ending it ends every member.
 */
struct client_group {
	struct client **members;
	size_t n;
	struct bk_buf out;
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
	LIST_INIT(&l->idle);
	LIST_INIT(&l->sources);
}

static inline bool
client_streams_empty(const struct client_streams *l)
{
	return (TAILQ_EMPTY(&l->served) && TAILQ_EMPTY(&l->waiting) &&
	    LIST_EMPTY(&l->idle) && !l->watches && l->worker == NULL);
}

/* Take or drop a reference. A reference keeps the struct valid while a response
 * is pending, but does not keep the connection open. */
void client_ref(struct client *c);
void client_unref(struct client *c);

/* Return the output buffer, or NULL if the connection has ended. The caller
 * appends frames and then calls client_flush(). */
struct bk_buf *client_out(struct client *c);
void client_flush(struct client *c);
/* Like client_flush(), after the caller has appended one frame with messages of one topic
 * at offset `start`. The frame is compressed if client_compresses() holds for its size. */
void client_flush_messages(struct client *c, size_t start);
bool client_compresses(const struct client *c, size_t size);
/* Create the client that stands for a group. client_close_group() drops that
 * reference, and the group may then be freed. */
struct client *client_new_group(struct client_group *g);
void client_close_group(struct client *c);
/* Return the group that a client stands for, or NULL for a real connection. */
struct client_group *client_group(const struct client *c);
/* Return true if a response to the client is waiting for the log. */
bool client_is_awaited(const struct client *c);
/* Return true if the connection has ended or the peer has closed its side. */
bool client_is_gone(struct client *c);
/* Return true if the output buffer is full. Delivery must then wait for
 * deliver_client_drained(), but responses may always be sent. */
bool client_full(const struct client *c);
/* Return the attachments and replication streams that use this
 * connection. */
struct client_streams *client_streams(struct client *c);
/* Send the queued output and close the connection. The reason `why` is logged
 * unless it is NULL. */
void client_end(struct client *c, const char *why);

/*
 * Check whether the client is still alive. Call this when a second client
 * requests a subscription that this client is using. The function probes the
 * connection, so that a peer that vanished without closing it is detected
 * within seconds. It also sets consumer.contested, which makes the hub close
 * the connection if the peer's heartbeats stop.
 */
void client_probe(struct client *c);

/* Return true if the peers file allows the client to subscribe to the topic. */
bool client_may_subscribe(struct client *c, struct bk_bytes topic);
/* Return one of the topic patterns to which the client may subscribe, or NULL if
 * `index` is beyond the last. The pattern "" stands for all topics. */
const char *client_subscribe_grant(struct client *c, size_t index);

/* Send a response that consists of a status code and a text, which may be
 * NULL. */
void client_respond_code(struct client *c, uint64_t txn_id,
    enum bk_hub_code code, const char *text);
/* Tell a client why its requests are waiting, at most about once a second.
 * Apache's clients get nothing, because they do not expect such a notice. */
void client_explain_delay(struct client *c, const char *why);
void client_respond(struct client *c, const struct bk_hub_response *r);

#endif
