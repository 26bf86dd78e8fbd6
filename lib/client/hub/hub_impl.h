/*
 * hub_impl.h - the state of the hub client, shared by hub*.c.
 *
 * - A call is a request that is waiting for its response.
 * - A route is an ordered queue of the calls and subscriptions that go to one
 *   owner. There is one route per shard with hub-relay, and one per topic with
 *   Apache's Java hubs.
 * - A link is the connection to one hub. Each route points to the link of its
 *   current owner, if that is known.
 */
#ifndef BK_HUB_IMPL_H
#define BK_HUB_IMPL_H

#include "client/hub/hub.h"
#include "client/hub/hub_table.h"
#include "loop/conn/secure.h"

#include <bsd/sys/queue.h>

struct bk_conn;
struct bk_dial;
struct bk_hub_link;
struct bk_hub_route;

#define BK_HUB_WINDOW 16384         /* limit on unacknowledged publishes */
#define BK_HUB_SUBSCRIBES_MAX 16384 /* limit on pending SUBSCRIBE requests */
/* limit on the bytes of deliveries in flight on one connection */
#define BK_HUB_CREDIT ((size_t)4 << 20)
/* number of retry delays, which double from 10 ms to 1 s */
#define BK_HUB_BACKOFF_LEVELS 8

TAILQ_HEAD(bk_hub_calls, bk_hub_call);
TAILQ_HEAD(bk_hub_subs, bk_hub_sub);
TAILQ_HEAD(bk_hub_deferred, bk_hub_sub);
TAILQ_HEAD(bk_hub_routes, bk_hub_route);
TAILQ_HEAD(bk_hub_links, bk_hub_link);

enum bk_hub_kind {
	BK_CALL_NONE, /* not in use */
	BK_CALL_PUBLISH,
	/* A SUBSCRIBE request that is in flight. Unlike other requests, a
	 * SUBSCRIBE has no struct bk_hub_call until it is sent. Until then, its
	 * struct bk_hub_sub waits in the route's `queued` list. */
	BK_CALL_SUBSCRIBE,
	/* one SUBSCRIBE for many parked (idle, compactly stored)
	 * subscriptions */
	BK_CALL_RESUME,
	/* A query that asks which hub owns each shard. It is written directly
	 * to a connection, without waiting in a request queue. */
	BK_CALL_OWNERS,
	BK_CALL_OTHER,
};

struct bk_hub_call {
	uint64_t txn; /* transaction id; never reused */
	enum bk_hub_kind kind;
	/* true if the hub may already have executed an earlier attempt of this
	 * request */
	bool tried;
	/* error to pass to the callback of this failed request */
	enum bk_status status;
	struct bk_hub_route *route;
	/* connection on which the request awaits its response, or NULL */
	struct bk_hub_link *link;
	TAILQ_ENTRY(bk_hub_call) next;
	/* The topic, followed by the subscriber name. In a PUBLISH request, the
	 * topic is followed by the messages instead, each encoded by
	 * bk_hub_item_put(). */
	struct bk_buf content;
	size_t topic_len;
	size_t body_len;
	union {
		struct {
			/* the caller's tag for the request's first message,
			 * passed to published() */
			void *tag;
			/* the caller's tags for the remaining messages, as an
			 * array of void * */
			struct bk_buf tags;
			uint64_t hash; /* keyed hash of the topic name */
			/* sequence number of the first message; 0 with Java
			 * hubs */
			uint64_t number;
			uint32_t count; /* number of messages */
			/* true until the request is first sent; until then,
			 * more messages may be added to it */
			bool open;
		} publish;
		struct bk_hub_sub *sub;
		struct {
			/* receives the result; may be NULL */
			bk_hub_done_cb *cb;
			void *arg;
			/* The request to send. Its topic and subscriber name
			 * are stored in `content`. */
			struct bk_hub_request *request;
		} other;
	};
};

enum bk_sub_state {
	BK_SUB_QUEUED,    /* a SUBSCRIBE has yet to be sent */
	BK_SUB_REQUESTED, /* the SUBSCRIBE is in flight */
	BK_SUB_ATTACHED,
	BK_SUB_BUSY,      /* in use by another connection; will be retried */
	BK_SUB_SUSPENDED, /* attached, with delivery paused at the hub */
	/* not subscribed, and in neither the `queued` nor the `active` list of
	 * its route */
	BK_SUB_ENDED,
};

