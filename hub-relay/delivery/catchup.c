/*
 * catchup.c - delivers messages from the log to subscribers that are behind.
 *
 * Such a subscriber walks the index from its position and reads only the
 * entries that hold messages of its topic. When it reaches the end, it returns
 * to live delivery.
 *
 * At most READING_MAX sessions read at a time, and the others wait in a queue.
 * A reader goes to the back of the queue after each batch of entries. Memory
 * use therefore depends on the number of readers, not on the number of
 * subscribers that are behind.
 */
#include "hub-relay/delivery/deliver_impl.h"

#include "base/array.h"
#include "hub-relay/subscriptions/bound.h"

#include <stdlib.h>
#include <string.h>

#define READING_MAX 64
/* Maximum number of sessions that share_message() checks per message. */
#define SHARE_MAX 64

struct catchup {
	struct index_walk *walk;
	struct log_read *read;
	struct index_hit *hits;
	size_t n, i, size;
	/* Id of the last message whose log entry turned out to be lost or
	 * deleted. */
	uint64_t missing;
};

static index_walk_cb on_hits;

static void
arm_timer(struct deliver *d)
{
	if (d->timer_armed || d->queue_first == 0 || d->reading >= READING_MAX)
		return;
	d->timer_armed = true;
	d->hub->session->env->ops->timer_set(d->catchup_timer, 0);
}

void
catchup_enqueue(struct sub_session *a)
{
	struct deliver *d = a->deliver;

	session_set_state(a, SESSION_QUEUED);
	a->queue_next = 0;
	if (d->queue_first == 0)
		d->queue_first = a->number;
	else
		session_at(d, d->queue_last)->queue_next = a->number;
	d->queue_last = a->number;
	arm_timer(d);
}

void
catchup_stop(struct sub_session *a)
{
	struct catchup *c = a->catchup;

	log_read_cancel(c->read);
	index_walk_free(c->walk);
	free(c->hits);
	free(c);
	a->catchup = NULL;
	a->deliver->reading--;
	arm_timer(a->deliver);
}

static void
retry_later(struct sub_session *a)
{
	a->behind = true;
	session_set_state(a, SESSION_RETRY);
	a->deliver->retries++;
}

static void
failed(struct sub_session *a, enum bk_status status)
{
	notice_unreadable(a, status);
	catchup_stop(a);
	retry_later(a);
}

/* Start looking up the session's messages in the index, from id a->next. Skip
 * messages that are too old for the topic's message bound. */
static int
start_walk(struct sub_session *a)
{
	struct deliver *d = a->deliver;
	uint64_t first = bound_first(d->topics, a->topic);

	if (first > a->next) {
		if (window_jump(a, first) == -1)
			return (-1);
		session_skipped(a);
	}
	index_walk_free(a->catchup->walk);
	a->catchup->walk = index_walk_new(d->index, a->topic, a->next);
	if (a->catchup->walk == NULL)
		return (-1);
	a->behind = false;
	index_walk_next(a->catchup->walk, on_hits, a);
	return (0);
}

static void
start_catchup(struct sub_session *a)
{
	if (a->next > topics_at(a->deliver->topics, a->topic)->last) {
		session_caught_up(a);
		return;
	}
	if (!window_open(a)) {
		session_block(a);
		return;
	}
	if ((a->catchup = calloc(1, sizeof(*a->catchup))) == NULL) {
		retry_later(a);
		return;
	}
	session_set_state(a, SESSION_READING);
	a->deliver->reading++;
	if (start_walk(a) == -1)
		failed(a, BK_ENOMEM);
}

static void
start_queued(void *arg)
{
	struct deliver *d = arg;
	struct sub_session *a;

	d->timer_armed = false;
	while (d->queue_first != 0 && d->reading < READING_MAX) {
		a = session_at(d, d->queue_first);
		d->queue_first = a->queue_next;
		if (a->state == SESSION_DETACHED)
			session_table_release(a);
		else
			start_catchup(a);
	}
}

int
catchup_init(struct deliver *d)
{
	struct bk_env *env = d->hub->session->env;

	d->catchup_timer = env->ops->timer_new(env, start_queued, d);
	return (d->catchup_timer == NULL ? -1 : 0);
}

