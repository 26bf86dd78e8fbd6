/*
 * hub.h - a publish/subscribe client for the hubs of one region.
 *
 * The client finds the hub that owns each topic and follows redirects. After a
 * hub fails, it reconnects with exponential backoff, resubscribes and resends
 * the requests that have no response. It uses one connection per hub.
 *
 * Published messages carry a sequence number per topic, so hub-relay stores
 * each once however often it is sent. Apache's Java hubs are supported too.
 * They cannot detect duplicates, so a publish that gets no response from one
 * fails with EOUTCOME instead of being resent.
 *
 * All callbacks run from the event loop, and none runs after its object has
 * been freed.
 */
#ifndef BK_HUB_CLIENT_H
#define BK_HUB_CLIENT_H

#include "client/hub/hub_plaintext.h"
#include "loop/core/loop.h"
#include "wire/hedwig/hedwig_consumer.h"

#define BK_HUB_TIMEOUT (60 * BK_SECOND) /* the default request timeout */

struct bk_hub;
struct bk_hub_sub;
struct bk_trust;

/* Receives the result of a request. The response is NULL if none arrived, and
 * is valid only during the call. */
typedef void bk_hub_done_cb(void *arg, enum bk_status status,
    const struct bk_hub_response *response);

struct bk_hub_config {
	/* Initial hub addresses, "tcp://HOST:PORT" or "unix:PATH". They are
	 * copied. The client learns further addresses from the hubs. */
	const char *const *addresses;
	size_t naddresses;
	/* The keys of the trusted hubs, looked up by "HOST:PORT". If NULL, all
	 * connections are unencrypted. */
	struct bk_trust *trust;
	enum bk_hub_plaintext plaintext;
	/* Nanoseconds without progress until requests fail. 0 selects 60 s, and
	 * only then do a hub's slow transfers to its bookies count as progress. */
	int64_t timeout;
	/* Limit on the published messages that no hub has acknowledged yet; 0
	 * selects the maximum, 16384. */
	size_t window_messages;
	/* limit on the total bytes of unacknowledged published messages; 0
	 * selects 16 MiB */
	size_t window_bytes;
	/* The name under which the hubs list this consumer, or NULL. It is copied. */
	const char *name;
	enum bk_hub_compression compression;
};

struct bk_hub_events {
	/*
	 * Reports the result of a publish, in publishing order for each topic.
	 * With BK_OK, id is the message id, or 0 if the hub gave none. Errors
	 * include:
	 *
	 * - EUNREACHABLE: no hub accepted the message in time.
	 * - EACCESS: the hubs reject this client or this operation.
	 * - EOUTCOME: the message may or may not be stored.
	 * - ETOOBIG, EBADREQ: the message is too large or malformed.
	 * - ENOTKEPT: the message has BK_PUB_MUST_KEEP, and nobody would get it.
	 * - EUNSEALED: the topic accepts only encrypted messages.
	 */
	void (*published)(void *arg, void *tag, enum bk_status status,
	    uint64_t id);
	/* Called instead of published() for `n` stored messages whose tags and
	 * ids count up from `tag` and `id`. May be NULL. */
	void (*published_run)(void *arg, uintptr_t tag, size_t n, uint64_t id);
	/* Called if a hub that does not know BK_PUB_MUST_KEEP reports that it will not
	 * keep a message with that flag. Called at most once. May be NULL. */
	void (*not_kept)(void *arg, struct bk_bytes topic);
	/* Called when publishing may resume after bk_hub_publish() failed with
	 * EAGAIN. */
	void (*writable)(void *arg);
	/* Reports that the hubs have stopped responding or, if `over` is true,
	 * that they respond again. `what` is a message for the user. Also
	 * called once for each hub that denies this client a permission. May be
	 * NULL. */
	void (*outage)(void *arg, bool over, const char *what);
	/* Called repeatedly while requests are stalled or no known hub
	 * responds. The callback may start a hub, or find other hubs and pass
	 * them to bk_hub_addresses(). May be NULL. */
	void (*need)(void *arg);
};

/* Create a client. config and events are copied. Return NULL if out of
 * memory. */