struct bk_hub_sub {
	struct bk_hub *hub;
	struct bk_hub_route *route;
	TAILQ_ENTRY(bk_hub_sub) next;
	TAILQ_ENTRY(bk_hub_sub) deferred_entry;
	/* pending SUBSCRIBE or CLOSE request, or NULL */
	struct bk_hub_call *call;
	union {
		const struct bk_hub_sub_events *events;
		/* the callback passed to bk_hub_sub_close(); it replaces
		 * `events` once the subscription is closing */
		bk_hub_done_cb *closed;
	};
	void *arg;
	struct bk_buf *buffered; /* frames received while paused, or NULL */
	/* id of the last message that was delivered or buffered */
	uint64_t seen;
	/* id of the last message that the hub has reported lost; used to log
	 * each loss only once */
	uint64_t reported;
	uint64_t consumed;
	/* id of the last consumed message, as the hub reported it when the
	 * subscription was attached */
	uint64_t position;
	uint64_t seek_to;
	uint8_t state; /* enum bk_sub_state */
	uint8_t mode, seek, flags;
	uint8_t subscriber_len;
	uint16_t topic_len;
	uint32_t prefs_len;
	uint32_t busy_tries;
	uint32_t session; /* see bk_hub_session.number */
	bool force : 1;
	bool requested : 1; /* a SUBSCRIBE has been sent at least once */
	/* true once the application's ready() callback has been called */
	bool ready : 1;
	bool paused : 1;
	bool is_deferred : 1;
	/* true if the hub reported that it may have lost the subscription */
	bool lost : 1;
	/* true if the hub has yet to be sent the latest acknowledged position
	 * (a CONSUME request) */
	bool consume_due : 1;
	/* true if a pause has ended and the messages buffered during it have
	 * yet to be delivered */
	bool resumed : 1;
	/* the topic, the subscriber name and the encoded preferences,
	 * concatenated */
	uint8_t content[];
};

/* The parked subscriptions of one route (request queue). They are idle
 * subscriptions that are stored as compact records; see hub_idle.c. */
struct bk_hub_idle_set {
	uint8_t *records;
	uint32_t len, size; /* used and allocated bytes of `records` */
	/* Hash table of the records, by topic. A slot holds 1 plus an offset
	 * into `records`, or 0 if it is free. */
	uint32_t *slots;
	uint32_t nslots, nrecords;
	uint32_t count; /* number of parked subscriptions */
	/* number of parked subscriptions that must resubscribe */
	uint32_t unattached;
	/* Offsets into `records` at which searches start, to avoid rescanning.
	 * `first_parked` is for finding any parked subscription. `first_lost`
	 * is for finding a subscription whose SUBSCRIBE has yet to be sent. */
	uint32_t first_parked, first_lost;
	struct bk_hub_call *call; /* the bulk SUBSCRIBE in flight, or NULL */
};

/* The state that all parked subscriptions of a client share. A parked
 * subscription is an idle one that is stored in compact form; see
 * hub_idle.c. */
struct bk_hub_idle {
	size_t count;
	/* the subscriptions' callbacks; NULL until a subscription has been
	 * parked */
	const struct bk_hub_sub_events *events;
	void *owner;
	struct bk_hub_sub_params params; /* points into `content` */
	struct bk_buf content; /* the subscriber name and encoded preferences */
	/* The shard from which bk_hub_unpark_next() last took a subscription.
	 * The next call starts at the following shard. */
	uint32_t shard;
};

struct bk_hub_route {
	struct bk_hub *hub;
	/* connection to the hub that owns the route's topics, or NULL if
	 * unknown */
	struct bk_hub_link *link;
	LIST_ENTRY(bk_hub_route) of_link;
	struct bk_hub_calls calls;  /* pending requests, in order */
	struct bk_hub_call *unsent; /* first request not yet sent, or NULL */
	unsigned inflight;          /* number of requests awaiting a response */
	enum { BK_ROUTE_ACTIVE, BK_ROUTE_DRAINING, BK_ROUTE_BACKOFF } state;
	/* backoff level, which bk_hub_backoff() converts to the delay before
	 * the next retry */
	uint8_t level;
	/* When the request timeout last restarted. It restarts when a request
	 * completes, and when a request is added to an empty queue. */
	int64_t since;
	struct bk_hub_subs queued;
	struct bk_hub_subs active;
	struct bk_hub_idle_set idle;
	TAILQ_ENTRY(bk_hub_route) waits;
	/* The list in which this route (request queue) is waiting, for example
	 * the list of routes in backoff. NULL if the route is not waiting. */
	struct bk_hub_routes *queue;
	int64_t due; /* end of the backoff */
	/* The remaining fields are used only with Java hubs. */
	unsigned redirects; /* consecutive redirects */
	/* hub named by a redirect that has yet to be followed */
	struct bk_hub_link *target;
	/* hub that sent the last redirect; the redirected requests name it in
	 * their triedServers field */
	struct bk_hub_link *tried;
	size_t topic_len;
	uint8_t topic[];
};

