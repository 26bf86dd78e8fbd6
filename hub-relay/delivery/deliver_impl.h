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

enum attach_state {
	ATTACH_FREE,
	ATTACH_WAITING, /* for deliver_start() */
	ATTACH_LIVE,
	ATTACH_BLOCKED, /* must not be sent more now */
	ATTACH_LINE,    /* waits for its turn to read */
	ATTACH_READING, /* has a struct catchup */
	ATTACH_RETRY,   /* reading failed; again at the next tick */
	ATTACH_EVICTED, /* somebody else has the subscription */
	ATTACH_LEFT,    /* detached while it was in line */
};

/* Ids delivered and not consumed, where they have gaps and a window counts
 * them. */
struct sparse {
	uint64_t *ids;
	uint32_t first, n, size; /* a ring; size is a power of 2 */
};

struct catchup;

struct attach {
	TAILQ_ENTRY(attach) on_client;
	struct deliver *deliver;
	struct client *client;
	union {
		uint64_t seal;           /* WAITING */
		struct catchup *catchup; /* READING */
		uint32_t line_next;      /* LINE, LEFT */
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
	uint32_t client_id;   /* see attach_params */
	uint32_t topic_next, topic_prev;
	uint32_t chain;    /* of the hash table, or of free ones */
	uint16_t logged;   /* times its position is on its way into the log */
	uint16_t delivery; /* what the next message carries; 0: nothing */
	uint8_t state;
	uint8_t failures; /* of reads since the last message; see notice.c */
	bool behind : 1, moved : 1, live : 1, ours : 1, abroad : 1, paused : 1;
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
	struct attach **chunks;
	uint32_t nchunks, used, unused; /* unused: list of free ones */
	uint32_t *buckets;              /* by topic and subscriber */
	uint32_t nbuckets;
	size_t count, evicted; /* in both; of them those that are only marks */

	/* Those who read: some at a time, others wait in line. */
	struct bk_timer *turn;
	uint32_t line_first, line_last;
	unsigned reading, retries;
	uint32_t nbehind; /* attaches in a state of those */
	bool turning, hold, unbound;
	struct bk_complaint unreadable;
};

static inline struct attach *
attach_at(const struct deliver *d, uint32_t number)
{
	number--;
	return (&d->chunks[number / POOL_CHUNK][number % POOL_CHUNK]);
}

/* From BLOCKED to RETRY: it may have messages to come from the log. */
static inline bool
attach_is_behind(const struct attach *a)
{
	return (a->state >= ATTACH_BLOCKED && a->state <= ATTACH_RETRY);
}

static inline void
attach_become(struct attach *a, enum attach_state state)
{
	a->deliver->nbehind -= attach_is_behind(a);
	a->state = (uint8_t)state;
	a->deliver->nbehind += attach_is_behind(a);
}

/* session_table.c: by number, by topic and subscriber, and by topic. */

/* A new one, zeroed but for its number; NULL when out of memory. */
struct attach *attaches_new(struct deliver *d);
void attaches_unused(struct attach *a);
int attaches_add(struct attach *a);
void attaches_remove(struct attach *a);
/* The one that is connected, or the one of c that was evicted. */
struct attach *attaches_find(const struct deliver *d, uint32_t topic,
    uint32_t subscriber, const struct client *evicted);
void attaches_fini(struct deliver *d);

/* window.c */

/* Whether it may be sent a message now. */
bool window_open(const struct attach *a);
/* A message was delivered; 0, or -1 when out of memory. */
int window_sent(struct attach *a, uint64_t id);
/* Go on at id, behind a gap. */
int window_jump(struct attach *a, uint64_t id);
void window_consumed(struct attach *a, uint64_t id);
void window_free(struct attach *a);

/* deliver.c */

/* Hand over one message, or pass over it if it is filtered. */
void attach_hand(struct attach *a, const struct record *m);
/* What is before next has been dealt with without being sent. */
void attach_passed(struct attach *a);
/* It must not be sent more, and what comes now it gets later. */
void attach_block(struct attach *a);
/* Go on: live, or in line to read. */
void attach_go(struct attach *a);
/* It has had all there is. */
void attach_caught_up(struct attach *a);

/* notice.c */

/* Report that the next message cannot be read for now. */
void notice_unreadable(struct attach *a, enum bk_status status);
/* Report that the messages up to id last will never be delivered, and move the
 * subscriber past them. Does nothing if it is past them already. */
void notice_gap(struct attach *a, uint64_t last);

/* deliver_client.c */

void client_join(struct attach *a);
void client_leave(struct attach *a);
/* It is blocked, and its connection full: client_wake() has it go on. */
void client_wait(struct attach *a);
/* Some of those that wait for a connection go on; when one of them is done, the
 * next one does. */
void client_wake(struct client *c, unsigned n);

/* catchup.c */

int catchup_init(struct deliver *d);
void catchup_line(struct attach *a);
void catchup_stop(struct attach *a);

#endif
