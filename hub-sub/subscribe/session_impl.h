/*
 * session_impl.h - the private state of a session and its topics.
 *
 * Each file calls only those that are listed before it here. assignment.c and
 * session.c may call them all.
 */
#ifndef SUB_SESSION_IMPL_H
#define SUB_SESSION_IMPL_H

#include "client/subscriber/subscriber.h"
#include "hub-sub/subscribe/session.h"
#include "wire/hedwig/hedwig_consumer.h"

#include <bsd/sys/queue.h>

/* A warning that can concern many topics names at most this many. */
#define WARNINGS_MAX 5
#define PENDING_MAX 12288 /* limit on topics being opened or closed */

struct ack_tracker;
struct drain;
struct idle;
struct span;
struct topic_list;
struct worker;

/* The state of one topic. If there are many topics, idle ones are freed. A
 * module that keeps a pointer to a topic must therefore increment `busy` or
 * `worker_refs`. */
struct topic {
	/* `sub` is NULL while not subscribed. `seen` is the id of the last message that
	 * was accepted for processing or skipped by the filter. */
	struct bk_sub_topic base;
	struct session *session;
	/* link in the queue of topics that wait for the next retry of --wait */
	TAILQ_ENTRY(topic) waits;
	bool has_ended;
	bool beginning; /* true until a hub first responds for this topic */
	/* True if a new subscription request must resume delivery after the
	 * message id in `seen`. */
	bool positioned;
	unsigned busy; /* references that keep this struct from being freed */
	unsigned worker_refs; /* number of references from worker.c */
	/* The number of messages that were read but are not acknowledged. */
	uint32_t read;
	bool draining; /* drain.c has the topic in a queue, or is querying it */
	STAILQ_ENTRY(topic) drains;
	/* The subscription's first unacknowledged message id before hub-sub
	 * moved its position, or 0 if unknown. It is used to warn about skipped
	 * messages. */
	uint64_t first_pending;
	/* How many ids the subscription had finished at that time. */
	uint64_t was_finished;
	bool is_skipped; /* see topic_is_skipped() */
	/* The topic's newest message id when hub-sub subscribed. --peek stops
	 * after this message. */
	uint64_t last;
	/* The hub will deliver the messages up to `last`, or say that it skips them. */
	bool expects_last;
	/* --idle-exit waits until the hub has searched the backlog up to this id. It is 0
	 * once the hub has done so. */
	uint64_t search_end;
	uint8_t *filter; /* the subscription's filter, for --peek */
	size_t filter_len;
	/* For --peek: the ranges of acknowledged ids that lie ahead, in the
	 * encoding of bk_hub_response.jobs, or NULL. */
	struct bk_buf *finished;
	struct bk_id_set skipped;   /* the jobs that an operator has finished */
	struct bk_id_set expedited; /* those that an operator has made due */
	struct span *span;          /* NULL unless -n is finding its position */
	/* tracks the unfinished messages, which may finish in any order */
	struct ack_tracker *tracker;
};
TAILQ_HEAD(topics, topic);

/* Return true if --idle-exit has yet to learn that a topic's backlog was searched. */
static inline bool
topic_awaits_search(const struct topic *t)
{
	return (t->base.seen < t->search_end);
}

struct session {
	const struct options *o;
	struct bk_hubs *hubs;
	struct destination *destination; /* NULL for --lag and --unsubscribe */
	const struct session_queries *queries;
	struct worker *worker; /* NULL without --shared */
	struct drain *drain;   /* NULL without --drain */
	struct idle *idle;     /* NULL without --idle-exit */
	struct bk_progress *progress;
	struct bk_bytes subscriber;
	/* random subscriber name, used when there is no durable subscription */
	struct bk_bytes self;
	char self_text[33]; /* the storage of `self` */

	/* The flow of messages; see receive.c. */
	int64_t left; /* messages left before --count is reached, or -1 */
	uint64_t taken;
	uint64_t activity; /* the calls of session_note_activity() */
	size_t queued;     /* the bytes that wait in the destinations */
	/* The backlog of all topics when hub-sub subscribed, in messages. The
	 * progress display uses it as the total. */
	uint64_t behind;

	/* The warnings that were given; see hint.c. */

	/* number of topics in which --since may miss messages that the hub no
	 * longer retains */
	size_t incomplete;
	bool warned_unmarked; /* A hub has ignored "-c 0 --seal FILE". */
	size_t skipping; /* number of topics in which messages were skipped */
	/* true once the hint about --match or about --wait, respectively, has
	 * been printed */
	bool hinted_match, hinted_waiting;

