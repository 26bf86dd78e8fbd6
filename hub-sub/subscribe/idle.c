/*
 * idle.c - checks at short intervals whether messages have arrived or are being
 * processed, so that receiving a message needs no work for --idle-exit.
 *
 * A frozen connection, or a hub that searches a backlog for --where, is as silent as an
 * empty topic. When the time is up, each hub must therefore confirm that it has searched
 * the messages that exist then. Later ones do not count, or else a fast publisher could
 * put off the exit forever.
 *
 * A worker that declines messages, as for --rate, is idle only if the hubs report no lag.
 */
#include "hub-sub/subscribe/session_impl.h"

#include "base/xalloc.h"
#include "client/hub/hub_consumer.h"

#include <stdlib.h>
#include <sys/param.h>

/* Without a search, the session ends at most four intervals and one round trip late. */
#define INTERVAL_MAX (200 * BK_MS)
#define INTERVALS_MIN 10

struct idle {
	struct session *session;
	struct bk_timer *timer;
	uint64_t events; /* the messages and activity at the last check */
	bool was_busy;
	/* The first check that found nothing to do, and the latest check, in
	 * monotonic ns. */
	int64_t since, checked_at;
	bool has_queried;  /* the hubs were queried in this idle period */
	bool has_declined; /* declines_messages() was true in this period */
	size_t queries;    /* queries that await a response */
};

/* Return true if the silence may be due to an outage of the hubs or their bookies. */
static bool
awaits_hub(const struct session *s)
{
	const struct topic *t = NULL;

	while ((t = bk_subscriber_next(s->topics, t)) != NULL)
		if (!t->base.is_paused && t->base.sub != NULL &&
		    (!bk_hub_attachment(t->base.sub).active ||
			(t->expects_last && t->base.seen < t->last)))
			return (true);
	return (bk_hub_is_stalled(s->hubs->hub));
}

/* Subscribing counts as work, so that a missing hub is still an error. A standby has
 * nothing to do. */
static bool
is_busy(const struct session *s)
{
	return (s->nbeginning > 0 ||
	    (!s->o->wait && !bk_subscriber_is_current(s->topics)) ||
	    s->destination->ops->is_busy(s->destination) || awaits_hub(s));
}

static bool
declines_messages(const struct session *s)
{
	struct destination_limits l;

	if (s->worker == NULL || s->destination->ops->limits == NULL)
		return (false);
	l = s->destination->ops->limits(s->destination);
	return (l.paused || l.choice.withheld_try != 0);
}

static void
on_response(void *arg, enum bk_status status,
    const struct bk_hub_response *response)
{
	struct topic *t = arg;
	struct idle *idle = t->session->idle;

	t->busy--;
	idle->queries--;
	/* A shard's new owner searches only once it has the subscription again. */
	idle->was_busy |= status == BK_EUNREACHABLE ||
	    (t->base.sub != NULL && !bk_hub_attachment(t->base.sub).active);
	idle->was_busy |=
	    idle->has_declined && (status != BK_OK || bk_hub_lag(response) > 0);
	if (status == BK_OK && response->result.len >= sizeof(uint64_t) &&
	    bk_be64_get(response->result.data) <= t->search_end)
		t->search_end = MIN(t->search_end, response->last);
	else
		t->search_end = 0;
}

/* Query the hub of each subscription whose search is not known to be complete. Return
 * true if there is no such subscription. */
static bool
hubs_have_searched(struct idle *idle)
{
	struct topic *t = NULL;

	if (idle->queries > 0)
		return (false);
	while ((t = bk_subscriber_next(idle->session->topics, t)) != NULL) {
		if (t->base.is_paused || !bk_hub_can_query(t->base.sub)) {
			idle->was_busy |=
			    idle->has_declined && t->base.sub != NULL;
			continue;
		}
		if (!idle->has_queried)
			t->search_end = UINT64_MAX;
		if (topic_awaits_search(t) && idle->queries < PENDING_MAX &&
		    bk_hub_query_position(t->base.sub, on_response, t) == 0) {
			t->busy++;
			idle->queries++;
		}
	}
	idle->has_queried = true;
	return (idle->queries == 0);
}

static void
check(void *arg)
{
	struct idle *idle = arg;
	struct session *s = idle->session;
	int64_t now = bk_clock_now(), time = s->o->idle_exit;
	int64_t interval = MAX(MIN(time / INTERVALS_MIN, INTERVAL_MAX), BK_MS);
	bool busy = is_busy(s);

	if (s->ending)
		return;
	if (busy || idle->was_busy || idle->events != s->taken + s->activity) {
		idle->since = now;
		idle->has_queried = idle->has_declined = false;
	}
	idle->has_declined |= declines_messages(s);
	idle->was_busy = busy;
	idle->events = s->taken + s->activity;
	/* Only an earlier check decides, so that the input which arrived while this
	 * process was blocked or suspended is read first. */
	if (idle->checked_at - idle->since >= time &&
	    hubs_have_searched(idle) && !idle->was_busy) {
		session_interrupt(s);
		return;
	}
	idle->checked_at = now;
	bk_timer_set(idle->timer, interval);
}

void
session_note_activity(struct session *s)
{
	s->activity++;
}

struct idle *
idle_new(struct session *s)
{
	struct idle *idle = xcalloc(1, sizeof(*idle));

	idle->timer = xnonnull(bk_timer_new(s->hubs->loop, check, idle));
	idle->session = s;
	idle->was_busy = true;
	bk_timer_set(idle->timer, 0);
	return (idle);
}

void
idle_free(struct idle *idle)
{
	if (idle != NULL)
		bk_timer_free(idle->timer);
	free(idle);
}
