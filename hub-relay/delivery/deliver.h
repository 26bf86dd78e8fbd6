/*
 * deliver.h - delivers a shard's messages to connected subscribers.
 *
 * An attachment is one connected subscriber of one topic. It receives messages
 * in order, and its window limits how many of them may be unacknowledged. A
 * slow attachment never delays another. An attachment that keeps up gets each
 * message as it is stored, and one that is behind is served from the log.
 *
 * An idle subscription is "parked": it stays connected, but its attachment is
 * freed and later recreated on demand. A pointer to an attachment is therefore
 * valid only until deliver_start(), deliver_saved() or deliver_tick() is
 * called.
 */
#ifndef HUB_DELIVER_H
#define HUB_DELIVER_H

#include "hub-relay/conn/client.h"
#include "hub-relay/index/index.h"
#include "hub-relay/subscriptions/jobs.h"

/*
 * After a hub crash, delivery restarts at the last stored consume position.
 * These limits bound how many messages are then delivered again. Delivery to a
 * subscriber pauses when it has consumed UNSTORED_MAX messages beyond its
 * stored position, or one window if that is more. A subscriber that adapts its
 * window has the limit UNSTORED_ADAPTIVE_MAX, which it does not reach during an
 * ordinary sync. Delivery also pauses when storing a position takes UNSTORED_AGE
 * or longer.
 */
#define UNSTORED_MAX 10000
#define UNSTORED_ADAPTIVE_MAX 750000
#define UNSTORED_AGE (2 * BK_SECOND)

struct deliver;    /* the delivery state of one shard */
struct attachment; /* one connected subscriber of one topic */

struct deliver_events {
	/* Return the current time in ms, by the clock that timestamps
	 * messages. */
	int64_t (*clock)(void *arg);
	/* Called when a subscription's consume position has advanced because
	 * messages were skipped, for example by a filter. It is not called
	 * again for that attachment until deliver_position() has been
	 * called. */
	void (*moved)(void *arg, uint32_t topic, uint32_t subscriber);
	/* Called when an attachment has ended because its connection closed. */
	void (*disconnected)(void *arg);
	/* Return the first id from `id` onwards that a subscription or a retention
	 * policy of the topic needs. */
	uint64_t (*next_needed)(void *arg, uint32_t topic, uint64_t id);
	/* Return the time that is known to have passed since a date of the shard. */
	int64_t (*age)(void *arg, int64_t date_ms);
};

/* The receiver of a shared subscription's messages; see
 * client_streams.queue_ops. */
struct job_queue_ops {
	/* Accept the message `m`, which is the job `j` of the list `l`. */
	void (*take)(struct attachment *a, struct job_list *l, struct job *j,
	    const struct record *m);
	/* Called before an attachment whose list has a queue is freed. */
	void (*detach)(struct job_list *l);
	/* Called when the preferences of a list with a queue may have changed. */
	void (*refresh)(struct job_list *l);
};

/* Create a shard's delivery state. events is copied. */
struct deliver *deliver_new(struct hub *hub, struct topics *topics,
    struct log *log, struct index *ix, const struct deliver_events *events,
    void *arg);
/* Detach all attachments without closing their connections, and free d, which
 * may be NULL. */
void deliver_free(struct deliver *d);

struct attachment_params {
	struct client *client;
	/* Identifies the client across reconnects; 0 if unknown. */
	uint32_t client_id;
	uint32_t topic;
	/* The interned name. The attachment takes a reference. */
	uint32_t subscriber;
	uint64_t consumed; /* delivery starts after this id */
	uint32_t window;   /* limit on unconsumed messages; 0 means no limit */
	/* How many times delivery of the first unconsumed message was already
	 * attempted. */
	uint8_t tries;
	/* The client understands this toolkit's protocol extensions
	 * (BK_SUB_EXTENDED). Apache's client does not. */
	bool is_native;
	bool is_transient; /* has no stored subscription (BK_SUB_LIVE) */
	/* The consumer reports on each message, so each becomes a job. */
	bool individual;
	bool filtered;
	/* The subscriber is a hub of a remote region, so it gets only locally
	 * published messages. */
	bool is_remote;
	/*
	 * The filter's options as an encoded Map. The attachment makes its own
	 * copy.
	 */
	struct bk_bytes options;
	/* Distinguishes this attachment from others that get the same
	 * attachment number. Pass the value to deliver_start(). */
	uint64_t generation;
};
/* Return the attachment of a subscriber on a topic, or NULL if the subscriber
 * is not connected. If the attachment was freed because the subscription was
 * idle, this function recreates it. */
struct attachment *deliver_find(struct deliver *d, uint32_t topic,
    uint32_t subscriber);