	/* The end of the session; see state.c. */
	bool ending, signalled, done;
	/* True if a shutdown discards the waiting messages, as it does after a
	 * signal or a failed subscription. */
	bool interrupted;
	int exit;  /* exit status */
	int signo; /* signal to raise at exit, or 0 */

	/* The messages that are assigned to the worker, or NULL without --shared. */
	struct bk_holder *holder;

	/* The topics; see topic.c. */
	struct bk_subscriber *topics;
	size_t ntopics; /* number of topics and patterns that have not ended */
	size_t nresident; /* number of topic structs in `topics` */
	/* When `nresident` reaches this value, the structs of idle topics are
	 * freed at once to save memory. */
	size_t sweep_at;
	int64_t sweep_delay;
	struct bk_timer *sweep; /* frees the idle topics */

	/* The start of topics; see start.c. */
	struct topic_list *list;
	struct bk_buf *names; /* the loaded --topics file */
	bool listed;          /* true once all topic names have been read */
	/* True while start_topics() or start_matched() runs, respectively, to
	 * keep it from being reentered. */
	bool listing, matching;
	/* number of topics awaiting a hub's first response */
	size_t nbeginning;
	/* Called when `nbeginning` falls below PENDING_MAX. */
	void (*below_limit)(struct session *s);
	struct topics again; /* the topics that --wait is waiting for */
	struct bk_timer *retry_timer;
	/* When `retry_timer` fires, in monotonic ns, or BK_FOREVER. */
	int64_t retry_due;
	int64_t wait_deadline; /* end of --wait, in monotonic ns */

	/* The closing of subscriptions; see close.c. */
	bool closing;
	/* true if the hubs had stored all acknowledgements when closing began */
	bool acks_stored;
	struct bk_timer *close_timer; /* limits the wait for the hubs */
};

/* state.c decides when the session ends. */

/* Like session_abort(), without an exit status. */
void session_interrupt(struct session *s);
/* Shut down if all topics have been listed and have ended. */
void session_end_if_no_topics(struct session *s);
/* Report that hub-sub has finished with a topic or a pattern. `status` is 0 on
 * success, and otherwise the exit status for the error. */
void session_topic_ended(struct session *s, int status);

/* hint.c warns about likely mistakes and skipped messages. */

/* Return true if hub-sub must query the topic's subscription before creating or
 * moving it, because a warning may depend on its previous state. */
bool hint_needs_position(const struct topic *t);
/* Call this if the topic has no durable subscription or does not exist. If its
 * name looks like a pattern, suggest --match, at most once per session. */
void hint_no_subscription(const struct topic *t);
/* Warn if --seek, --since or --bound has skipped unacknowledged messages by
 * moving the subscription to the position in this response. */
void hint_moved(const struct topic *t, const struct bk_hub_response *position);
/* On a terminal, warn once that hub-sub is waiting (--wait) for a subscription
 * that is in use (BK_EHELD) or does not exist (BK_ENOENTRY). Do nothing for any
 * other status. `name` is a topic or a pattern. */
void hint_waiting(void *session, struct bk_bytes name, enum bk_status status);
/* Warn that --since may miss messages, because the hub has already deleted the
 * messages up to the id `removed`. */
void hint_incomplete(const struct topic *t, uint64_t removed);
/* Warn about a stored filter or bound that the command line does not repeat. */
void hint_inherited(const struct topic *t, const struct bk_hub_prefs *stored);

/* topic.c creates, ends and frees topics. */

/* Idle topics are freed once there are more than this many topic structs. */
#define RESIDENT_MAX 8192

/* The subscriber's callbacks added() and removed(). */
void topic_added(struct bk_sub_topic *base);
void topic_removed(struct bk_sub_topic *base);
/* Free the topics that have ended or are idle. This is the callback of the timer
 * session.sweep, and `arg` is the struct session. */
void topics_sweep(void *arg);

/* Stop work on a topic. `status` is 0, or the exit status for an error. */
void topic_end(struct topic *t, int status);
/* Log the failure of a topic's or a pattern's subscription. If `why` is NULL,
 * the status gives the reason. */
void report_failure(const struct session *s, struct bk_bytes name,
    enum bk_status status, const char *why);

/* drain.c ends the session once --drain has nothing left. */

/* started(s) must return true if every known topic has been subscribed to. Return
 * NULL with errno on failure. */
struct drain *drain_new(struct session *s,
    bool (*started)(const struct session *s));
/* Free a drain, which may be NULL. */
void drain_free(struct drain *d);
/* Ask the hubs now, because the backlog may be finished. `d` may be NULL. */
void drain_hurry(struct drain *d);
/* Note that a topic has unfinished messages. */
void drain_expect(struct topic *t);

/* idle.c ends the session for --idle-exit. */

/* Return NULL with errno on failure. */
struct idle *idle_new(struct session *s);
/* `idle` may be NULL. */
void idle_free(struct idle *idle);

