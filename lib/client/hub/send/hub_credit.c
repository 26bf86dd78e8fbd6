/*
 * hub_credit.c - limits how much the hubs deliver to this client.
 *
 * Each connection starts with BK_HUB_CREDIT bytes of credit, which deliveries
 * use up. The client grants the used credit again, unless too many messages
 * wait for the application. The hubs then stop delivering, but the client keeps
 * reading its connections, so responses still arrive.
 *
 * The credit, and the window of a subscription that adapts it, cover a few round
 * trips at the measured rate of consumption; see hub_rate.h. A response therefore
 * waits behind only a few round trips of deliveries, even on a narrow link.
 */
#include "client/hub/hub_impl.h"

#include "client/hub/hub_consumer.h"
#include "wire/hedwig/hedwig_consumer.h"
#include "wire/hedwig/hedwig_delivery.h"

#include <sys/param.h>

/* The client stops granting delivery credit to the hubs while this many bytes
 * of messages wait for the application. */
#define WAITING_MAX ((size_t)2 << 20)
/* The client allows a hub further deliveries (grants credit) only in amounts of
 * at least this many bytes, so that it sends fewer requests. */
#define GRANT_MIN (BK_HUB_CREDIT / 4)
/* All connections together get at most this much credit beyond BK_HUB_CREDIT
 * each. */
#define EXTRA_CREDIT ((size_t)12 << 20)
/* The number of round trips that the credit and a window cover. The credit stays
 * at BK_HUB_CREDIT if the application only accumulates WAITING_MAX bytes. */
#define CREDIT_ROUND_TRIPS 2
#define WINDOW_ROUND_TRIPS 4
#define IN_FLIGHT_MAX 250000 /* the largest window without its extension */
/* A window also allows for this delay in each round trip, because the hub may have
 * to read the log or wait for a processor. */
#define HUB_DELAY (1 * BK_MS)
/* A longer response time is attributed to a busy hub instead of the link. */
#define ROUND_TRIP_MAX (500 * BK_MS)

void
bk_hub_credit_sample(struct bk_hub_link *link, int64_t elapsed)
{
	if (link->round_trip == 0 || elapsed < link->round_trip)
		link->round_trip = MAX(1, MIN(elapsed, ROUND_TRIP_MAX));
}

void
bk_hub_adapt_window(struct bk_hub_sub *s, size_t n)
{
	if (s->state != BK_SUB_ATTACHED)
		return;
	s->adapts_window = true;
	bk_hub_rate_add(&s->rate, n, bk_clock_now(),
	    s->route->link->round_trip + HUB_DELAY);
}

void
bk_hub_extend_window(struct bk_hub_sub *s, uint32_t base, uint32_t n)
{
	bool has_grown = n > s->extension;

	s->base_window = base;
	s->extension = n;
	if (has_grown && bk_hub_credit_window(s) != 0) {
		s->consume_due = true;
		bk_hub_sub_defer(s);
	}
}

uint64_t
bk_hub_credit_window(const struct bk_hub_sub *s)
{
	/* The link is NULL while the shard has no owner. */
	const struct bk_hub_link *link = s->route->link;
	uint64_t in_flight =
	    MIN(WINDOW_ROUND_TRIPS * bk_hub_rate_get(&s->rate), IN_FLIGHT_MAX);

	if (!s->adapts_window || link == NULL ||
	    !bk_hub_link_has_features(link))
		return (0);
	return (s->extension + MAX(in_flight, MAX(s->base_window, 1)));
}

/* Return whether so many messages wait for the application that the hubs should
 * stop delivering. Messages buffered for paused subscriptions count only if the
 * application's own queue is not empty. Otherwise one subscription that stays
 * paused would stop delivery to all other subscriptions. */
static bool
is_backlogged(const struct bk_hub *h)
{
	return (h->queued > 0 && h->queued + h->buffered >= WAITING_MAX);
}

/* Allow the hub to have `credit` bytes in flight. Credit cannot be withdrawn, so
 * the limit falls by at most the bytes delivered since the last grant. If memory
 * runs out, the next call of bk_hub_credit_grant() tries again. */
static void
grant(struct bk_hub_link *link, size_t credit)
{
	const size_t total = MAX(credit + link->credit_used, link->credit);
	const struct bk_hub_request r = {.type = BK_HUB_REQ_CREDIT,
	    .credit_bytes = total - link->credit,
	    .level = BK_HUB_FEATURES};

	if (r.credit_bytes > 0 &&
	    bk_hub_request_encode(&r, bk_hub_link_out(link)) == -1)
		return;
	link->credit = total - link->credit_used;
	link->credit_peak = MAX(link->credit_peak, link->credit);
	link->credit_used = 0;
}

/* Return the credit that a connection needs, as far as the other connections have
 * left EXTRA_CREDIT unused. A consumer of jobs gets no extra credit, because it also
 * accepts messages that then only wait for a retry. */
static size_t
needed_credit(const struct bk_hub_link *link)
{
	uint64_t needed = CREDIT_ROUND_TRIPS * bk_hub_rate_get(&link->rate);
	size_t most = BK_HUB_CREDIT + EXTRA_CREDIT;
	const struct bk_hub_link *other;

	if ((link->hub->consumer.role & BK_ROLE_INDIVIDUAL) != 0)
		return (BK_HUB_CREDIT);
	TAILQ_FOREACH(other, &link->hub->links, next)
		if (other != link && bk_hub_link_has_features(other))
			most -= other->credit - BK_HUB_CREDIT;
	return (MAX(BK_HUB_CREDIT, (size_t)MIN(needed, most)));
}

void
bk_hub_credit_start(struct bk_hub_link *link)
{
	link->credit = link->credit_peak = link->credit_used = BK_HUB_CREDIT;
	link->rate = (struct bk_hub_rate){0};
	if (bk_hub_link_has_features(link))
		grant(link, BK_HUB_CREDIT);
}

void
bk_hub_credit_use(struct bk_hub_link *link, size_t payload)
{
	if (!bk_hub_link_has_features(link))
		return;
	link->credit_used += bk_hub_delivery_cost(payload);
	if (link->credit_used >= GRANT_MIN)
		bk_hub_schedule_deferred(link->hub);
}

void
bk_hub_credit_grant(struct bk_hub *h)
{
	struct bk_hub_link *link;

	h->credit_withheld = is_backlogged(h);
	if (h->credit_withheld)
		return;
	TAILQ_FOREACH(link, &h->links, next) {
		if (!bk_hub_link_has_features(link) ||
		    link->credit_used < GRANT_MIN)
			continue;
		bk_hub_rate_add(&link->rate, link->credit_used, bk_clock_now(),
		    link->round_trip);
		grant(link, needed_credit(link));
	}
}

void
bk_hub_set_queued(struct bk_hub *h, size_t bytes)
{
	h->queued = bytes;
	if (h->credit_withheld && !is_backlogged(h))
		bk_hub_schedule_deferred(h);
}