struct bk_hub_link {
	struct bk_hub *hub;
	TAILQ_ENTRY(bk_hub_link) next;
	char *address;
	char *alias; /* another address of the same hub, or NULL */
	enum { BK_LINK_IS_DOWN, BK_LINK_IS_DIALING, BK_LINK_IS_UP } state;
	bool connect_pending; /* if true, connect once the backoff ends */
	int64_t since;        /* when the connection was established */
	bool responded;       /* this connection has delivered a valid frame */
	/* true once the user was warned that this hub denied a permission */
	bool forbids;
	/* True once the hub has told this connection which protocol extensions
	 * it supports. It does so in its response to the query for the shard
	 * owners. `features` then holds that feature level. */
	bool announced;
	uint32_t features;
	int64_t beat_at; /* when the last heartbeat was sent, or 0 */
	/* The last heartbeat allowed the hub to assign this many unacknowledged
	 * messages to the client. */
	uint32_t beat_credit;
	/* Nonzero while bk_hub_suspend() has stopped this hub from assigning
	 * messages to the client. The value is a serial number, so the hub with
	 * the lowest value has been suspended longest. */
	uint64_t suspended;
	/* bytes delivered on this connection since the client last granted the
	 * hub delivery credit */
	size_t credit_used;
	struct bk_dial *dial;
	struct bk_conn *conn;
	struct bk_security security;
	unsigned failures; /* consecutive failed connections */
	int64_t due;       /* earliest time to reconnect */
	/* pending query that asks which hub owns each shard, or NULL */
	struct bk_hub_call *owners_query;
	int64_t queried_at; /* when `owners_query` was sent */
	LIST_HEAD(, bk_hub_route) routes;
	/* queue of the queries addressed to this particular hub, or NULL */
	struct bk_hub_route *own;
};

enum bk_hub_region {
	BK_REGION_UNKNOWN,
	/* the hubs are hub-relay; requests are queued per shard */
	BK_REGION_NATIVE,
	/* the hubs are Java hubs; requests are queued per topic */
	BK_REGION_JAVA,
};

/* The state of a client that consumes durable subscriptions; see
 * hub_consumer.h. */
struct bk_hub_consumer {
	/* task that sends heartbeats while the event loop is blocked; NULL if
	 * the client is not a consumer */
	struct bk_blocking_task *task;
	unsigned role;
	void (*retry)(void *arg);
	void *arg;
	/* version of the shard-to-hub map when bk_hub_consumer_update() last
	 * ran; used to detect that a shard may have moved */
	uint64_t version;
	/* most unacknowledged messages that each hub may assign to this
	 * client */
	uint32_t credit;
	/* number of hub suspensions so far (bk_hub_suspend()); used to give
	 * each suspension a serial number */
	uint64_t suspensions;
};

struct bk_hub {
	struct bk_loop *loop;
	struct bk_trust *trust;
	struct bk_hub_events events;
	void *arg;
	int64_t timeout;
	size_t window_messages, window_bytes;
	bool allows_bulk_window; /* see bk_hub_allow_bulk_window() */

	/* The slab of request structs: an array of `nchunks` blocks of struct
	 * bk_hub_call. */
	struct bk_hub_call **chunks;
	size_t nchunks;
	struct bk_hub_calls unused;
	/* failed requests whose callbacks have yet to run */
	struct bk_hub_calls failed;
	bool report_scheduled;

	/* The number and total size in bytes of the published messages that no
	 * hub has acknowledged yet. */
	size_t pending, pending_bytes;
	/* true if a publish got EAGAIN and writable() has yet to be called */
	bool starved;
	uint64_t producer;
	/* each topic's last sequence number and count of unacknowledged
	 * messages, by topic hash */
	struct bk_hub_table numbers;
	/* template for outgoing PUBLISH requests, kept to avoid initializing a
	 * new struct for each request */
	struct bk_hub_request publish;
	/* the request to which the last published message was added, or NULL;
	 * the request may have completed since */
	struct bk_hub_call *newest;
	/* Routes whose last request is held back until the end of this event
	 * loop iteration, so that more messages can be added to it. */
	struct bk_hub_routes collecting;
	bool collect_scheduled;