/* Return the client that is connected to a subscription, or NULL. Unlike
 * deliver_find(), this does not recreate the attachment of an idle
 * subscription. */
const struct client *deliver_client_of(const struct deliver *d, uint32_t topic,
    struct sub *sub);
/* Return true if a client is connected to the subscription. Unlike
 * deliver_find(), this does not recreate the attachment of an idle
 * subscription. */
bool deliver_is_connected(const struct deliver *d, uint32_t topic,
    struct sub *sub);
struct client *attachment_client(const struct attachment *a);
uint32_t attachment_client_id(const struct attachment *a);
uint32_t attachment_subscriber(const struct attachment *a);
/*
 * Iterate over a topic's attachments: return the attachment after `a`, or the
 * first one if `a` is NULL. Return NULL after the last. The iteration skips
 * idle subscriptions, which have no attachment, and the placeholder attachments
 * that deliver_evict() creates.
 */
struct attachment *deliver_next(const struct deliver *d, uint32_t topic,
    const struct attachment *a);
bool attachment_is_native(const struct attachment *a);
bool attachment_is_transient(const struct attachment *a);
/* Create an attachment for a subscriber that has none. */
struct attachment *deliver_attach(struct deliver *d,
    const struct attachment_params *p);
/*
 * Connect a client to a stored subscription without creating an attachment. The
 * client must support this toolkit's protocol extensions. The subscription must
 * have no other client, and must have consumed every message. Delivery starts
 * at once. Return 0, or -1 when out of memory.
 */
int deliver_attach_idle(struct deliver *d, const struct attachment_params *p,
    struct sub *sub);
uint32_t attachment_number(const struct attachment *a);
#define DELIVER_REFRESH 0 /* No attachment has this generation. */
/* Start delivery to an attachment, after the response to its SUBSCRIBE has been
 * sent. Do nothing if the attachment has ended. Attachment numbers are reused,
 * so `generation` must match too. The first message is sent only after this
 * function has returned. With DELIVER_REFRESH, call deliver_refresh() instead. */
void deliver_start(struct deliver *d, uint32_t number, uint64_t generation);
/* If an attachment has not started, make it wait for a deliver_start() with
 * this new generation, and return true. */
bool deliver_postpone(struct attachment *a, uint64_t generation);
/* Stop or resume delivery, and keep the subscription. */
void deliver_pause(struct attachment *a, bool paused);
/* Apply the pause and the limit per topic that the subscription has now. */
void deliver_refresh(struct attachment *a);
/* Return the stored preferences, which are zero for a transient attachment. */
struct bk_hub_prefs attachment_prefs(const struct attachment *a);
/* Give an attachment to another client. This may free the attachment if it is
 * idle. */
void deliver_move(struct attachment *a, struct client *c);
/* The parts of a shard that an attachment reads its messages from. */
struct attachment_source {
	struct hub *hub;
	struct topics *topics;
	struct log *log;
	struct index *index;
};
struct attachment_source attachment_source(const struct attachment *a);
/* Return the time in ms, by the clock that timestamps messages. */
int64_t attachment_clock(const struct attachment *a);
/* Return the id of the first message that the attachment has not passed on. */
uint64_t attachment_next(const struct attachment *a);
/* Return true if the hub is searching an attachment's backlog, or will do so by itself. */
bool attachment_is_searching(const struct attachment *a);
struct bk_bytes attachment_topic(const struct attachment *a);
/* Return the attachment of a group of connections after `a`, or the first if `a` is NULL.
 * Idle subscriptions have none. */
struct attachment *attachment_of_group(struct client *group,
    const struct attachment *a);
/* Return an attachment's job list, or NULL. */
struct job_list *attachment_jobs(const struct attachment *a);
/* Return the delivery number `count` of a job, with the results of its earlier
 * tries. `body` is the encoded message. */
struct bk_hub_response attachment_job_delivery(const struct attachment *a,
    const struct job *j, struct bk_bytes body, uint32_t count);
/* Log that the message `id` cannot be read. Also warn the subscriber if the error
 * is permanent or keeps recurring. */
void attachment_report_unreadable(struct attachment *a, uint64_t id,
    enum bk_status status);
/* Log, and tell the subscriber, that the messages `first` to `last` are lost. */
void attachment_report_loss(const struct attachment *a, uint64_t first,
    uint64_t last);
void deliver_detach(struct attachment *a);
/* Like deliver_detach(), for a subscriber that has seen no unconsumed message. */
void deliver_detach_unseen(struct attachment *a);
/* deliver_evict() detaches an attachment because another connection took over
 * the subscription. The eviction is remembered while the old connection is
 * open. deliver_evicted() returns true if connection `c` lost the subscription
 * in this way, and then forgets the eviction. */
