/* hub_timer.c - runs the client's timed work, fails late requests and reports outages. */
#include "client/hub/hub_impl.h"

#include <sys/param.h>

/* time without a response after which the user is warned */
#define STALL_WARNING (2 * BK_SECOND)
/* Interval at which the client asks again which hub owns each shard. This
 * reveals when another hub has taken over from a hung one. */
#define OWNERS_REFRESH (3 * BK_SECOND)

struct scan {
	int64_t now;
	/* Waiting will not fix an authentication failure. */
	bool is_hopeless;
	bool waits;
	bool stuck;
	struct bk_hub_routes expired;
};

static void
check_route(struct bk_hub_route *r, void *arg)
{
	struct scan *scan = arg;
	int64_t timeout = r->hub->timeout;
	bool is_slow = bk_hub_report_is_recent(r, scan->now);

	if (scan->is_hopeless)
		timeout = MIN(timeout, STALL_WARNING);
	if (!bk_hub_route_has_work(r))
		return;
	scan->waits = true;
	if (r->queue == &r->hub->throttled)
		/* The client itself is holding back this route's requests,
		 * because too many SUBSCRIBE requests are in flight. The delay
		 * is not the hub's fault, so restart the timeout. */
		r->since = scan->now;
	if (scan->now - MAX(r->since, r->hub->is_strict ? 0 : r->reported_at) >
	    timeout) {
		bk_hub_route_set_queue(r, &scan->expired);
		if (is_slow && r->link != NULL && r->state == BK_ROUTE_ACTIVE)
			bk_hub_set_error(r->hub, r->link,
			    "the hub's link to its bookies is slow");
	}
	if (scan->now - r->since > STALL_WARNING && !is_slow &&
	    (r->hub->troubled || !bk_hub_progress_is_pause(r, scan->now)))
		scan->stuck = true;
}

/* Return whether the hub at `link` may be usable: it is responding, or no
 * attempt to connect to it has failed yet. */
static bool
may_serve(struct bk_hub_link *link, int64_t now)
{
	if (link->state != BK_LINK_IS_UP)
		return (link->dialer.failures == 0);
	return (bk_hub_progress_silence(link, now) <= STALL_WARNING);
}

/* Run the application's need() callback, so that it can start or find a hub. Do
 * so only if requests are stalled or every known hub is unreachable or hung,
 * and at most once a second. */
static void
request_hub(struct bk_hub *h, int64_t now)
{
	struct bk_hub_link *link;

	if (h->events.need == NULL || now < h->needed + BK_HUB_TICK)
		return;
	TAILQ_FOREACH(link, &h->links, next) {
		if (!h->troubled && may_serve(link, now))
			return;
	}
	h->needed = now;
	h->events.need(h->arg);
}

/* Call outage() when the hubs stop responding, and again when they recover.
 * They count as recovered only if no request is stalled and a hub is connected.
 * The first condition alone is not enough, because the stalled requests may
 * simply have timed out. */
static void
report_outage(struct bk_hub *h, bool stuck)
{
	const struct bk_hub_link *link = h->any->link;

	if (stuck == h->troubled ||
	    (!stuck && (link == NULL || link->state != BK_LINK_IS_UP)))
		return;
	h->troubled = stuck;
	h->explained = h->explained && stuck;
	if (h->events.outage == NULL)
		return;
	if (stuck)
		h->events.outage(h->arg, false, bk_hub_error(h));
	else
		h->events.outage(h->arg, true, "hubs are responding again");
}

static void
tick(struct bk_hub *h, int64_t now)
{
	struct scan scan = {.now = now, .is_hopeless = h->refused};
	struct bk_hub_link *link;
	struct bk_hub_route *r;

	TAILQ_FOREACH(link, &h->links, next)
		bk_hub_progress_observe(link, now);
	TAILQ_INIT(&scan.expired);
	bk_hub_each_route(h, check_route, &scan);
	report_outage(h, scan.stuck);
	while ((r = TAILQ_FIRST(&scan.expired)) != NULL) {
		bk_hub_route_set_queue(r, NULL);
		bk_hub_route_fail(r);
	}
	/* Periodically ask which hub owns each shard. A missing response also
	 * reveals that the default hub, which serves the queue h->any, is
	 * hung. */
	if ((h->region == BK_REGION_NATIVE || bk_hub_route_has_work(h->any)) &&
	    now > h->owners_sent + OWNERS_REFRESH)
		bk_hub_owners_schedule(h);
	bk_hub_consumer_update(h);
	bk_hub_acks_confirm(h);
	h->tick_due = scan.waits || h->consumer.task != NULL ||
		!LIST_EMPTY(&h->matches) || h->subs.n + h->idle.count > 0 ?
	    now + h->tick_interval :
	    BK_FOREVER;
}

void
bk_hub_on_timer(void *arg)
{
	struct bk_hub *h = arg;
	int64_t now = bk_clock_now();
	struct bk_hub_link *link;
	struct bk_hub_link *next;
	struct bk_hub_route *r;

	h->timer_due = BK_FOREVER;
	for (int i = 0; i < BK_HUB_BACKOFF_LEVELS; i++) {
		while (
		    (r = TAILQ_FIRST(&h->paused[i])) != NULL && r->due <= now)
			bk_hub_route_resume(r);
		if (r != NULL)
			bk_hub_wake(h, r->due);
	}
	if (h->tick_due <= now)
		tick(h, now);
	bk_hub_wake(h, h->tick_due);
	bk_hub_subs_retry_busy(h, now);
	bk_hub_owners_due(h, now);
	for (link = TAILQ_FIRST(&h->links); link != NULL; link = next) {
		next = TAILQ_NEXT(link, next);
		bk_hub_link_due(link, now);
		bk_hub_progress_probe(link, now);
	}
	request_hub(h, now);
}