	/* State of the subscriptions. */
	/* random hash key for the tables `subs` and `topics` */
	uint8_t key[BK_HUB_KEY];
	uint32_t id; /* identifies this client across connections; not 0 */
	/* the subscriptions that have a struct bk_hub_sub; parked ones are
	 * stored in compact form elsewhere */
	struct bk_hub_table subs;
	struct bk_hub_idle idle;
	LIST_HEAD(, bk_hub_match) matches;
	unsigned requested; /* SUBSCRIBE requests in flight */
	/* number of subscriptions that wait because another connection uses
	 * them */
	unsigned nbusy;
	/* when the subscriptions in state BK_SUB_BUSY send SUBSCRIBE again */
	int64_t busy_due;
	/* Subscriptions that must send a CONSUME or deliver buffered messages
	 * at the end of this event loop iteration. */
	struct bk_hub_deferred deferred;
	size_t ndeferred;
	bool deferred_scheduled;
	/* The subscription whose message() callback is running. It is reset to
	 * NULL if the callback frees the subscription. */
	struct bk_hub_sub *delivering;
	size_t buffered; /* bytes buffered for all paused subscriptions */
	size_t queued;   /* see bk_hub_set_queued() */
	/* true while the client lets the hubs deliver no more, because too many
	 * messages wait for the application */
	bool credit_withheld;
	struct bk_hub_consumer consumer;
	struct bk_hub_request consume;
	struct bk_buf scratch;

	/* The known hubs, and which hub owns each shard or topic. */
	struct bk_hub_links links;
	int64_t any_due; /* when to try connecting to another hub */
	enum bk_hub_region region;
	uint8_t region_key[BK_HUB_KEY];
	uint32_t nshards;
	struct bk_hub_route **shards;
	/* request queues by topic; used only with Java hubs */
	struct bk_hub_table topics;
	/* holds all requests until the client knows whether the hubs are
	 * hub-relay or Java hubs */
	struct bk_hub_route *start;
	/* request queue for the queries that any hub can serve */
	struct bk_hub_route *any;
	uint64_t version; /* version of the shard-to-hub map in use */
	/* number of consecutive responses whose shard-to-hub map was older than
	 * `version` */
	unsigned older;
	/* true if a query for the shard owners is scheduled */
	bool owners_soon;
	int64_t owners_sent;
	/* time of the next query for the shard owners, or BK_FOREVER */
	int64_t owners_due;
	uint8_t owners_level;

	/* Timers and error reporting. */
	struct bk_timer *timer;
	int64_t timer_due;
	int64_t tick_due; /* time of the next check for request timeouts */
	struct bk_hub_routes paused[BK_HUB_BACKOFF_LEVELS];
	/* Request queues that are paused because the number of SUBSCRIBE
	 * requests in flight has reached BK_HUB_SUBSCRIBES_MAX. */
	struct bk_hub_routes throttled;
	bool troubled;
	/* when the application's need() callback was last called */
	int64_t needed;
	char why[400];  /* description of the last error */
	int64_t why_at; /* when the last error occurred */
	/* the hub that sent the last error in a response, or NULL */
	const struct bk_hub_link *why_from;
	/* True once a hub has responded that it cannot open a shard. The flag
	 * prevents a second warning about that during the same outage. */
	bool explained;
	/* True if the last error was a failure to authenticate or authorize. */
	bool refused;
};

/* hub.c */
/* Return the retry delay for a backoff level, in nanoseconds. */
int64_t bk_hub_backoff(unsigned level);
/* Make sure that the client's timer fires no later than the time `due`. */
void bk_hub_wake(struct bk_hub *h, int64_t due);
/* Start checking once a second for requests that have timed out. */
void bk_hub_tick_start(struct bk_hub *h, int64_t now);
/* Record an error of a hub, for the next outage() callback. */
void bk_hub_set_error(struct bk_hub *h, const struct bk_hub_link *link,
    const char *what);
/* Record that a hub denied a permission, and call outage() the first time. */
void bk_hub_forbidden(struct bk_hub_link *link,
    const struct bk_hub_response *r);
void bk_hub_set_response_error(struct bk_hub_link *link,
    const struct bk_hub_response *r);

