/*
 * deliver_impl.h - connected subscribers, shared by
 *   deliver.c         who there is, and messages as they are stored
 *   deliver_client.c  the subscriptions of one connection
 *   session_table.c        where they are kept and found
 *   catchup.c         who is behind
 *   window.c          what may be sent
 *   notice.c          reports of unreadable and lost messages
 *
 * An attach is LIVE or not. As long as it is not, behind says whether messages
 * from next on may be in the log: then it has to read, else it is live again as
 * soon as it may be sent more.
 */
#ifndef HUB_DELIVER_IMPL_H
#define HUB_DELIVER_IMPL_H

#include "hub-relay/delivery/deliver.h"
#include "hub-relay/delivery/filter.h"
#include "tool/report/complain.h"

enum session_state {
	SESSION_FREE,
	SESSION_WAITING, /* for deliver_start() */
	SESSION_LIVE,
	SESSION_BLOCKED,  /* must not be sent more now */
	SESSION_QUEUED,   /* waits for its turn to read */
	SESSION_READING,  /* has a struct catchup */
	SESSION_RETRY,    /* reading failed; again at the next tick */
	SESSION_EVICTED,  /* somebody else has the subscription */
	SESSION_DETACHED, /* detached while it was in line */
};

/* Ids delivered and not consumed, where they have gaps and a window counts
 * them. */
struct sparse {
	uint64_t *ids;
	uint32_t first, n, size; /* a ring; size is a power of 2 */
};

struct catchup;

struct sub_session {
	TAILQ_ENTRY(sub_session) on_client;
	struct deliver *deliver;
	struct client *client;
	union {
		uint64_t generation;     /* WAITING */
		struct catchup *catchup; /* READING */
		uint32_t queue_next;     /* LINE, LEFT */
	};
	struct filter *filter; /* NULL: none */
	struct sparse *sparse; /* NULL: what it was sent has no gaps */
	uint64_t next;         /* the first message not looked at */
	uint64_t sent;         /* the last that was delivered */

	uint32_t number;
	uint32_t topic, subscriber;
	uint32_t window;      /* 0: no limit */
	uint32_t outstanding; /* messages delivered and not consumed */
	uint32_t unstored;    /* consumed, and the position is not stored */
	uint32_t unlogged;    /* of those, consumed since it was logged */
	uint32_t client_id;   /* see session_params */
	uint32_t topic_next, topic_prev;
	uint32_t chain;    /* of the hash table, or of free ones */
	uint16_t logged;   /* times its position is on its way into the log */
	uint16_t delivery; /* what the next message carries; 0: nothing */
	uint8_t state;
	uint8_t failures; /* of reads since the last message; see notice.c */
	bool behind : 1, moved : 1, is_transient : 1, is_native : 1,
	    is_remote : 1, paused : 1;
	bool waits; /* on its client's list of those */
};

#define POOL_CHUNK 1024

struct deliver {
	struct hub *hub;
	struct topics *topics;
	struct log *log;
	struct index *index;
	struct deliver_events events;
	void *arg;
	int64_t now_ms; /* by events.clock, since it was looked at */

	/* Attaches by number, from 1 on. */
	struct sub_session **chunks;
	uint32_t nchunks, used, unused; /* unused: list of free ones */
	uint32_t *buckets;              /* by topic and subscriber */
	uint32_t nbuckets;
	size_t count, evicted; /* in both; of them those that are only marks */

	/* Those who read: some at a time, others wait in line. */
	struct bk_timer *catchup_timer;
	uint32_t queue_first, queue_last;
	unsigned reading, retries;
	uint32_t nbehind; /* attaches in a state of those */
	bool timer_armed, throttled, limit_waived;
	struct bk_complaint unreadable;
};

static inline struct sub_session *
session_at(const struct deliver *d, uint32_t number)
{
	number--;
	return (&d->chunks[number / POOL_CHUNK][number % POOL_CHUNK]);
}

/* From BLOCKED to RETRY: it may have messages to come from the log. */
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

/* session_table.c: by number, by topic and subscriber, and by topic. */

/* A new one, zeroed but for its number; NULL when out of memory. */
struct sub_session *session_table_alloc(struct deliver *d);
void session_table_release(struct sub_session *a);
int session_table_add(struct sub_session *a);
void session_table_remove(struct sub_session *a);
/* The one that is connected, or the one of c that was evicted. */
struct sub_session *session_table_find(const struct deliver *d, uint32_t topic,
    uint32_t subscriber, const struct client *evicted);
void session_table_fini(struct deliver *d);

/* window.c */

/* Whether it may be sent a message now. */
bool window_open(const struct sub_session *a);
/* A message was delivered; 0, or -1 when out of memory. */
int window_sent(struct sub_session *a, uint64_t id);
/* Go on at id, behind a gap. */
int window_jump(struct sub_session *a, uint64_t id);
void window_consumed(struct sub_session *a, uint64_t id);
void window_free(struct sub_session *a);

/* deliver.c */

/* Hand over one message, or pass over it if it is filtered. */
void session_send(struct sub_session *a, const struct record *m);
/* What is before next has been dealt with without being sent. */
void session_skipped(struct sub_session *a);
/* It must not be sent more, and what comes now it gets later. */
void session_block(struct sub_session *a);
/* Go on: live, or in line to read. */
void session_resume(struct sub_session *a);
/* It has had all there is. */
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
/* It is blocked, and its connection full: client_wake() has it go on. */
void client_wait(struct sub_session *a);
/* Some of those that wait for a connection go on; when one of them is done, the
 * next one does. */
void client_wake(struct client *c, unsigned n);

/* catchup.c */

int catchup_init(struct deliver *d);
void catchup_enqueue(struct sub_session *a);
void catchup_stop(struct sub_session *a);

#endif
