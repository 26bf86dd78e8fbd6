/*
 * hub.c - creates and frees a hub client, runs its timers and reports outages.
 */
#include "client/hub/hub_impl.h"

#include "base/os/blocking.h"
#include "loop/conn/conn.h"

#include <sodium.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>

#define WINDOW_BYTES (16 * 1024 * 1024)
#define PAUSE_MIN (10 * BK_MS)
#define TICK (1 * BK_SECOND)
/* time without a response after which the user is warned */
#define STALL_WARNING (2 * BK_SECOND)
/* Interval at which the client asks again which hub owns each shard. This
 * reveals when another hub has taken over from a hung one. */
#define OWNERS_REFRESH (3 * BK_SECOND)
/* How long the last error is reported as the cause of an outage. The client
 * keeps retrying, so an error that still applies would have occurred again
 * within this time. */
#define ERROR_LIFETIME (5 * BK_SECOND)

/* The functions below record hub errors and report outages. */

static bool
has_current_error(const struct bk_hub *h)
{
	return (h->why[0] != '\0' &&
	    (h->refused || bk_clock_now() - h->why_at < ERROR_LIFETIME));
}

void
bk_hub_set_error(struct bk_hub *h, const struct bk_hub_link *link,
    const char *what)
{
	/* Keep a recent error response from another hub instead of overwriting
	 * it. Such a response explains an outage better than a failure to reach
	 * this hub, which may have left the cluster long ago. */
	if (h->why_from != NULL && h->why_from != link && has_current_error(h))
		return;
	(void)snprintf(h->why, sizeof(h->why), "hub %s: %s", link->address,
	    what);
	h->why_at = bk_clock_now();
	h->why_from = NULL;
}

const char *
bk_hub_error(const struct bk_hub *h)
{
	return (has_current_error(h) ? h->why : "no hub is responding");
}

bool
bk_hub_is_connected(const struct bk_hub *h)
{
	const struct bk_hub_link *link;

	TAILQ_FOREACH(link, &h->links, next) {
		if (link->state == BK_LINK_IS_UP)
			return (true);
	}
	return (false);
}

bool
bk_hub_is_stalled(const struct bk_hub *h)
{
	return (h->troubled);
}

void
bk_hub_set_response_error(struct bk_hub_link *link,
    const struct bk_hub_response *r)
{
	char text[200];
	size_t n = 0;

	for (; n < r->text.len && n < sizeof(text) - 1; n++)
		text[n] = r->text.data[n] >= ' ' && r->text.data[n] <= '~' ?
		    (char)r->text.data[n] :
		    '?';
	text[n] = '\0';
	link->hub->why_from = NULL;
	bk_hub_set_error(link->hub, link,
	    n > 0 ? text : "the request was refused without a reason");
	link->hub->why_from = link;
	/* BK_HUB_UNEXPECTED means that the hub cannot open or write to the
	 * topic's shard. The user should see this reason even if an outage was already
	 * reported. Clear `troubled`, because no further outage is reported
	 * while it is set. */
	if (r->code == BK_HUB_UNEXPECTED && !link->hub->explained) {
		link->hub->explained = true;
		link->hub->troubled = false;
	}
}

/* Warn, once per hub, that the hub denied a permission. The requests themselves
 * fail with EACCESS, which does not tell the user which hub refused. */
void
bk_hub_forbidden(struct bk_hub_link *link, const struct bk_hub_response *r)
{
	struct bk_hub *h = link->hub;

	bk_hub_set_response_error(link, r);
	if (!link->forbids && h->events.outage != NULL)
		h->events.outage(h->arg, false, h->why);
	link->forbids = true;
}

/* The functions below schedule and run the client's timed work. */

int64_t
bk_hub_backoff(unsigned level)
{
	int64_t pause = PAUSE_MIN
	    << (level < BK_HUB_BACKOFF_LEVELS ? level :
						BK_HUB_BACKOFF_LEVELS - 1);

	return (pause < BK_SECOND ? pause : BK_SECOND);
}

void
bk_hub_wake(struct bk_hub *h, int64_t due)
{
	if (due >= h->timer_due)
		return;
	h->timer_due = due;
	bk_timer_set(h->timer, due - bk_clock_now());
}

void
bk_hub_tick_start(struct bk_hub *h, int64_t now)
{
	if (h->tick_due != BK_FOREVER)
		return;
	h->tick_due = now + h->tick_interval;
	bk_hub_wake(h, h->tick_due);
}

struct scan {
	int64_t now;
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

