/*
 * deliver_impl.h - the private state of delivery, shared by these files:
 *   deliver.c           attachments, and delivery of newly stored messages
 *   send.c              encoding of messages as frames
 *   deliver_client.c    the attachments of one connection
 *   attachment_table.c  allocation and lookup of attachments
 *   idle.c              connected subscriptions without an attachment
 *   catchup.c           delivery from the log to lagging attachments
 *   window.c            flow control
 *   deliver_jobs.c      delivery to subscriptions that have a job list
 *   notice.c            reports of unreadable and lost messages
 *
 * Only an attachment in ATTACHMENT_LIVE gets messages as they are stored. In
 * any other state, the flag `behind` says whether the log may hold messages
 * that the attachment has missed. If so, the attachment must catch up before it
 * becomes live. Otherwise it becomes live as soon as flow control allows.
 */
#ifndef HUB_DELIVER_IMPL_H
#define HUB_DELIVER_IMPL_H

#include "base/hash_table.h"
#include "env/log_ratelimit.h"
#include "hub-relay/delivery/deliver.h"
#include "hub-relay/delivery/filter.h"
#include "hub-relay/persistence/packed_entry.h"

#include <assert.h>

enum attachment_state {
	ATTACHMENT_FREE,
	/* Delivery has not begun. deliver_start() begins it once the response
	 * to the SUBSCRIBE has been sent. */
	ATTACHMENT_WAITING,
	ATTACHMENT_LIVE,
	ATTACHMENT_BLOCKED, /* stopped by flow control */
	ATTACHMENT_QUEUED,  /* waiting in the catch-up queue */
	ATTACHMENT_READING, /* catching up from the log */
	/* A log read failed; catchup_retry() will retry it within a second. */
	ATTACHMENT_RETRY,
	/* A placeholder, which records that another client took over this
	 * connection's subscription. */
	ATTACHMENT_EVICTED,
	/* The subscriber has left, but the attachment cannot be freed until it
	 * leaves the catch-up queue. */
	ATTACHMENT_DETACHED,
};

/* The ids of the messages that were sent to an attachment and are not consumed
 * yet. This list is used only if the ids are not consecutive and the attachment
 * limits its unconsumed messages. */
struct sparse {
	uint64_t *ids;
	size_t first, n, size; /* ring buffer; size is a power of 2 */
};

struct catchup;

struct attachment {
	TAILQ_ENTRY(attachment) on_client;
	struct deliver *deliver;
	struct client *client;
	union {
		/* Unique value that deliver_start() checks, because attachment
		 * numbers are reused. Valid only in ATTACHMENT_WAITING. */
		uint64_t generation;
		/* The attachment's progress in reading missed messages from the
		 * log, or NULL. It is always set in ATTACHMENT_READING, and may
		 * be kept in ATTACHMENT_BLOCKED and ATTACHMENT_QUEUED. In
		 * ATTACHMENT_WAITING, the union holds `generation` instead. */
		struct catchup *catchup;
	};
	struct filter *filter; /* NULL if there is no filter */
	/* The ids of the sent but unconsumed messages. NULL unless `window` is
	 * nonzero and those ids may have gaps. */
	struct sparse *sparse;
	uint64_t next; /* first id not yet sent or skipped */
	uint64_t sent; /* last id sent */

	uint32_t number;
	uint32_t topic, subscriber;
	uint32_t window;      /* limit on `outstanding`; 0 means no limit */
	uint32_t outstanding; /* messages sent and not consumed */
	/* Number of messages consumed after the last consume position that the
	 * bookies have stored. */
	uint32_t unstored;
	/* Number of messages consumed after the last consume position that was
	 * appended to the log. */
	uint32_t unlogged;
	/* Identifies the client across reconnects; 0 if unknown. */
	uint32_t client_id;
	uint32_t topic_next, topic_prev;
	/* Next attachment in the catch-up queue; valid in ATTACHMENT_QUEUED and
	 * ATTACHMENT_DETACHED. */
	uint32_t queue_next;
	uint32_t chain; /* next attachment in the hash bucket or free list */
	/* Number of this attachment's consume positions that are appended to
	 * the log but not stored yet. */
	uint16_t logged;
	/* How many times delivery of the attachment's first message has been
	 * attempted, including this attempt. The value is sent with that
	 * message and then set to 0. */
	uint16_t delivery;
	/* If the subscriber adapts its window, the window that it was attached
	 * with. Otherwise 0. */
	uint16_t window_min;
	unsigned state : 4; /* enum attachment_state */
	/* failed log reads since a message was last sent */
	unsigned failures : 3;
	bool behind : 1, moved : 1, is_transient : 1, is_native : 1,
	    is_remote : 1, paused : 1, individual : 1;
	/* The attachment is queued until its connection has output buffer space
	 * and delivery credit again. */
	bool waits : 1;
	/* An operator has paused the subscription. `paused` is for flow control. */
	bool is_halted : 1;
};

/* The parked subscriptions that one subscriber has on one connection, with the
 * same settings. */
