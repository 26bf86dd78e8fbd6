/*
 * deliver.c - who is connected, and messages as they are stored.
 *
 * A subscriber that keeps up gets each message in the turn in which the log has
 * stored it: one copy into its connection's buffer. One that may not have more
 * (its window is used up, its connection is full, its position is not stored)
 * is passed over, and reads from the log later: catchup.c.
 */
#include "hub-relay/delivery/deliver_impl.h"

#include <stdlib.h>

struct deliver *
deliver_new(struct hub *hub, struct topics *topics, struct log *log,
    struct index *ix, const struct deliver_events *events, void *arg)
{
	struct deliver *d = calloc(1, sizeof(*d));

	if (d == NULL)
		return (NULL);
	d->hub = hub;
	d->topics = topics;
	d->log = log;
	d->index = ix;
	d->events = *events;
	d->arg = arg;
	if (catchup_init(d) == -1) {
		free(d);
		return (NULL);
	}
	return (d);
}

void
deliver_free(struct deliver *d)
{
	uint32_t i;

	if (d == NULL)
		return;
	for (i = 1; i <= d->used; i++)
		if (attach_at(d, i)->client != NULL)
			deliver_detach(attach_at(d, i));
	d->hub->session->env->ops->timer_free(d->turn);
	attaches_fini(d);
	free(d);
}

struct attach *
deliver_find(const struct deliver *d, uint32_t topic, uint32_t subscriber)
{
	return (attaches_find(d, topic, subscriber, NULL));
}

struct client *
attach_client(const struct attach *a)
{
	return (a->client);
}

bool
attach_is_ours(const struct attach *a)
{
	return (a->ours);
}

bool
attach_is_live(const struct attach *a)
{
	return (a->live);
}

uint32_t
attach_number(const struct attach *a)
{
	return (a->number);
}

struct attach *
deliver_attach(struct deliver *d, const struct attach_params *p)
{
	struct attach *a = attaches_new(d);

	if (a == NULL)
		return (NULL);
	attach_become(a, ATTACH_WAITING);
	a->seal = p->seal;
	a->topic = p->topic;
	a->subscriber = p->subscriber;
	a->next = p->consumed + 1;
	a->sent = p->consumed;
	a->window = p->window;
	a->delivery = (uint16_t)(p->tries + 1);
	a->live = p->live;
	a->ours = p->ours;
	a->abroad = p->abroad;
	a->behind = a->next <= topics_at(d->topics, p->topic)->last;
	if ((p->filtered && (a->filter = filter_new(p->options)) == NULL) ||
	    attaches_add(a) == -1) {
		filter_free(a->filter);
		attaches_unused(a);
		return (NULL);
	}
	a->client = p->client;
	a->client_id = p->client_id;
	client_join(a);
	names_again(d->hub->names, a->subscriber);
	return (a);
}

void
deliver_start(struct deliver *d, uint32_t number, uint64_t seal)
{
	struct attach *a = attach_at(d, number);

	if (a->state == ATTACH_WAITING && a->seal == seal)
		attach_go(a);
}

/* Nothing more is read or remembered for it. */
static void
quiet(struct attach *a)
{
	if (a->state == ATTACH_READING)
		catchup_stop(a);
	if (a->state == ATTACH_RETRY)
		a->deliver->retries--;
	window_free(a);
	filter_free(a->filter);
	a->filter = NULL;
}

/* Who leaves with all done that he was given was not given the next message: this
 * was no try of it. */
static void
uncount(const struct attach *a)
{
	struct sub *sub;

	if (a->live || a->state == ATTACH_EVICTED || a->outstanding != 0)
		return;
	sub = topics_sub_find(a->deliver->topics, a->topic, a->subscriber);
	if (sub != NULL && sub->tries > 0)
		sub->tries--;
}

void
deliver_detach(struct attach *a)
{
	bool reads = a->state == ATTACH_LINE || a->state == ATTACH_READING;
	struct client *c = a->client;

	uncount(a);
	quiet(a);
	attaches_remove(a);
	client_leave(a);
	a->client = NULL;
	names_drop(a->deliver->hub->names, a->subscriber);
	if (a->state == ATTACH_LINE)
		attach_become(a, ATTACH_LEFT);
	else
		attaches_unused(a);
	if (reads)
		client_wake(c, 1);
}

/* One in line cannot change its state: another takes its place. */
void
deliver_evict(struct attach *a)
{
	struct attach *mark = attaches_new(a->deliver);

	if (mark != NULL) {
		attach_become(mark, ATTACH_EVICTED);
		mark->topic = a->topic;
		mark->subscriber = a->subscriber;
		if (attaches_add(mark) == 0) {
			mark->client = a->client;
			client_join(mark);
			names_again(a->deliver->hub->names, mark->subscriber);
		} else {
			attaches_unused(mark);
		}
	}
	deliver_detach(a);
}

bool
deliver_evicted(struct deliver *d, uint32_t topic, uint32_t subscriber,
    const struct client *c)
{
	struct attach *mark;

	if (d->evicted == 0 ||
	    (mark = attaches_find(d, topic, subscriber, c)) == NULL)
		return (false);
	deliver_detach(mark);
	return (true);
}

void
attach_go(struct attach *a)
{
	if (a->behind)
		catchup_line(a);
	else
		attach_become(a, ATTACH_LIVE);
}