struct bk_hub *bk_hub_new(struct bk_loop *loop,
    const struct bk_hub_config *config, const struct bk_hub_events *events,
    void *arg);
/* Free a client, after all of its subscriptions. No callback runs afterwards.
 * Accepts NULL. */
void bk_hub_free(struct bk_hub *h);
/* Return whether `address` has the form "tcp://HOST:PORT" or "unix:PATH". */
bool bk_hub_address_valid(struct bk_bytes address);
/* Add hub addresses. For an address that is already known, cancel any reconnect
 * delay. */
void bk_hub_addresses(struct bk_hub *h, const char *const *addresses, size_t n);
/* Lower the request timeout to `timeout` ns, also for pending requests. A hub's
 * slow transfers to its bookies then no longer count as progress. */
void bk_hub_limit_timeout(struct bk_hub *h, int64_t timeout);
/* Stop waiting for hubs, because their cluster has moved. From now on, waiting requests
 * and subscriptions fail with EMOVED, or EOUTCOME if a hub may have executed them. */
void bk_hub_cluster_moved(struct bk_hub *h);
/* Let requests fail at most `precision` ns after their timeout. The default and
 * maximum is one second. Also give each request the whole timeout, unless an
 * earlier message for its shard fails. By default, the requests and subscriptions
 * of a shard fail together. */
void bk_hub_set_precision(struct bk_hub *h, int64_t precision);
/* Describe why requests currently fail. The text is valid until the loop runs
 * again. */
const char *bk_hub_error(const struct bk_hub *h);
/* Return whether the client has a connection to at least one hub. */
bool bk_hub_is_connected(const struct bk_hub *h);
/* Return true if the hubs have responded, and are Apache Hedwig's. */
bool bk_hub_is_apache(const struct bk_hub *h);
/* If the client has noticed that the cluster was restored or replaced, return a clause
 * that says which. Otherwise return NULL. */
const char *bk_hub_reset_cause(const struct bk_hub *h);
/* Return whether an outage is in progress: the outage() callback has reported
 * stalled requests, and has not yet reported a recovery. */
bool bk_hub_is_stalled(const struct bk_hub *h);
/* Return what is left of `limit` ns, counted from when a request last waited only
 * for a slow connection, or 0. A caller extends its own time limit by that much. */
int64_t bk_hub_time_left(const struct bk_hub *h, int64_t limit);

/* Give these BK_PUB_* flags to the messages that are published from now on. Initially
 * there are none. Hubs that do not know a flag ignore it. */
void bk_hub_set_publish_flags(struct bk_hub *h, unsigned flags);
/* Publish a message. The messages of one event loop iteration are sent in
 * batches. `header` is an encoded MessageHeader or empty. The data is
 * copied, and `tag` is passed to published(). Return 0, or -1 with errno EAGAIN
 * (too many messages are unacknowledged; wait for writable()), EMSGSIZE (a
 * limit in hedwig.h is exceeded) or ENOMEM. */
int bk_hub_publish(struct bk_hub *h, struct bk_bytes topic,
    struct bk_bytes body, struct bk_bytes header, void *tag);
/* During published(), return the message's topic. */
struct bk_bytes bk_hub_published_topic(const struct bk_hub *h);
/* Publish further messages to the same topic, directly after a successful
 * bk_hub_publish(). This is faster than one call per message. Add as many of
 * the `n` bodies as fit into the batch that holds the previous message, and
 * return their number, which may be 0. published() reports them with the values
 * `tag`, `tag` + 1 and so on. They are due when the previous message is. */
size_t bk_hub_publish_more(struct bk_hub *h, const struct bk_bytes *bodies,
    size_t n, struct bk_bytes header, uintptr_t tag);
/* Raise the limit on unacknowledged messages to 65535 once a hub has accepted a
 * batch, so that publishing continues during a slow disk sync. The drawback is
 * that a hub remembers the ids of only the last 16384 messages. If an older
 * message is resent, the hub still discards the duplicate, but published() gets
 * the id 0 for it. */
void bk_hub_allow_bulk_window(struct bk_hub *h);
/* Let the bulk window grow with a long link, up to 262143 messages and `max_bytes`. */
void bk_hub_allow_growth(struct bk_hub *h, size_t max_bytes);