/* hub_call.c */
struct bk_hub_call *bk_hub_call_alloc(struct bk_hub *h, enum bk_hub_kind kind);
void bk_hub_call_free(struct bk_hub *h, struct bk_hub_call *c);
void bk_hub_calls_fini(struct bk_hub *h);
struct bk_bytes bk_hub_call_topic(const struct bk_hub_call *c);
/* Fail a pending request. It leaves its queue now, and its callback runs at the
 * end of the event loop iteration. */
void bk_hub_call_fail(struct bk_hub *h, struct bk_hub_call *c,
    enum bk_status status);
/* Encode a request into the connection's output buffer. Return 0, or -1 if out
 * of memory. */
int bk_hub_call_send(struct bk_hub_call *c, struct bk_hub_link *link);
void bk_hub_handle_response(struct bk_hub_link *link,
    const struct bk_hub_response *r);
/* Convert a response code to *status. Return false instead if the request
 * should be retried. */
bool bk_hub_is_final(const struct bk_hub_response *r, enum bk_status *status);

/* hub_publish.c */
int bk_hub_publish_send(struct bk_hub_call *c, struct bk_buf *out);
/* Split the first message off the batch `c`, which must not be in flight. The
 * message becomes a separate request, which is queued before `c`. Return that
 * request, or NULL if out of memory. */
struct bk_hub_call *bk_hub_publish_split(struct bk_hub_call *c);
/* Assign sequence numbers to the messages of the PUBLISH request `c`. The
 * numbers count up per topic, and `hash` is the topic's hash. hub-relay uses
 * them to detect duplicates. Return 0, or -1 if out of memory. */
int bk_hub_publish_number(struct bk_hub *h, struct bk_hub_call *c,
    uint64_t hash);
/* Choose a new random id for this publisher, and restart the sequence numbers
 * of all topics. Hubs detect duplicate messages by that id and those
 * numbers. */
void bk_hub_publish_reset(struct bk_hub *h);
/* Free a completed publish request and run the published() callback for each
 * message. The request must already have been removed from its queue. `r` is
 * NULL if no response arrived. */
void bk_hub_published(struct bk_hub *h, struct bk_hub_call *c,
    enum bk_status status, const struct bk_hub_response *r);
/* Run the writable() callback if a publish got EAGAIN and a quarter of the
 * publish window is free again. */
void bk_hub_publish_notify_capacity(struct bk_hub *h);

/* hub_request.c */
int bk_hub_other_send(struct bk_hub_call *c, struct bk_buf *out);
void bk_hub_other_done(struct bk_hub *h, struct bk_hub_call *c,
    enum bk_status status, const struct bk_hub_response *response);
/* Queue a request on `route`. Return NULL if out of memory or if `route` is
 * NULL, so that the caller need not check for a failed route lookup. */
struct bk_hub_call *bk_hub_request_route(struct bk_hub *h,
    struct bk_hub_route *route, const struct bk_hub_request *request,
    bk_hub_done_cb *cb, void *arg);
/* Send a request to the owner of its topic. Return NULL if out of memory. */
struct bk_hub_call *bk_hub_request_topic(struct bk_hub *h,
    const struct bk_hub_request *request, bk_hub_done_cb *cb, void *arg);

/* hub_route.c */
struct bk_hub_route *bk_hub_route_new(struct bk_hub *h, struct bk_bytes topic);
void bk_hub_route_free(struct bk_hub_route *r);
/* Return whether a route has pending requests, or subscriptions whose SUBSCRIBE
 * has yet to be sent. */
bool bk_hub_route_has_work(const struct bk_hub_route *r);
/* Start the request timeout of a route, unless the route already has pending
 * requests. Call this before adding a request or subscription. */
void bk_hub_route_start_timeout(struct bk_hub_route *r);
/* Append a request to a route's queue, and send it if the hub is ready. */
void bk_hub_route_add(struct bk_hub_route *r, struct bk_hub_call *c);
/* Append a request to a route's queue, but do not send it yet, so that more
 * messages can be added to it. It is sent when the next request is appended or
 * this event loop iteration ends. */
void bk_hub_route_collect(struct bk_hub_route *r, struct bk_hub_call *c);
/* Send the requests that bk_hub_route_collect() has delayed. `arg` is the
 * client. */
void bk_hub_route_send_collected(void *arg);
void bk_hub_route_send(struct bk_hub_route *r);
/* Remove a completed or failed request from its route's queue. */
void bk_hub_route_remove(struct bk_hub_call *c);
/* Restart the timeout of the request queue `r`, because one of its requests has
 * received a final response. */
void bk_hub_route_progressed(struct bk_hub_route *r);
/* Pause the request queue `r` because the hub refused the request `c`. The
 * pending requests are resent after a backoff. `c` is NULL if the refused
 * request was a SUBSCRIBE. */
