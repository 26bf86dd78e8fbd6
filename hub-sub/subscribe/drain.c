/*
 * drain.c - asks the hubs for the lag of each topic that had unfinished messages,
 * in rounds, until every lag is 0. Only the hub knows of the jobs that wait for a
 * retry or run in other workers.
 */
#include "hub-sub/subscribe/session_impl.h"

#include "base/xalloc.h"
#include "client/hub/hub_consumer.h"

#include <assert.h>
#include <stdlib.h>

#define ROUND_PAUSE (100 * BK_MS)
#define QUERIES_MAX 64
/* A topic whose messages this process still holds is queried once in this many rounds. */
#define HELD_ROUNDS 10

struct drain {
	struct session *session;
	bool (*started)(const struct session *s);
	/* The topics to query in this round, and in the next one. */
	STAILQ_HEAD(, topic) now, later;
	unsigned queries; /* queries that await a response */
	unsigned rounds;
	struct bk_timer *timer;
};

static void continue_round(struct drain *d);

void
drain_expect(struct topic *t)
{
	if (t->session->drain == NULL || t->draining)
		return;
	t->draining = true;
	t->busy++;
	STAILQ_INSERT_TAIL(&t->session->drain->later, t, drains);
}

static void
settle(struct topic *t, bool drained)
{
	assert(t->draining && t->busy > 0);
	t->draining = false;
	t->busy--;
	if (!drained)
		drain_expect(t);
}

static void
on_position(void *arg, enum bk_status status,
    const struct bk_hub_response *response)
{
	struct topic *t = arg;

	settle(t, status == BK_OK && bk_hub_lag(response) == 0);
	t->session->drain->queries--;
	continue_round(t->session->drain);
}

/* A held message keeps the lag above 0, unless a seek has skipped it. One reference is
 * that of drain_expect(). */
static bool
is_worth_query(const struct drain *d, const struct topic *t)
{
	return (t->base.sub != NULL && t->tracker == NULL &&
	    (t->busy == 1 || d->rounds % HELD_ROUNDS == 0));
}

static void
continue_round(struct drain *d)
{
	struct topic *t;

	while (
	    d->queries < QUERIES_MAX && (t = STAILQ_FIRST(&d->now)) != NULL) {
		STAILQ_REMOVE_HEAD(&d->now, drains);
		if (is_worth_query(d, t) &&
		    bk_hub_query_position(t->base.sub, on_position, t) == 0)
			d->queries++;
		else
			settle(t, t->base.sub == NULL);
	}
	if (d->queries > 0 || d->session->ending)
		return;
	if (STAILQ_EMPTY(&d->later) && d->started(d->session))
		session_end(d->session, 0);
	else
		bk_timer_set(d->timer, ROUND_PAUSE);
}

static void
begin_round(void *arg)
{
	struct drain *d = arg;

	if (d->session->ending)
		return;
	d->rounds++;
	STAILQ_CONCAT(&d->now, &d->later);
	continue_round(d);
}

void
drain_hurry(struct drain *d)
{
	if (d != NULL && d->queries == 0)
		bk_timer_set(d->timer, 0);
}

struct drain *
drain_new(struct session *s, bool (*started)(const struct session *s))
{
	struct drain *d = xcalloc(1, sizeof(*d));

	d->timer = xnonnull(bk_timer_new(s->hubs->loop, begin_round, d));
	d->session = s;
	d->started = started;
	STAILQ_INIT(&d->now);
	STAILQ_INIT(&d->later);
	bk_timer_set(d->timer, ROUND_PAUSE);
	return (d);
}

void
drain_free(struct drain *d)
{
	if (d != NULL)
		bk_timer_free(d->timer);
	free(d);
}