void
catchup_retry(struct deliver *d)
{
	struct sub_session *a;
	uint32_t i;

	for (i = 1; i <= d->used && d->retries > 0; i++) {
		a = session_at(d, i);
		if (a->state != SESSION_RETRY)
			continue;
		d->retries--;
		catchup_enqueue(a);
	}
}

/* Send a message that was just read from the log to other lagging sessions
 * whose next message it is. Those sessions then need not read it themselves. */
static void
share_message(const struct deliver *d, const struct record *m)
{
	uint32_t i = topics_at(d->topics, m->topic)->attached, n;
	struct sub_session *a;

	for (n = 0; i != 0 && n < SHARE_MAX; n++, i = a->topic_next) {
		a = session_at(d, i);
		if (a->next == m->id && session_is_behind(a) && window_open(a))
			session_send(a, m);
	}
}

/* Send a session its messages from one entry. Return false if it becomes
 * blocked. */
static bool
send_entry(struct sub_session *a, struct entry_reader *reader)
{
	struct deliver *d = a->deliver;
	struct record r;

	d->now_ms = d->events.clock(d->arg);
	while (entry_next(reader, &r) == BK_OK) {
		if (r.type != REC_MSG || !topics_has(d->topics, r.topic))
			continue;
		if (client_full(a->client))
			return (false);
		if (r.topic == a->topic && r.id >= a->next) {
			if (!window_open(a))
				return (false);
			session_send(a, &r);
		}
		if (d->nbehind > 1)
			share_message(d, &r);
	}
	return (true);
}

static log_read_cb on_entry;

static void
read_next(struct sub_session *a)
{
	struct catchup *c = a->catchup;

	while (c->i < c->n && c->hits[c->i].last < a->next)
		c->i++;
	if (c->i < c->n) {
		c->read =
		    log_read(a->deliver->log, c->hits[c->i].pos, on_entry, a);
		if (c->read == NULL)
			failed(a, BK_ENOMEM);
	} else if (a->deliver->queue_first != 0 && c->missing < a->next) {
		catchup_stop(a);
		a->behind = true;
		catchup_enqueue(a);
	} else {
		index_walk_next(c->walk, on_hits, a);
	}
}

/*
 * End a session's catch-up, because the index lists no more of its messages. If
 * the topic has newer stored messages, they are lost, so report them now.
 * Otherwise the loss would go unnoticed until the next message is sent.
 * Messages that are still being written are not indexed yet and do not count as
 * lost.
 */
static void
finish(struct sub_session *a)
{
	const struct deliver *d = a->deliver;
	const struct topic *t = topics_at(d->topics, a->topic);
	bool storing = t->written && log_stored(d->log) < log_tickets(d->log);

	notice_gap(a, storing ? a->catchup->missing : t->last);
	catchup_stop(a);
	session_caught_up(a);
}

static void
on_entry(void *arg, enum bk_status status, const struct log_entry *entry)
{
	struct sub_session *a = arg;
	struct catchup *c = a->catchup;
	struct entry_reader reader;

	c->read = NULL;
	if (status == BK_OK)
		status = entry_open(&reader, entry->payload);
	if (c->hits[c->i].last < a->next) {
		/* The session already got this entry's messages when another
		 * session read them; see share_message(). */
		read_next(a);
	} else if (status == BK_ENOENTRY || status == LOG_LOST) {
		c->missing = c->hits[c->i++].last;
		read_next(a);
	} else if (status != BK_OK) {
		failed(a, status);
	} else if (!send_entry(a, &reader)) {
		catchup_stop(a);
		session_block(a);
	} else {
		c->i++;
		read_next(a);
	}
}

static void
on_hits(void *arg, enum bk_status status, const struct index_hit *hits,
    size_t n)
{
	struct sub_session *a = arg;
	struct catchup *c = a->catchup;

	if (status == BK_ENOENTRY && !a->behind) {
		finish(a);
	} else if (status == BK_ENOENTRY) {
		if (start_walk(a) == -1)
			failed(a, BK_ENOMEM);
	} else if (status != BK_OK) {
		failed(a, status);
	} else if (BK_ARRAY_RESERVE(c->hits, c->size, n) == -1) {
		failed(a, BK_ENOMEM);
	} else {
		memcpy(c->hits, hits, n * sizeof(*hits));
		c->n = n;
		c->i = 0;
		read_next(a);
	}
}