struct idle_group {
	LIST_ENTRY(idle_group) on_client;
	struct deliver *deliver;
	struct client *client; /* NULL once the connection has closed */
	/* Number of this group. Each subscription in the group stores the
	 * number in sub.idle. */
	uint32_t number;
	uint32_t count;       /* subscriptions that refer to this group */
	uint32_t next_unused; /* next group in the free list */
	uint32_t subscriber, client_id, window;
	/* The encoded options of the message filter, as the number of an
	 * interned string, or 0. */
	uint32_t options;
	bool filtered, is_remote, individual;
};

/*
 * A shard's parked subscriptions, which are connected but idle and have no
 * attachment. They are stored in groups; see idle.c.
 */
struct idle {
	struct idle_group **groups; /* indexed by group number minus 1 */
	uint32_t ngroups;
	/* Head of the free list of `groups`, as a group number; 0 if the list
	 * is empty. */
	uint32_t unused;
	/*
	 * A hash table of the groups whose connection is open, keyed by
	 * connection and subscriber.
	 */
	struct bk_hash_table open;
	size_t count; /* subscriptions in the groups of open connections */
	/*
	 * Set when an attachment may have become idle, so that the next
	 * idle_tick() looks for idle attachments and frees them.
	 */
	bool sweep_due;
};

#define POOL_CHUNK 1024

struct deliver {
	struct hub *hub;
	struct topics *topics;
	struct log *log;
	struct index *index;
	struct deliver_events events;
	void *arg;
	/* The current time in ms from events.clock(), cached for measuring the
	 * delivery lag of a batch of messages. */
	int64_t now_ms;

	/* The pool of attachments, indexed by attachment number. Numbers start
	 * at 1. */
	struct attachment **chunks;
	/* `used` is the highest attachment number allocated so far. `unused` is
	 * the head of the list of free attachments. */
	uint32_t nchunks, used, unused;
	uint32_t *buckets; /* hash table by topic and subscriber */
	uint32_t nbuckets;
	/* `count` is the number of attachments in the hash table. `evicted` is
	 * how many of them are in state ATTACHMENT_EVICTED. */
	size_t count, evicted;
	size_t transients; /* How many of them have no stored subscription. */
	/* An attachment was freed since the pool was last shrunk. */
	bool released;
	struct idle idle;

	/* The next fields manage the attachments that must catch up from the
	 * log. queue_first and queue_last are the ends of their queue.
	 * `reading` counts the attachments that are reading, and `retries`
	 * those that must retry a failed read. */
	struct bk_timer *catchup_timer;
	uint32_t queue_first, queue_last;
	unsigned reading, retries;
	/* Number of attachments that are blocked or are catching up from the
	 * log. */
	uint32_t nbehind;
	bool timer_armed, throttled, limit_waived;
	struct bk_log_ratelimit unreadable;
};

static inline struct attachment *
attachment_at(const struct deliver *d, uint32_t number)
{
	number--;
	return (&d->chunks[number / POOL_CHUNK][number % POOL_CHUNK]);
}

/* Return true if the attachment is blocked or is catching up from the log. */
static inline bool
attachment_is_behind(const struct attachment *a)
{
	return (a->state >= ATTACHMENT_BLOCKED && a->state <= ATTACHMENT_RETRY);
}

static inline void
attachment_set_state(struct attachment *a, enum attachment_state state)
{
	assert(a->deliver->nbehind > 0 || !attachment_is_behind(a));
	a->deliver->nbehind -= attachment_is_behind(a);
	a->state = state & 0xfU;
	a->deliver->nbehind += attachment_is_behind(a);
}

/* Return true if a connection takes no more deliveries for now, because its
 * output buffer is full or its credit is used up. */
static inline bool
client_stalled(struct client *c)
{
	const struct client_streams *streams = client_streams(c);

	return (
	    client_full(c) || (streams->has_credit && streams->credit <= 0));
}

/* attachment_table.c */

/* Allocate a zeroed attachment from the pool and set its `number`. */
struct attachment *attachment_table_alloc(struct deliver *d);
void attachment_table_release(struct attachment *a);
void attachment_table_add(struct attachment *a);
void attachment_table_remove(struct attachment *a);
/* Look up a subscriber's attachment on a topic, and return NULL if there is
 * none. If `evicted` is NULL, look for the current attachment. Otherwise look
 * for the ATTACHMENT_EVICTED placeholder which records that the connection
 * `evicted` lost the subscription to another client. */
struct attachment *attachment_table_find(const struct deliver *d,
    uint32_t topic, uint32_t subscriber, const struct client *evicted);
/* Shrink the pool of attachments if most of it is unused. */
void attachment_table_trim(struct deliver *d);
void attachment_table_fini(struct deliver *d);

/* idle.c */

/*
 * If an attachment is idle, free it and keep its subscription connected without
 * an attachment ("parked").
 */
void idle_park(struct attachment *a);
/* Recreate the attachment of a parked (idle, but still connected) subscription. Return NULL
 * if the subscription is not parked. */
struct attachment *idle_wake(struct deliver *d, uint32_t topic,
    uint32_t subscriber);
/* Recreate the attachments that idle_park() freed for a topic's
 * subscriptions. */
