/*
 * hub_route.c - sends a route's calls and subscriptions to its owner, in order
 * and with several requests in flight.
 *
 * A route is normally ACTIVE. When the hub refuses a request, the route is
 * DRAINING until all requests in flight have their responses. It then waits in
 * BACKOFF and resends from the oldest pending call. A refused request is
 * therefore always resent before the requests that follow it.
 */
#include "client/hub/hub_impl.h"

#include <stdlib.h>
#include <string.h>

struct bk_hub_route *
bk_hub_route_new(struct bk_hub *h, struct bk_bytes topic)
{
	struct bk_hub_route *r = calloc(1, sizeof(*r) + topic.len);

	if (r == NULL)
		return (NULL);
	r->hub = h;
	r->topic_len = topic.len;
	if (topic.len > 0)
		memcpy(r->topic, topic.data, topic.len);
	TAILQ_INIT(&r->calls);
	TAILQ_INIT(&r->wanted);
	TAILQ_INIT(&r->served);
	return (r);
}

void
bk_hub_route_free(struct bk_hub_route *r)
{
	if (r == NULL)
		return;
	bk_hub_route_wait(r, NULL);
	bk_hub_route_link(r, NULL);
	free(r);
}

bool
bk_hub_route_waits(const struct bk_hub_route *r)
{
	return (!TAILQ_EMPTY(&r->calls) || !TAILQ_EMPTY(&r->wanted));
}

void
bk_hub_route_wait(struct bk_hub_route *r, struct bk_hub_routes *queue)
{
	if (r->queue != NULL)
		TAILQ_REMOVE(r->queue, r, waits);
	r->queue = queue;
	if (queue != NULL)
		TAILQ_INSERT_TAIL(queue, r, waits);
}

/* Backoff. */

static void
pause_route(struct bk_hub_route *r)
{
	struct bk_hub *h = r->hub;

	if (bk_hub_redirect_follow(r))
		return;
	r->state = BK_ROUTE_PAUSES;
	r->due = bk_clock_now() + bk_hub_pause(r->level);
	bk_hub_route_wait(r, &h->paused[r->level]);
	if (r->level < BK_HUB_LEVELS - 1)
		r->level++;
	bk_hub_wake(h, r->due);
}

static void
drain(struct bk_hub_route *r)
{
	if (r->state == BK_ROUTE_FLOWS)
		r->state = BK_ROUTE_DRAINS;
	if (r->state == BK_ROUTE_DRAINS && r->inflight == 0)
		pause_route(r);
}

void
bk_hub_route_resume(struct bk_hub_route *r)
{
	bk_hub_route_wait(r, NULL);
	r->state = BK_ROUTE_FLOWS;
	r->unsent = TAILQ_FIRST(&r->calls);
	bk_hub_route_push(r);
}

/* Sending. */

static void
send_calls(struct bk_hub_route *r)
{
	while (r->unsent != NULL) {
		if (bk_hub_call_send(r->unsent, r->link) == -1) {
			drain(r); /* out of memory; retry after a backoff */
			return;
		}
		r->inflight++;
		r->unsent = TAILQ_NEXT(r->unsent, next);
	}
}

static void
send_subs(struct bk_hub_route *r)
{
	struct bk_hub *h = r->hub;
	struct bk_hub_sub *s;

	while ((s = TAILQ_FIRST(&r->wanted)) != NULL) {
		if (h->asked == BK_HUB_ASKED) {
			if (r->queue == NULL)
				bk_hub_route_wait(r, &h->crowded);
			return;
		}
		if (bk_hub_sub_send(s, r->link) == -1) {
			drain(r);
			return;
		}
	}
}

void
bk_hub_route_push(struct bk_hub_route *r)
{
	if (r->state != BK_ROUTE_FLOWS || !bk_hub_route_waits(r))
		return;
	if (r->link == NULL)
		bk_hub_owners_want(r->hub);
	else if (r->link->state != BK_LINK_IS_UP)
		bk_hub_link_want(r->link);
	else {
		send_calls(r);
		if (r->state == BK_ROUTE_FLOWS)
			send_subs(r);
	}
}

