/*
 * deliver_impl.h - the private state of delivery, shared by these files:
 *   deliver.c         sessions, and delivery of newly stored messages
 *   deliver_client.c  the sessions of one connection
 *   session_table.c   allocation and lookup of sessions
 *   catchup.c         delivery from the log to lagging sessions
 *   window.c          flow control
 *   notice.c          reports of unreadable and lost messages
 *
 * Only a session in SESSION_LIVE gets messages as they are stored. In any other
 * state, the behind flag says whether the log may hold messages from next
 * onwards. If so, the session must catch up before it becomes live. Otherwise
 * it becomes live as soon as flow control allows.
 */
#ifndef HUB_DELIVER_IMPL_H
#define HUB_DELIVER_IMPL_H

#include "hub-relay/delivery/deliver.h"
#include "hub-relay/delivery/filter.h"
#include "tool/report/log_ratelimit.h"

enum session_state {
	SESSION_FREE,
	SESSION_WAITING, /* waiting for deliver_start() */
	SESSION_LIVE,
	SESSION_BLOCKED,  /* stopped by flow control */
	SESSION_QUEUED,   /* waiting in the catch-up queue */
	SESSION_READING,  /* catching up; has a struct catchup */
	SESSION_RETRY,    /* a read failed; retried at the next tick */
	SESSION_EVICTED,  /* marks a connection that lost the subscription */
	SESSION_DETACHED, /* detached, but still in the catch-up queue */
};

/* The ids that a session was sent and has not consumed. They are tracked only
 * if they have gaps and the session has a window. */
struct sparse {
	uint64_t *ids;
	size_t first, n, size; /* ring buffer; size is a power of 2 */
};

struct catchup;

struct sub_session {
	TAILQ_ENTRY(sub_session) on_client;
	struct deliver *deliver;
	struct client *client;
	union {
		uint64_t generation;     /* in SESSION_WAITING */
		struct catchup *catchup; /* in SESSION_READING */
		/* In SESSION_QUEUED and SESSION_DETACHED. */
		uint32_t queue_next;
	};
	struct filter *filter; /* NULL if there is no filter */
	struct sparse *sparse; /* NULL if the sent ids have no gaps */
	uint64_t next;         /* first id not yet sent or skipped */
	uint64_t sent;         /* last id sent */

	uint32_t number;
	uint32_t topic, subscriber;
	uint32_t window;      /* 0 means no limit */
	uint32_t outstanding; /* messages sent and not consumed */
	uint32_t unstored;    /* messages consumed beyond the stored position */
	uint32_t unlogged;    /* messages consumed beyond the logged position */
	uint32_t client_id;   /* see session_params */
	uint32_t topic_next, topic_prev;
	uint32_t chain;  /* next session in the hash bucket or free list */
	uint16_t logged; /* position records in flight to the log */
	/* Delivery count to send with the next message, or 0. */
	uint16_t delivery;
	uint8_t state;
	uint8_t failures; /* failed reads since the last message */
	bool behind : 1, moved : 1, is_transient : 1, is_native : 1,
	    is_remote : 1, paused : 1;
	bool waits; /* on its connection's waiting queue */
};

#define POOL_CHUNK 1024

struct deliver {
	struct hub *hub;
	struct topics *topics;
	struct log *log;
	struct index *index;
	struct deliver_events events;
	void *arg;
	int64_t now_ms; /* cached result of events.clock() */

	/* The pool of sessions, indexed by session number. Numbers start at
	 * 1. */
	struct sub_session **chunks;
	/* used is the highest number allocated; unused heads the free list. */
	uint32_t nchunks, used, unused;
	uint32_t *buckets; /* hash table by topic and subscriber */
	uint32_t nbuckets;
	/* Sessions in the table, and eviction markers among them. */
	size_t count, evicted;

	/* The catch-up queue and the counts of sessions that are reading or
	 * retrying. */
	struct bk_timer *catchup_timer;
	uint32_t queue_first, queue_last;
	unsigned reading, retries;
	uint32_t nbehind; /* sessions for which session_is_behind() is true */
	bool timer_armed, throttled, limit_waived;
	struct bk_log_ratelimit unreadable;
};

static inline struct sub_session *
session_at(const struct deliver *d, uint32_t number)
{
	number--;
	return (&d->chunks[number / POOL_CHUNK][number % POOL_CHUNK]);
}

/* Return true if a session's state means that it may need messages from the
 * log. */
static inline bool
session_is_behind(const struct sub_session *a)
{
	return (a->state >= SESSION_BLOCKED && a->state <= SESSION_RETRY);
}

static inline void
session_set_state(struct sub_session *a, enum session_state state)
{
	a->deliver->nbehind -= session_is_behind(a);
	a->state = (uint8_t)state;
	a->deliver->nbehind += session_is_behind(a);
}

/* session_table.c */

/* Allocate a zeroed session with a number. Return NULL when out of memory. */
struct sub_session *session_table_alloc(struct deliver *d);
void session_table_release(struct sub_session *a);
int session_table_add(struct sub_session *a);
void session_table_remove(struct sub_session *a);
/* Return a subscriber's current session if evicted is NULL, and otherwise the
 * eviction marker for that connection. Return NULL if there is none. */
struct sub_session *session_table_find(const struct deliver *d, uint32_t topic,
    uint32_t subscriber, const struct client *evicted);
void session_table_fini(struct deliver *d);

/* window.c */

/* Return true if flow control allows sending a message to the session now. */
bool window_open(const struct sub_session *a);
/* Account for a sent message. Return 0, or -1 when out of memory. */
int window_sent(struct sub_session *a, uint64_t id);
/* Skip ahead so that id is the next message. Return 0, or -1 when out of
 * memory. */
int window_jump(struct sub_session *a, uint64_t id);
void window_consumed(struct sub_session *a, uint64_t id);
void window_free(struct sub_session *a);

/* deliver.c */

/* Send one message to a session, or skip it if the session's filter rejects
 * it. */
void session_send(struct sub_session *a, const struct record *m);
/* Report that skipped messages before a->next may have advanced the consume
 * position. */
void session_skipped(struct sub_session *a);
/* Stop sending to a session. It will read the messages that it misses from the
 * log. */
void session_block(struct sub_session *a);
/* Make a session live, or queue it for catch-up if it is behind. */
void session_resume(struct sub_session *a);
/* Return a session that has reached the end of its topic to live delivery. */
void session_caught_up(struct sub_session *a);

/* notice.c */

/* Report that the next message cannot be read for now. */
void notice_unreadable(struct sub_session *a, enum bk_status status);
/* Report that the messages up to id last will never be delivered, and move the
 * subscriber past them. Does nothing if it is past them already. */
void notice_gap(struct sub_session *a, uint64_t last);

/* deliver_client.c */

void client_join(struct sub_session *a);
void client_leave(struct sub_session *a);
/* Make a blocked session wait until client_wake() resumes it for its
 * connection. */
void client_wait(struct sub_session *a);
/* Resume up to n sessions that wait for a connection. Each of them resumes
 * another one when it finishes its catch-up. */
void client_wake(struct client *c, unsigned n);

/* catchup.c */

int catchup_init(struct deliver *d);
void catchup_enqueue(struct sub_session *a);
void catchup_stop(struct sub_session *a);

#endif