/* receive.c passes messages to the destination. Its functions are callbacks of the
 * hub client, and `arg` is the struct topic. */

/* Pass a message on, unless --peek omits it or the session is ending. Return false if
 * delivery from the topic must pause. */
bool receive_message(void *arg, const struct bk_hub_response *delivery);
/* Fast path: pass several consecutive message bodies on, and return how many the
 * destination accepted. Messages that need individual handling are left to
 * receive_message(): all messages with --peek or --seal, and the message that
 * reaches --count. */
size_t receive_bodies(void *arg, uint64_t first, const struct bk_bytes *bodies,
    size_t n);
/* Handle a notice that the hub has lost the messages with ids above `received`,
 * up to and including `last`. If --peek is waiting for one of them as its final
 * message, stop now instead of waiting forever. */
void receive_skipped(void *arg, uint64_t received, uint64_t last);
/* Handle an operator's command for jobs that this process may have. After a reconnect,
 * receive_reattached() learns which jobs were finished meanwhile. */
void receive_steered(void *arg, enum bk_hub_steer action, struct bk_bytes ids);
void receive_reattached(void *arg, struct bk_bytes skipped);

/* worker.c has the flow control and acknowledgements of --shared. */

/* Create the state for consuming a shared subscription (--shared). Set s->worker. */
void worker_start(struct session *s);
/* Free a worker. `w` may be NULL. */
void worker_free(struct worker *w);

/* Accept a message that a hub has assigned to this worker. This is the hub
 * client's message() callback, and `arg` is the struct topic. */
bool worker_receive(void *arg, const struct bk_hub_response *delivery);
/* The hub client's holding() and kept() callbacks. `arg` is the struct topic. */
int worker_holding(void *arg, struct bk_buf *list);
void worker_kept(void *arg, struct bk_bytes ids);
/* See topic_note_read() and topic_acknowledge(). */
void worker_note_read(struct topic *t, uint64_t first_id, size_t n);
void worker_acknowledge(struct topic *t, uint64_t id, size_t n);
/* Report the last outcome of a message that was passed to the destination. */
void worker_conclude(struct topic *t, const struct bk_hub_outcome *o);
/* Return false if a message that was passed to the destination is no longer
 * assigned to this worker, because the hub did not keep it over a reconnect. */
bool worker_holds(const struct topic *t, uint64_t id);
/* Return the queued messages to their hubs. Call this before closing the subscriptions. */
void worker_finish(struct worker *w);

/* close.c closes the subscriptions. */

/* Stop waiting for the hubs to confirm the last acknowledgements, unless a slow
 * connection delays the response. The messages concerned may be delivered again.
 * This is the callback of session.close_timer, and `arg` is the struct session. */
void close_on_timeout(void *arg);
/* The subscriber's callback closed(). */
void close_on_response(struct bk_sub_topic *base, enum bk_status status);

/* pending.c tracks the topics that are not subscribed to yet. */

/* Count a topic whose first request is about to be sent. */
void pending_add(struct topic *t);
/* Record that a topic's first request has got its response or has failed, so that
 * further topics can start. */
void pending_responded(struct topic *t);
/* Schedule a retry for a subscription that is in use or does not exist.
 * `refusal` is the hub's response, or NULL. Return false if --wait was not given
 * or has expired. */
bool pending_retry_later(struct topic *t, enum bk_status status,
    const struct bk_hub_response *refusal);
/* Make the scheduled retries due at once. The hub client calls this when a
 * subscription may have become available. */
void pending_retry_now(void *arg);

/* request.c subscribes to, queries or unsubscribes from one topic. */

/* Send the topic's first request to a hub. This module then calls
 * pending_responded() when the first response arrives, and topic_end() when it has
 * finished with the topic. */
void request_begin(struct topic *t);
/* The subscriber's callbacks attached() and ended(). */
void request_attached(struct bk_sub_topic *base,
    const struct bk_hub_response *response);
void request_ended(struct bk_sub_topic *base, enum bk_status status,
    bool was_open, const struct bk_hub_response *response);

/* start.c decides when each topic's first request is sent. A function that takes
 * `arg` is a callback, and `arg` is the struct session. */

/* Start the topics from the operands and --topics, or those that --match has
 * found. Stop while PENDING_MAX topics await a response. */
void start_topics(void *arg);
void start_matched(void *arg);
/* Call both of these functions. */
void start_more(struct session *s);
/* Return true if every known topic has been subscribed to. */
bool start_is_complete(const struct session *s);

/* Retry the subscriptions that --wait is waiting for. This is the callback of the
 * timer session.retry_timer. */
void start_again(void *arg);

#endif