struct bk_hub_sub_params {
	struct bk_bytes topic, subscriber;
	enum bk_hub_mode mode;
	bool force;
	struct bk_hub_prefs prefs;
	enum bk_hub_seek seek;
	uint64_t seek_to;
	unsigned flags; /* BK_SUB_LIVE, BK_SUB_QUIET and BK_SUB_EXISTING */
};

struct bk_hub_sub_events {
	/*
	 * Called once with the result of subscribing. On success, the response
	 * gives the consumed position, the last message id and the preferences.
	 * An error ends the subscription object. Errors include:
	 *
	 * - ENOENTRY: the subscription does not exist.
	 * - EEXIST: the subscription already exists.
	 * - EHELD: another connection is using the subscription.
	 * - EINVAL: the hub does not support the filter.
	 * - EACCESS, EUNREACHABLE: as for a publish.
	 */
	void (*ready)(void *arg, enum bk_status status,
	    const struct bk_hub_response *response);
	/* Delivers a message. Return false to pause until bk_hub_sub_resume().
	 * Ids ascend, except after a restore. After a reconnect the hub restarts
	 * at the consumed position, and the client drops the messages it has
	 * already delivered. */
	bool (*message)(void *arg, const struct bk_hub_response *delivery);
	/*
	 * Fast path: offers the bodies of `n` messages without headers, with
	 * consecutive ids starting at `first`. Return how many were accepted;
	 * the first remaining message is passed to message(). The callback must
	 * not call the client. May be NULL.
	 */
	size_t (*bodies)(void *arg, uint64_t first,
	    const struct bk_bytes *bodies, size_t n);
	/* Called when delivery has ended: another client took over (EFENCED),
	 * the subscription was deleted (ENOENTRY), no hub responded in time
	 * (EUNREACHABLE), or the cluster was restored or replaced while the application
	 * had unacknowledged messages (ERESTORED). */
	void (*ended)(void *arg, enum bk_status status);
	/* Called when the hub has lost messages. The ids above `received`, up
	 * to and including `last`, will not be delivered. The client logs the
	 * loss. May be NULL. */
	void (*skipped)(void *arg, uint64_t received, uint64_t last);
	/* For a worker that subscribes again: holding() appends BK_OUTCOME_HELD
	 * to `list` for each message that the worker still has, and returns 0 or
	 * -1. kept() then gets the ids of those that it may keep, as varints.
	 * The only consumer of jobs instead gets the ranges that were skipped.
	 * Neither may send requests. Both may be NULL. */
	int (*holding)(void *arg, struct bk_buf *list);
	void (*kept)(void *arg, struct bk_bytes ids);
	/* Reports that an operator or another worker has changed jobs. `ids`
	 * is a list of ranges; see base/id_set.h. May be NULL. */
	void (
	    *steered)(void *arg, enum bk_hub_steer action, struct bk_bytes ids);
	/*
	 * Called when the client recreates the object `s` for a subscription
	 * that bk_hub_sub_park() has parked, for example to deliver a message.
	 * Return the `arg` for the callbacks of `s`, without calling the
	 * client. If memory has run out, `s` is NULL or the callback returns
	 * NULL, and the subscription is lost. Needed only with
	 * bk_hub_sub_park().
	 */
	void *(*unparked)(void *owner, struct bk_hub_sub *s,
	    struct bk_bytes topic);
	/* Called when an attachment is lost, before the client subscribes again. It must
	 * not call the client. May be NULL. */
	void (*detached)(void *arg);
};

/*
 * Subscribe to a topic. params is copied, and events must outlive the
 * subscription. The client attaches again by itself when the connection or the
 * topic's owner changes. It always sets BK_SUB_EXTENDED. On failure, return
 * NULL with errno EMSGSIZE (a limit in hedwig.h is exceeded), EEXIST (this
 * client already has the subscription) or ENOMEM.
 */
struct bk_hub_sub *bk_hub_subscribe(struct bk_hub *h,
    const struct bk_hub_sub_params *params,
    const struct bk_hub_sub_events *events, void *arg);