void bk_hub_route_refused(struct bk_hub_route *r, struct bk_hub_call *c);
/* End the backoff of the request queue `r`, and resend its pending requests. */
void bk_hub_route_resume(struct bk_hub_route *r);
/* Send a route's requests over `link` from now on, after a reconnect or a move
 * to another hub. Resend the pending requests and subscribe again. */
void bk_hub_route_set_owner(struct bk_hub_route *r, struct bk_hub_link *link);
/* Set the connection for the request queue `r`, without resending anything. */
void bk_hub_route_link(struct bk_hub_route *r, struct bk_hub_link *link);
/* Fail all pending requests of a route, and the subscriptions that are waiting
 * to send SUBSCRIBE. */
void bk_hub_route_fail(struct bk_hub_route *r);
/* Move the request queue `r` to the list `queue`, for example the list of those
 * in backoff. If `queue` is NULL, only remove `r` from its current list. */
void bk_hub_route_set_queue(struct bk_hub_route *r,
    struct bk_hub_routes *queue);
/* Resume the request queues that were paused because BK_HUB_SUBSCRIBES_MAX
 * SUBSCRIBE requests were in flight. Do nothing until at most half that many
 * remain. */
void bk_hub_route_unthrottle(struct bk_hub *h);

/* hub_region.c */
/* Return the route (request queue) for a topic, or NULL if out of memory. With
 * hub-relay, set *hash to the topic hash that selects the shard. Otherwise set
 * *hash to 0. */
struct bk_hub_route *bk_hub_route_of(struct bk_hub *h, struct bk_bytes topic,
    uint64_t *hash);
/* Return the request queue for a query that names a shard instead of a
 * topic. */
struct bk_hub_route *bk_hub_route_of_shard(struct bk_hub *h, uint32_t shard);
typedef void bk_hub_route_fn(struct bk_hub_route *r, void *arg);
/* Call fn for every route (request queue). fn must not create a route for a new
 * topic. */
void bk_hub_each_route(struct bk_hub *h, bk_hub_route_fn *fn, void *arg);
/* Create one request queue for each hub-relay shard that `o` lists, and move
 * all pending requests and subscriptions to those queues. Return 0, or -1 if
 * out of memory. */
int bk_hub_region_ours(struct bk_hub *h, const struct bk_hub_owners *o);
void bk_hub_region_java(struct bk_hub *h);
void bk_hub_region_fini(struct bk_hub *h);

/* hub_owners.c */
/* Schedule a query that asks which hub owns each shard. */
void bk_hub_owners_schedule(struct bk_hub *h);
/* Ask a hub which hub owns each shard, if that query is due. */
void bk_hub_owners_due(struct bk_hub *h, int64_t now);
void bk_hub_owners_handle_response(struct bk_hub_link *link,
    const struct bk_hub_response *r);
/* Ask the hub at `link` which protocol extensions it supports (its feature
 * level), unless a query is pending. The requests that are queued for this hub
 * are sent when the response arrives. */
void bk_hub_owners_query_features(struct bk_hub_link *link);
/* Return whether the hub on this connection supports the protocol extensions of
 * BK_HUB_LEVEL_1, such as batches and heartbeats. Queued requests are held back
 * until a hub-relay has said what it supports, so code that encodes such a
 * request can rely on the result. */
bool bk_hub_link_has_features(const struct bk_hub_link *link);
void bk_hub_owners_up(struct bk_hub_link *link);
void bk_hub_owners_down(struct bk_hub_link *link);

/* hub_match.c */
/* Handle a hub's notification about a topic pattern. Return false if `r` is not
 * such a notification. */
bool bk_hub_match_handle_event(struct bk_hub *h,
    const struct bk_hub_response *r);
/* Resend the topic pattern queries (BK_QUERY_MATCH) for the shard that `route`
 * serves. Call this when the connection to that shard's hub has changed. */
void bk_hub_matches_lost(const struct bk_hub_route *route);

/* hub_consumer.c */
/* Send the heartbeats that are due. If the shard owners have changed, also let
 * a client that is waiting for a subscription request it again. Call this once
 * a second, and after handling responses. */
void bk_hub_consumer_update(struct bk_hub *h);
/* Return whether this process has sent no heartbeat for so long that the hub
 * may have given its subscriptions to other consumers. The caller must then
 * close the connection without reading from it. */