	/* Waiting will not fix an authentication failure, so give up sooner. */
	if (r->hub->refused && timeout > STALL_WARNING)
		timeout = STALL_WARNING;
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
		if (is_slow && r->link != NULL)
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

	if (h->events.need == NULL || now < h->needed + TICK)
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
	struct scan scan = {.now = now};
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

static void
on_timer(void *arg)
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

/* The functions below configure, create and free a client. */

void
bk_hub_addresses(struct bk_hub *h, const char *const *addresses, size_t n)
{
	struct bk_hub_link *link;

	for (size_t i = 0; i < n; i++) {
		link = bk_hub_link_get(h, bk_text_bytes(addresses[i]));
		if (link == NULL || link->state != BK_LINK_IS_DOWN)
			continue;
		bk_dialer_reset(&link->dialer);
		if (link->connect_pending)
			bk_hub_wake(h, 0);
	}
	if (h->any->link == NULL && !TAILQ_EMPTY(&h->links))
		bk_hub_route_set_owner(h->any, TAILQ_FIRST(&h->links));
	if (h->owners_due != BK_FOREVER)
		bk_hub_wake(h, h->owners_due = 0);
}

void
bk_hub_limit_timeout(struct bk_hub *h, int64_t timeout)
{
	h->is_strict = true;
	if (timeout < h->timeout)
		h->timeout = timeout;
}

void
bk_hub_set_precision(struct bk_hub *h, int64_t precision)
{
	h->tick_interval = MAX(MIN(precision, TICK), PAUSE_MIN);
	h->times_each_request = true;
}

struct bk_hub *
bk_hub_new(struct bk_loop *loop, const struct bk_hub_config *config,
    const struct bk_hub_events *events, void *arg)
{
	struct bk_hub *h = calloc(1, sizeof(*h));

	if (h == NULL || sodium_init() == -1) {
		free(h);
		return (NULL);
	}
	h->loop = loop;
	h->trust = config->trust;
	h->events = *events;
	h->arg = arg;
	h->timeout = config->timeout > 0 ? config->timeout : BK_HUB_TIMEOUT;
	h->is_strict = config->timeout > 0;
	h->tick_interval = TICK;
	h->window_messages = config->window_messages;
	if (h->window_messages == 0 || h->window_messages > BK_HUB_WINDOW)
		h->window_messages = BK_HUB_WINDOW;
	h->window_bytes =
	    config->window_bytes > 0 ? config->window_bytes : WINDOW_BYTES;
	TAILQ_INIT(&h->unused);
	TAILQ_INIT(&h->failed);
	TAILQ_INIT(&h->collecting);
	TAILQ_INIT(&h->links);
	TAILQ_INIT(&h->throttled);
	TAILQ_INIT(&h->deferred);
	for (int i = 0; i < BK_HUB_BACKOFF_LEVELS; i++)
		TAILQ_INIT(&h->paused[i]);
	randombytes_buf(h->key, sizeof(h->key));
	h->id = 1 + randombytes_uniform(UINT32_MAX);
	if (config->name != NULL)
		(void)snprintf(h->name, sizeof(h->name), "%s", config->name);
	h->publish.type = BK_HUB_REQ_PUBLISH;
	h->consume.type = BK_HUB_REQ_CONSUME;
	h->timer_due = h->tick_due = h->owners_due = BK_FOREVER;
	h->busy_due = BK_FOREVER;
	h->start = bk_hub_route_new(h, (struct bk_bytes){NULL, 0});
	h->any = bk_hub_route_new(h, (struct bk_bytes){NULL, 0});
	h->timer = bk_timer_new(loop, on_timer, h);
	if (h->start == NULL || h->any == NULL || h->timer == NULL) {
		bk_hub_free(h);
		return (NULL);
	}
	bk_hub_addresses(h, config->addresses, config->naddresses);
	return (h);
}

void
bk_hub_free(struct bk_hub *h)
{
	struct bk_hub_link *link;

	if (h == NULL)
		return;
	bk_blocking_task_free(h->consumer.task);
	bk_hub_deliver_fini(h);
	bk_hub_region_fini(h);
	while ((link = TAILQ_FIRST(&h->links)) != NULL)
		bk_hub_link_free(link);
	bk_hub_calls_fini(h);
	bk_hub_table_fini(&h->numbers);
	bk_hub_table_fini(&h->subs);
	bk_buf_fini(&h->idle.content);
	bk_buf_fini(&h->consumer.outcomes);
	bk_buf_fini(&h->scratch);
	bk_timer_free(h->timer);
	free(h);
}