void bk_hub_sub_resume(struct bk_hub_sub *s);
/*
 * Tell the client how many bytes of delivered messages the application has yet
 * to process. While that backlog is 2 MiB or more, the client makes the hubs
 * stop delivering to all of its subscriptions. Java hubs do not
 * support this and keep delivering.
 */
void bk_hub_set_queued(struct bk_hub *h, size_t bytes);
/* Send the subscription's SUBSCRIBE again. If the ended() callback reports
 * EUNREACHABLE, call this to keep trying to reconnect. That error may have
 * canceled a recent bk_hub_sub_resume(), so repeat any such call as well. */
void bk_hub_sub_retry(struct bk_hub_sub *s);
/* Acknowledge all messages up to and including id. The client sends one CONSUME
 * per loop iteration, and sends it again after a reconnect. */
void bk_hub_consume(struct bk_hub_sub *s, uint64_t id);
/* Let the subscription's window follow the speed of the consumer and the delay of
 * the link. Call this with each bk_hub_consume(); `n` is the number of messages
 * that it acknowledges. The window in the preferences becomes the minimum, and a
 * crash of the hub can repeat more messages; see bk-queues(7). Java hubs keep
 * the window fixed. */
void bk_hub_adapt_window(struct bk_hub_sub *s, size_t n);
/* Stop delivery and have the hub store the consumed position. The callback
 * `done` may be NULL; it gets BK_OK or EUNREACHABLE. The caller must still free
 * the subscription, and may do so before `done` runs. Return 0, or -1 if out of
 * memory, in which case `done` never runs. */
int bk_hub_sub_close(struct bk_hub_sub *s, bk_hub_done_cb *done, void *arg);
/* Free a subscription object. If it is attached, send CLOSE without waiting for
 * a response. Accepts NULL. */
void bk_hub_sub_free(struct bk_hub_sub *s);
/*
 * Free the object of an idle subscription, but stay subscribed. A parked
 * subscription costs about 20 bytes and its topic name. `owner` is passed to
 * unparked(). Return false and do nothing if the subscription is not idle, the
 * hubs are Java hubs, or a parameter other than the topic differs from that of
 * the first parked subscription. Do not call this from a callback of `s`.
 */
bool bk_hub_sub_park(struct bk_hub_sub *s, void *owner);
/* Recreate the object of one subscription that bk_hub_sub_park() has parked,
 * and pass it to unparked(), so that the application can close it. Return false
 * if no parked subscription is left. */
bool bk_hub_unpark_next(struct bk_hub *h);

/* Delete a subscription. cb gets BK_OK, or an error such as ENOENTRY or
 * EUNREACHABLE. Return 0, or -1 with errno. */
int bk_hub_unsubscribe(struct bk_hub *h, struct bk_bytes topic,
    struct bk_bytes subscriber, bk_hub_done_cb *cb, void *arg);
/*
 * Create the subscription `subscriber` unless it exists, without attaching to it.
 * cb gets BK_OK or the error. Return 0, or -1 with errno.
 */
int bk_hub_retain(struct bk_hub *h, struct bk_bytes topic,
    struct bk_bytes subscriber, bk_hub_done_cb *cb, void *arg);
/* Ask whether the topic would refuse a message with BK_PUB_MUST_KEEP. If so, cb gets
 * BK_ENOTKEPT or BK_EUNSEALED. A hub that cannot tell yields BK_OK, BK_ENOENTRY or
 * BK_EBADREQ. Return 0, or -1 with errno. */
int bk_hub_predict_refusal(struct bk_hub *h, struct bk_bytes topic,
    bool is_encrypted, bk_hub_done_cb *cb, void *arg);
/* Send an administrative query to the destination that bk_hub_types[] gives for
 * its type. A query that any hub can serve goes to the hub at `address`, unless
 * that is NULL. cb gets EBADREQ if a Java hub lacks the query.
 * Return 0, or -1 with errno EMSGSIZE or ENOMEM. */
int bk_hub_send_query(struct bk_hub *h, const char *address,
    const struct bk_hub_request *request, bk_hub_done_cb *cb, void *arg);

/* Return true if a message's region is known not to be that of the client's hubs. */
bool bk_hub_is_remote(const struct bk_hub *h, struct bk_bytes region);

#endif