bool bk_hub_heartbeat_lapsed(const struct bk_hub_link *link);
/* If the client is a standby, run the application's retry() callback, so that
 * it subscribes again. A standby is a client that waits for subscriptions that
 * are in use or do not exist yet. */
void bk_hub_standby_retry(struct bk_hub *h);
/* Return whether the client uses shared subscriptions and this hub does not
 * support them. */
bool bk_hub_cannot_share(const struct bk_hub_link *link);
/* Add the client's BK_ROLE_* flags (standby or worker) to a SUBSCRIBE
 * request. */
void bk_hub_set_role(const struct bk_hub_link *link, struct bk_hub_request *r);
void bk_hub_deliver_shared(struct bk_hub_link *link,
    const struct bk_hub_response *r);

/* hub_java.c */
struct bk_hub_route *bk_hub_topic_route(struct bk_hub *h,
    struct bk_bytes topic);
/* Record that a hub redirected a request of this route to another hub. */
void bk_hub_redirected(struct bk_hub_route *r, struct bk_hub_link *from,
    const struct bk_hub_response *response);
/* Point the request queue `r` at the hub that the last redirect named. None of
 * its requests may be in flight. Return false if there is no valid target or
 * there were too many redirects in a row. */
bool bk_hub_redirect_follow(struct bk_hub_route *r);
/* After a redirect, set the shouldClaim and triedServers fields of a request,
 * as Apache's clients do. */
void bk_hub_redirect_annotate(const struct bk_hub_route *r,
    struct bk_hub_request *request);

/* hub_link.c */
/* Find or create the link to an address. Return NULL if out of memory. */
struct bk_hub_link *bk_hub_link_get(struct bk_hub *h, struct bk_bytes address);
/* Return the connection to use for a hub that has reported `address` as its own
 * address on the connection `from`. If the client is connected to `address`,
 * return that connection. Otherwise record `address` as an alias of `from` and
 * return `from`, which avoids connecting to the hub twice. */
struct bk_hub_link *bk_hub_link_self(struct bk_hub_link *from,
    struct bk_bytes address);
void bk_hub_link_free(struct bk_hub_link *link);
/* Connect to the hub, either now or when its reconnect delay ends. */
void bk_hub_link_connect(struct bk_hub_link *link);
void bk_hub_link_due(struct bk_hub_link *link, int64_t now);
/* Connect to one more hub. Of the disconnected hubs, choose the one whose
 * reconnect delay ends first. */
void bk_hub_link_connect_any(struct bk_hub *h, int64_t now);
/* Return the connection's output buffer, which is sent at the end of the event
 * loop iteration. */
struct bk_buf *bk_hub_link_out(struct bk_hub_link *link);

/* hub_sub.c */
bool bk_hub_names_fit(struct bk_bytes topic, struct bk_bytes subscriber);
struct bk_bytes bk_hub_sub_topic(const struct bk_hub_sub *s);
struct bk_bytes bk_hub_sub_name(const struct bk_hub_sub *s);
/* Find a subscription by topic and subscriber name. If it is parked (stored in
 * compact form; see hub_idle.c), recreate its struct bk_hub_sub. */
struct bk_hub_sub *bk_hub_sub_find(struct bk_hub *h, struct bk_bytes topic,
    struct bk_bytes subscriber);
/* Allocate the struct bk_hub_sub for a subscription that has none yet. Its
 * initial state is BK_SUB_ENDED, which means not subscribed. Return NULL if out
 * of memory. */
struct bk_hub_sub *bk_hub_sub_create(struct bk_hub *h,
    const struct bk_hub_sub_params *params,
    const struct bk_hub_sub_events *events, void *arg);
/* Change a subscription's state, and move the subscription to its route's
 * `queued` or `active` list accordingly. */
void bk_hub_sub_set_state(struct bk_hub_sub *s, enum bk_sub_state state);
void bk_hub_sub_move(struct bk_hub_sub *s, struct bk_hub_route *to);
/* Forget the subscription's pending SUBSCRIBE request, if there is one. A late
 * response is then ignored. */
void bk_hub_sub_drop_call(struct bk_hub_sub *s);
/* Queue the subscription to send SUBSCRIBE again. */
void bk_hub_sub_requeue(struct bk_hub_sub *s);
/* Queue a new SUBSCRIBE because the connection was lost or the topic moved to
 * another hub. */
void bk_hub_sub_lost(struct bk_hub_sub *s);

/* hub_idle.c */
bool bk_hub_idle_has(struct bk_hub *h, struct bk_bytes topic,
    struct bk_bytes subscriber);