void deliver_evict(struct attachment *a);
bool deliver_evicted(struct deliver *d, uint32_t topic, uint32_t subscriber,
    const struct client *c);

/* Record that an attachment has consumed all messages up to `id`, so that more
 * can be sent. Return the consume position to store. The position may exceed
 * `id`, because messages that the filter rejected count as consumed. */
uint64_t deliver_consumed(struct attachment *a, uint64_t id);
/* Give an attachment the window that its subscriber requests in a CONSUME, but at
 * least the one that it was attached with. Do nothing if that window was unlimited
 * or above 65535, or if the consumer reports on each message. */
void deliver_adapt_window(struct attachment *a, uint64_t window);
/* Record that outcomes have changed an attachment's jobs and finished `n` of
 * them. */
void deliver_finished(struct attachment *a, uint32_t n);
uint64_t deliver_position(struct attachment *a);
/* Return true if an attachment's position must be appended to the shard's log now,
 * so that it is stored before delivery has to pause. */
bool deliver_position_due(const struct attachment *a);
/* Call deliver_logged() when an attachment's consume position is appended to
 * the log. It returns how many messages were consumed since the previously
 * logged position. Pass that number to deliver_saved() once the bookies have
 * stored the record. */
uint32_t deliver_logged(struct attachment *a);
void deliver_saved(struct attachment *a, uint32_t messages);
/* While `throttled` is true, send nothing to attachments whose latest consume
 * position is not stored yet. This is used when log writes are slow. */
void deliver_throttle(struct deliver *d, bool throttled);

/* Delivery normally pauses when a subscriber gets too far ahead of its stored
 * consume position. Disable that limit while `limit_waived` is true. A
 * read-only shard needs this, because it cannot store positions. */
void deliver_waive_limit(struct deliver *d, bool limit_waived);

/* Deliver newly stored and indexed messages to the attachments that are up to
 * date. `m` holds `n` REC_MSG records in log order, and `n` is at most
 * DELIVER_MAX. Only the last record may have a run. */
#define DELIVER_MAX 256
void deliver_messages(struct deliver *d, const struct record *m, size_t n);
/* Report that a connection's output buffer has drained, or that the connection
 * closed. */
void deliver_client_drained(struct client *c);
void deliver_client_closed(struct client *c);
/* Add `bytes` to a connection's delivery credit, and resume its attachments. */
void deliver_client_credit(struct client *c, uint64_t bytes);
/* How the subscribers of a shard are told that it leaves this hub. */
struct dismissal {
	struct hub *hub;
	const char *why;
	/* If the shard is released in an orderly way: 1 plus its number. A
	 * client that supports it then gets an event and keeps its connection.
	 * If this is 0, every connection is closed. */
	uint32_t shard;
	bool stores; /* the shard stores the acknowledgements that it has */
};
void deliver_dismiss(struct client *c, const struct dismissal *how);
/* Detach all attachments and dismiss their clients. */
void deliver_end_all(struct deliver *d, const struct dismissal *how);
/*
 * Return true if an Apache client subscribes to a topic of this shard, and uses
 * the same connection for another subscription in any shard.
 */
bool deliver_shares_conn(const struct deliver *d);
/* Send a warning text to every connected subscriber, except Apache clients,
 * whose protocol has no such message. */
void deliver_notice_all(struct deliver *d, const char *text);
/*
 * Retry the log reads that failed for lagging subscribers, free the attachments
 * of idle subscriptions, and free unused memory. Call this once a second.
 */
void deliver_tick(struct deliver *d);
/* Return the number of connected subscriptions. */
size_t deliver_count(const struct deliver *d);
/* Return true if a subscriber without a stored subscription is connected. */
bool deliver_has_transients(const struct deliver *d);
/* Return the number of attachments that must catch up from the log. */
size_t deliver_behind(const struct deliver *d);
/*
 * Return the lowest message id that a transient attachment of the topic has yet
 * to be sent, or UINT64_MAX if there is no such attachment. A transient
 * attachment has no stored subscription. Attachments that flow control has
 * blocked are ignored unless `blocked` is true.
 */
uint64_t deliver_first_unsent(const struct deliver *d, uint32_t topic,
    bool blocked);
/* If a connected subscriber is waiting for the hub to search its backlog, return the first
 * id that was neither sent nor skipped. Return 0 if the subscriber has caught up, or if
 * its own flow control has stopped the delivery. */
uint64_t deliver_search_position(const struct deliver *d, uint32_t topic,
    uint32_t subscriber);
/* Return the bytes of memory that the delivery state uses. */
size_t deliver_bytes(const struct deliver *d);

#endif