void
bk_hub_route_uncrowd(struct bk_hub *h)
{
	struct bk_hub_route *r;

	if (h->asked > BK_HUB_ASKED / 2)
		return;
	while (
	    h->asked < BK_HUB_ASKED && (r = TAILQ_FIRST(&h->crowded)) != NULL) {
		bk_hub_route_wait(r, NULL);
		bk_hub_route_push(r);
	}
}

/* Adding and removing calls. */

void
bk_hub_route_busy(struct bk_hub_route *r)
{
	if (bk_hub_route_waits(r))
		return;
	r->since = bk_clock_coarse();
	bk_hub_tick_start(r->hub, r->since);
}

void
bk_hub_route_add(struct bk_hub_route *r, struct bk_hub_call *c)
{
	bk_hub_route_busy(r);
	c->route = r;
	TAILQ_INSERT_TAIL(&r->calls, c, next);
	if (r->unsent == NULL)
		r->unsent = c;
	bk_hub_route_push(r);
}

void
bk_hub_route_remove(struct bk_hub_call *c)
{
	struct bk_hub_route *r = c->route;

	if (r->unsent == c)
		r->unsent = TAILQ_NEXT(c, next);
	TAILQ_REMOVE(&r->calls, c, next);
	if (c->link != NULL)
		r->inflight--;
	c->link = NULL;
	c->route = NULL;
	if (r->state == BK_ROUTE_DRAINS)
		drain(r);
}

void
bk_hub_route_went_on(struct bk_hub_route *r)
{
	r->since = bk_clock_coarse();
	if (r->state == BK_ROUTE_FLOWS)
		r->level = 0;
	r->redirects = 0;
}

void
bk_hub_route_refused(struct bk_hub_route *r, struct bk_hub_call *c)
{
	if (c != NULL) {
		c->link = NULL;
		r->inflight--;
	}
	drain(r);
}

/* Changes of owner. */

/*
 * Mark the calls in flight as unsent. A publish without a sequence number fails
 * with EOUTCOME instead: a Java hub may have stored it, and would store it
 * again.
 */
static void
calls_lost(struct bk_hub_route *r)
{
	struct bk_hub_call *c;
	struct bk_hub_call *next;

	for (c = TAILQ_FIRST(&r->calls); c != NULL; c = next) {
		next = TAILQ_NEXT(c, next);
		if (c->link == NULL)
			continue;
		c->link = NULL;
		c->tried = true;
		r->inflight--;
		if (c->kind == BK_CALL_PUBLISH && c->publish.number == 0)
			bk_hub_call_fail(r->hub, c, BK_EOUTCOME);
	}
}

void
bk_hub_route_link(struct bk_hub_route *r, struct bk_hub_link *link)
{
	if (r->link != NULL)
		LIST_REMOVE(r, of_link);
	r->link = link;
	if (link != NULL)
		LIST_INSERT_HEAD(&link->routes, r, of_link);
}

void
bk_hub_route_lead(struct bk_hub_route *r, struct bk_hub_link *link)
{
	struct bk_hub_sub *s;
	struct bk_hub_sub *next;

	bk_hub_route_link(r, link);
	bk_hub_route_wait(r, NULL);
	r->state = BK_ROUTE_FLOWS;
	calls_lost(r);
	r->unsent = TAILQ_FIRST(&r->calls);
	for (s = TAILQ_FIRST(&r->served); s != NULL; s = next) {
		next = TAILQ_NEXT(s, next);
		bk_hub_sub_lost(s);
	}
	bk_hub_route_push(r);
}

void
bk_hub_route_fail(struct bk_hub_route *r)
{
	enum bk_status status = r->hub->refused ? BK_EACCESS : BK_EUNREACHABLE;
	struct bk_hub_call *c;
	struct bk_hub_sub *s;
	size_t n = 0;

	while ((c = TAILQ_FIRST(&r->calls)) != NULL)
		bk_hub_call_fail(r->hub, c,
		    c->tried || c->link != NULL ? BK_EOUTCOME : status);
	TAILQ_FOREACH(s, &r->wanted, next)
		n++;
	/* Spare the subscriptions that the callbacks create meanwhile. */
	for (; n > 0 && (s = TAILQ_FIRST(&r->wanted)) != NULL; n--)
		bk_hub_sub_end(s, status, NULL);
	r->since = bk_clock_coarse();
	bk_hub_route_resume(r);
}