/* Recreate the struct bk_hub_sub of a parked subscription, which is an idle one
 * that is stored in compact form. Return NULL if the subscription is not parked
 * or memory runs out. */
struct bk_hub_sub *bk_hub_idle_unpark(struct bk_hub *h, struct bk_bytes topic,
    struct bk_bytes subscriber);
/* Recreate the struct bk_hub_sub of one parked (compactly stored) subscription
 * of the route `r`. The route must have at least one. Return NULL if out of
 * memory. */
struct bk_hub_sub *bk_hub_idle_unpark_first(struct bk_hub_route *r);
/* Mark all parked subscriptions of a route as needing a new SUBSCRIBE, because
 * the connection was lost or the shard moved to another hub. */
void bk_hub_idle_lost(struct bk_hub_route *r);
/*
 * Resubscribe the route's parked (compactly stored) subscriptions that are not
 * attached, with one bulk SUBSCRIBE. The route must not already have such a
 * request in flight. Return 0, or -1 if out of memory.
 *
 * A bulk request is impossible if the hub is too old or the subscriptions are
 * temporary. In that case, recreate the struct bk_hub_sub of one subscription
 * and queue an ordinary SUBSCRIBE for it.
 */
int bk_hub_idle_send(struct bk_hub_route *r);
void bk_hub_idle_handle_response(struct bk_hub_call *c,
    const struct bk_hub_response *response);

/* hub_subscribe.c */
/* Send the SUBSCRIBE request. Return 0, or -1 if out of memory. */
int bk_hub_sub_send(struct bk_hub_sub *s, struct bk_hub_link *link);
void bk_hub_sub_handle_response(struct bk_hub_sub *s,
    const struct bk_hub_response *r);
/* End a subscription, and call its ready() or ended() callback immediately. */
void bk_hub_sub_end(struct bk_hub_sub *s, enum bk_status status,
    const struct bk_hub_response *response);
/* Retry the subscriptions in state BK_SUB_BUSY if their delay has passed. */
void bk_hub_subs_retry_busy(struct bk_hub *h, int64_t now);
void bk_hub_handle_event(struct bk_hub_link *link,
    const struct bk_hub_response *r);
/* Ask the hub to stop delivering to the subscription: send a CLOSE request with
 * the BK_SUB_* bits in `flags`. Do not wait for the response. */
void bk_hub_sub_stop(struct bk_hub_sub *s, unsigned flags);

/* hub_credit.c */
/* Grant the hub its initial delivery credit, the number of bytes that it may
 * send. Call this after the hub has announced its feature level. */
void bk_hub_credit_start(struct bk_hub_link *link);
/* Record that a delivery frame of `payload` bytes has arrived. It uses up part
 * of the connection's credit, the number of bytes that the hub may send. */
void bk_hub_credit_use(struct bk_hub_link *link, size_t payload);
/* Let each hub deliver as many more bytes as it has delivered since the last
 * grant. Do nothing while too many messages are waiting for the application. */
void bk_hub_credit_grant(struct bk_hub *h);

/* hub_deliver.c */
/* Deliver the message or batch in `r` to its subscription, or buffer it if the
 * subscription is paused. `r` was decoded from `frame`. Return false if the
 * batch is malformed. */
bool bk_hub_deliver(struct bk_hub_link *link, const struct bk_hub_response *r,
    struct bk_bytes frame);
/* Schedule the pending CONSUME requests, buffered deliveries and credit grants
 * for the end of this event loop iteration. */
void bk_hub_schedule_deferred(struct bk_hub *h);
/* Schedule a CONSUME request, which acknowledges messages, for the end of this
 * event loop iteration. */
void bk_hub_sub_schedule_consume(struct bk_hub_sub *s);
/* If the subscription is attached, send its acknowledged position to the hub
 * now, in a CONSUME request. */
void bk_hub_sub_consume_now(struct bk_hub_sub *s);
/* Cancel the CONSUME and the delivery of buffered messages that are scheduled
 * for the end of this event loop iteration. */
void bk_hub_sub_cancel_deferred(struct bk_hub_sub *s);
/* Drop the messages that were buffered during a pause. */
void bk_hub_sub_drop_buffered(struct bk_hub_sub *s);
/* Drop the messages that were buffered during a pause. Also lower s->seen, so
 * that they are not discarded as duplicates when the hub redelivers them. */
void bk_hub_sub_rewind(struct bk_hub_sub *s);
void bk_hub_deliver_fini(struct bk_hub *h);

#endif
