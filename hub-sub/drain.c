/*
 * drain.c - asks the hubs for the lag of each topic that had unfinished messages,
 * in rounds, until every lag is 0. Only the hub knows of the jobs that wait for a
 * retry or run in other workers.
 */
#include "hub-sub/drain.h"

#include "client/hub/hub_consumer.h"
#include "hub-sub/state.h"
#include "hub-sub/topic.h"

#include <assert.h>
#include <stdlib.h>

#define ROUND_PAUSE (100 * BK_MS)
#define QUERIES_MAX 64

struct drain {
	struct run *run;
	bool (*started)(const struct run *r);
	/* The topics to query in this round, and in the next one. */
	STAILQ_HEAD(, topic) now, later;
	unsigned queries; /* queries that await a response */
	struct bk_timer *timer;
};

static void continue_round(struct drain *d);

void
drain_expect(struct topic *t)
{
	if (t->run->drain == NULL || t->draining)
		return;
	t->draining = true;
	t->busy++;
	STAILQ_INSERT_TAIL(&t->run->drain->later, t, drains);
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
on_position(void *arg, enum bk_status status, const struct bk_hub_response *r)
{
	struct topic *t = arg;

	settle(t, status == BK_OK && topic_lag(r) == 0);
	t->run->drain->queries--;
	continue_round(t->run->drain);
}

static void
continue_round(struct drain *d)
{
	struct topic *t;

	while (
	    d->queries < QUERIES_MAX && (t = STAILQ_FIRST(&d->now)) != NULL) {
		STAILQ_REMOVE_HEAD(&d->now, drains);
		if (t->sub != NULL && t->tracker == NULL &&
		    bk_hub_query_position(t->sub, on_position, t) == 0)
			d->queries++;
		else
			settle(t, t->sub == NULL);
	}
	if (d->queries > 0 || d->run->ending)
		return;
	if (STAILQ_EMPTY(&d->later) && d->started(d->run))
		run_end(d->run, 0);
	else
		bk_timer_set(d->timer, ROUND_PAUSE);
}

static void
begin_round(void *arg)
{
	struct drain *d = arg;

	if (d->run->ending)
		return;
	STAILQ_CONCAT(&d->now, &d->later);
	continue_round(d);
}

struct drain *
drain_new(struct run *r, bool (*started)(const struct run *r))
{
	struct drain *d = calloc(1, sizeof(*d));

	if (d == NULL ||
	    (d->timer = bk_timer_new(r->hubs->loop, begin_round, d)) == NULL) {
		free(d);
		return (NULL);
	}
	d->run = r;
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
