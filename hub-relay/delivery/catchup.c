/*
 * catchup.c - subscribers that are behind: each walks the index from where it
 * is, and reads only entries with messages of its topic, until there is none
 * that it has not had. Then it is live.
 *
 * So many read at a time, others wait in line; who has read a few entries goes
 * to its end. Memory is that of those who read, whoever else is behind.
 */
#include "hub-relay/delivery/deliver_impl.h"

#include "base/array.h"
#include "hub-relay/subscriptions/bound.h"

#include <stdlib.h>
#include <string.h>

#define READING_MAX 64
#define SHARE_MAX 64 /* subscribers of a topic that are looked at */

struct catchup {
	struct index_walk *walk;
	struct log_read *read;
	struct index_hit *hits;
	size_t n, i, size;
	uint64_t missing; /* last id in an entry that is lost or reclaimed */
};

static index_walk_cb found;

static void
arm(struct deliver *d)
{
	if (d->turning || d->line_first == 0 || d->reading >= READING_MAX)
		return;
	d->turning = true;
	d->hub->session->env->ops->timer_set(d->turn, 0);
}

void
catchup_line(struct attach *a)
{
	struct deliver *d = a->deliver;

	attach_become(a, ATTACH_LINE);
	a->line_next = 0;
	if (d->line_first == 0)
		d->line_first = a->number;
	else
		attach_at(d, d->line_last)->line_next = a->number;
	d->line_last = a->number;
	arm(d);
}

void
catchup_stop(struct attach *a)
{
	struct catchup *c = a->catchup;

	if (c->read != NULL)
		log_read_cancel(c->read);
	index_walk_free(c->walk);
	free(c->hits);
	free(c);
	a->catchup = NULL;
	a->deliver->reading--;
	arm(a->deliver);
}

static void
again_later(struct attach *a)
{
	a->behind = true;
	attach_become(a, ATTACH_RETRY);
	a->deliver->retries++;
}

static void
failed(struct attach *a, enum bk_status status)
{
	notice_unreadable(a, status);
	catchup_stop(a);
	again_later(a);
}

/* From next on; what the bounds of the topic have given up is passed over. */
static int
walk(struct attach *a)
{
	struct deliver *d = a->deliver;
	uint64_t first = bound_first(d->topics, a->topic);

	if (first > a->next) {
		if (window_jump(a, first) == -1)
			return (-1);
		attach_passed(a);
	}
	index_walk_free(a->catchup->walk);
	a->catchup->walk = index_walk_new(d->index, a->topic, a->next);
	if (a->catchup->walk == NULL)
		return (-1);
	a->behind = false;
	index_walk_next(a->catchup->walk, found, a);
	return (0);
}

static void
begin(struct attach *a)
{
	if (a->next > topics_at(a->deliver->topics, a->topic)->last) {
		attach_caught_up(a);
		return;
	}
	if (!window_open(a)) {
		attach_block(a);
		return;
	}
	if ((a->catchup = calloc(1, sizeof(*a->catchup))) == NULL) {
		again_later(a);
		return;
	}
	attach_become(a, ATTACH_READING);
	a->deliver->reading++;
	if (walk(a) == -1)
		failed(a, BK_ENOMEM);
}

static void
turn(void *arg)
{
	struct deliver *d = arg;
	struct attach *a;

	d->turning = false;
	while (d->line_first != 0 && d->reading < READING_MAX) {
		a = attach_at(d, d->line_first);
		d->line_first = a->line_next;
		if (a->state == ATTACH_LEFT)
			attaches_unused(a);
		else
			begin(a);
	}
}

int
catchup_init(struct deliver *d)
{
	struct bk_env *env = d->hub->session->env;

	d->turn = env->ops->timer_new(env, turn, d);
	return (d->turn == NULL ? -1 : 0);
}

void
deliver_tick(struct deliver *d)
{
	struct attach *a;
	uint32_t i;

	for (i = 1; i <= d->used && d->retries > 0; i++) {
		a = attach_at(d, i);
		if (a->state != ATTACH_RETRY)
			continue;
		d->retries--;
		catchup_line(a);
	}
}

/* Others are behind too, and may want the same message, which is at hand now. */
static void
share(const struct deliver *d, const struct record *m)
{
	uint32_t i = topics_at(d->topics, m->topic)->attached, n;
	struct attach *a;

	for (n = 0; i != 0 && n < SHARE_MAX; n++, i = a->topic_next) {
		a = attach_at(d, i);
		if (a->next == m->id && attach_is_behind(a) && window_open(a))
			attach_hand(a, m);
	}
}

/* Hand over what is in an entry; false when it must not have more. */
static bool
hand_over(struct attach *a, struct entry_reader *reader)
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
			attach_hand(a, &r);
		}
		if (d->nbehind > 1)
			share(d, &r);
	}
	return (true);
}

static log_read_cb have;

static void
read_next(struct attach *a)
{
	struct catchup *c = a->catchup;

	while (c->i < c->n && c->hits[c->i].last < a->next)
		c->i++;
	if (c->i < c->n) {
		c->read =
		    log_read(a->deliver->log, c->hits[c->i].place, have, a);
		if (c->read == NULL)
			failed(a, BK_ENOMEM);
	} else if (a->deliver->line_first != 0 && c->missing < a->next) {
		catchup_stop(a);
		a->behind = true;
		catchup_line(a);
	} else {
		index_walk_next(c->walk, found, a);
	}
}

/* The index has no further messages. A gap is normally reported with the message
 * that follows it; report one at the end of the topic here. Messages that are
 * still being stored are not in the index either, and are not a gap. */
static void
finish(struct attach *a)
{
	const struct deliver *d = a->deliver;
	const struct topic *t = topics_at(d->topics, a->topic);
	bool storing = t->written && log_stored(d->log) < log_tickets(d->log);

	notice_gap(a, storing ? a->catchup->missing : t->last);
	catchup_stop(a);
	attach_caught_up(a);
}

static void
have(void *arg, enum bk_status status, const struct log_entry *entry)
{
	struct attach *a = arg;
	struct catchup *c = a->catchup;
	struct entry_reader reader;

	c->read = NULL;
	if (status == BK_OK)
		status = entry_open(&reader, entry->payload);
	if (c->hits[c->i].last < a->next) {
		read_next(a); /* another one has shared it */
	} else if (status == BK_ENOENTRY || status == LOG_LOST) {
		c->missing = c->hits[c->i++].last;
		read_next(a);
	} else if (status != BK_OK) {
		failed(a, status);
	} else if (!hand_over(a, &reader)) {
		catchup_stop(a);
		attach_block(a);
	} else {
		c->i++;
		read_next(a);
	}
}

static void
found(void *arg, enum bk_status status, const struct index_hit *hits, size_t n)
{
	struct attach *a = arg;
	struct catchup *c = a->catchup;

	if (status == BK_ENOENTRY && !a->behind) {
		finish(a);
	} else if (status == BK_ENOENTRY) {
		if (walk(a) == -1)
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