void idle_wake_topic(struct deliver *d, uint32_t topic);
/* Free the attachments that have become idle, by calling idle_park() for each
 * attachment. Do nothing unless d->idle.sweep_due is set. */
void idle_tick(struct deliver *d);
/*
 * The deliver_*() functions handle the subscriptions that have an attachment.
 * They call the functions below to do the same work for idle subscriptions,
 * which have no attachment.
 */
void idle_client_closed(struct client *c);
void idle_notice_all(struct deliver *d, const char *text);
void idle_end_all(struct deliver *d, const struct dismissal *how);
size_t idle_bytes(const struct deliver *d);
void idle_fini(struct deliver *d);

/* window.c */

/* Return true if flow control allows sending a message to the attachment
 * now. */
bool window_open(const struct attachment *a);
/* Return how many more messages may be sent before the attachment reaches its
 * limit on unconsumed messages. The result is at most `max`. */
size_t window_capacity(const struct attachment *a, size_t max);
/* Record that message `id` was sent, and count it toward the attachment's limit on
 * unconsumed messages. */
void window_sent(struct attachment *a, uint64_t id);
/* Skip messages, so that `id` is the next one to send. */
void window_jump(struct attachment *a, uint64_t id);
void window_consumed(struct attachment *a, uint64_t id);
void window_free(struct attachment *a);

/* send.c */

/* Send messages of an attachment's topic until flow control stops the
 * attachment. `m` holds from 1 to DELIVER_MAX records in id order, of which
 * only the last may have a run. Skip the messages that the attachment already
 * has or that its filter rejects. Return true if no message is left to send. */
bool attachment_send(struct attachment *a, const struct record *m, size_t n);
/* Return true if the attachment can be sent the runs of packed entries as they
 * are. */
bool attachment_accepts_runs(const struct attachment *a);
/* Send one delivery that needs more fields than a batch has. */
void attachment_send_response(struct attachment *a,
    const struct bk_hub_response *r);

/* deliver.c */

/* Free an attachment. deliver_detach() also takes back the delivery attempt
 * that was counted at attach time if no message was sent; this function does
 * not. */
void attachment_free(struct attachment *a);
/* Call this after skipping messages, for example because of a filter. If the
 * subscriber has acknowledged every message sent to it, the skipped messages
 * count as consumed, and the shard is told so through events.moved(). */
void attachment_skipped(struct attachment *a);
/* Stop sending new messages to an attachment. The attachment later catches up
 * by reading them from the log. */
void attachment_block(struct attachment *a);
/* Resume a blocked attachment if flow control now allows sending. If the
 * connection's output buffer is full or its credit is used up, add the
 * attachment to the connection's waiting queue. */
void attachment_unblock(struct attachment *a);
/* Resume delivery to an attachment. If it has missed messages, queue it to read
 * them from the log first. */
void attachment_resume(struct attachment *a);
/* Switch an attachment that has read all missed messages back to receiving
 * messages as they are stored. */
void attachment_caught_up(struct attachment *a);

/* deliver_jobs.c */

/* Deliver or skip the message `m` of an attachment that has a job list or needs
 * one. Return false if the caller must send the message in the ordinary way. */
bool attachment_send_job(struct attachment *a, const struct record *m);
/* Return the first id from `id` onwards that the subscriber has yet to finish. */
uint64_t attachment_next_unfinished(const struct attachment *a, uint64_t id);
/* Finish the jobs from a->next up to `id`, exclusive, which are being skipped. */
void attachment_skip_jobs(const struct attachment *a, uint64_t id);
/* Detach the job list from an attachment that is about to be freed. */
void attachment_release_jobs(const struct attachment *a);

/* notice.c */

/*
 * Send a warning to a subscriber that supports this toolkit's protocol
 * extensions. If the warning reports lost messages, `skipped` is the id of the
 * last one. Otherwise it is 0.
 */
void notice_send(const struct deliver *d, struct client *c, uint32_t topic,
    uint32_t subscriber, const char *text, uint64_t skipped);
/* Report that the messages up to id `last` will never be delivered, and move
 * the attachment past them. Do nothing if the attachment is already past
 * them. */
void notice_gap(struct attachment *a, uint64_t last);

/* deliver_client.c */

void client_join(struct attachment *a);
void client_leave(struct attachment *a);
/*
 * Queue a blocked attachment until its connection has output buffer space and
 * delivery credit again. client_wake() then resumes the attachment.
 */
void client_wait(struct attachment *a);
/*
 * Resume up to `n` attachments that were waiting for the connection's output
 * buffer or delivery credit. Whenever a resumed attachment has caught up with
 * its topic, the next waiting attachment is resumed.
 */
void client_wake(struct client *c, unsigned n);

/* catchup.c */

void catchup_init(struct deliver *d);
void catchup_enqueue(struct attachment *a);
/* Cancel an attachment's reads and free its struct catchup, if it has one. */
void catchup_stop(struct attachment *a);
/* Put the attachments whose last log read failed back into the catch-up queue,
 * so that they retry the read. */
void catchup_retry(struct deliver *d);
/* Free the read state of long-blocked attachments, if the hub has too many. */
void catchup_trim(struct deliver *d);

#endif