void
attach_caught_up(struct attach *a)
{
	a->behind = false;
	attach_become(a, ATTACH_LIVE);
	client_wake(a->client, 1);
}

void
attach_block(struct attach *a)
{
	attach_become(a, ATTACH_BLOCKED);
	a->behind = true;
	if (client_full(a->client))
		client_wait(a);
	else
		client_wake(a->client, 1);
}

/* One thing that held it up is over: the connection may still be another. */
static void
unblock(struct attach *a)
{
	if (a->state != ATTACH_BLOCKED)
		return;
	if (window_open(a))
		attach_go(a);
	else if (client_full(a->client))
		client_wait(a);
}

void
attach_passed(struct attach *a)
{
	if (a->outstanding != 0 || a->live || a->moved)
		return;
	a->moved = true;
	a->deliver->events.moved(a->deliver->arg, a->topic, a->subscriber);
}

void
attach_hand(struct attach *a, const struct record *m)
{
	struct deliver *d = a->deliver;
	struct bk_buf *out;

	a->failures = 0;
	if (m->id > a->next)
		notice_gap(a, m->id - 1);
	if ((a->filter != NULL && !filter_passes(a->filter, m->body)) ||
	    (a->abroad &&
		!bk_hub_message_is_of(m->body, d->hub->region.name))) {
		a->next = m->id + 1;
		attach_passed(a);
		return;
	}
	if ((out = client_out(a->client)) == NULL)
		return;
	if (bk_hub_delivery_put(m->body, topics_name(d->topics, a->topic),
		names_text(d->hub->names, a->subscriber), a->delivery,
		out) == -1 ||
	    window_sent(a, m->id) == -1) {
		client_end(a->client, "out of memory");
		return;
	}
	a->delivery = 0;
	client_flush(a->client);
	d->hub->counts.delivered++;
	d->hub->counts.delivered_bytes += m->body.len;
	if (d->now_ms >= m->time_ms)
		bk_hist_add(&d->hub->times.lag,
		    (uint64_t)(d->now_ms - m->time_ms) * BK_MS);
}

static void
offer(struct attach *a, const struct record *m)
{
	if (m->id < a->next)
		return;
	if (a->state != ATTACH_LIVE)
		a->behind = true;
	else if (window_open(a))
		attach_hand(a, m);
	else
		attach_block(a);
}

/* The next subscriber of each topic, all fetched into the cache together; how many
 * there are. */
static size_t
fetch(const struct deliver *d, const uint32_t *next, size_t n)
{
	const struct attach *a;
	size_t i, found = 0;

	for (i = 0; i < n; i++) {
		if (next[i] == 0)
			continue;
		a = attach_at(d, next[i]);
		__builtin_prefetch(a, 1);
		__builtin_prefetch(&a->sent, 1); /* its other line */
		found++;
	}
	return (found);
}

/* Side by side, one subscriber of each topic at a time. Of two messages of one
 * topic the first is always ahead. */
void
deliver_messages(struct deliver *d, const struct record *m, size_t n)
{
	uint32_t next[DELIVER_MAX];
	struct attach *a;
	size_t i;

	d->now_ms = d->events.clock(d->arg);
	for (i = 0; i < n; i++)
		next[i] = topics_at(d->topics, m[i].topic)->attached;
	while (fetch(d, next, n) > 0)
		for (i = 0; i < n; i++) {
			if (next[i] == 0)
				continue;
			a = attach_at(d, next[i]);
			next[i] = a->topic_next;
			offer(a, &m[i]);
		}
}

uint64_t
deliver_position(struct attach *a)
{
	a->moved = false;
	return (a->outstanding == 0 ? a->next - 1 : 0);
}

uint64_t
deliver_consumed(struct attach *a, uint64_t id)
{
	uint32_t before = a->outstanding, n;
	uint64_t position;

	if (id >= a->next)
		a->next = id + 1;
	window_consumed(a, id);
	n = before - a->outstanding;
	a->deliver->hub->counts.consumed += n;
	if (!a->live) {
		a->unstored += n;
		a->unlogged += n;
	}
	position = deliver_position(a);
	unblock(a);
	return (position > id ? position : id);
}

uint32_t
deliver_unlogged(const struct attach *a)
{
	return (a->unlogged);
}

void
deliver_logged(struct attach *a)
{
	a->unlogged = 0;
	a->logged++;
}

void
deliver_saved(struct attach *a)
{
	if (a->logged == 0 || --a->logged > 0)
		return;
	a->unstored = a->unlogged;
	unblock(a);
}

static void
unblock_all(struct deliver *d)
{
	for (uint32_t i = 1; i <= d->used; i++)
		unblock(attach_at(d, i));
}

void
deliver_hold(struct deliver *d, bool hold)
{
	if (d->hold == hold)
		return;
	d->hold = hold;
	if (!hold)
		unblock_all(d);
}

void
deliver_unbound(struct deliver *d, bool unbound)
{
	if (d->unbound == unbound)
		return;
	d->unbound = unbound;
	if (unbound)
		unblock_all(d);
}

size_t
deliver_count(const struct deliver *d)
{
	return (d->count - d->evicted);
}

size_t
deliver_behind(const struct deliver *d)
{
	return (d->nbehind);
}

size_t
deliver_bytes(const struct deliver *d)
{
	return (sizeof(*d) + d->nbuckets * sizeof(*d->buckets) +
	    d->nchunks * POOL_CHUNK * sizeof(struct attach));
}
