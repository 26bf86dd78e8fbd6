/*
 * hub_credit.c - limits how much the hubs deliver to this client.
 *
 * Each connection starts with BK_HUB_CREDIT bytes of credit, which deliveries
 * use up. The client grants the used credit again, unless too many messages
 * wait for the application. The hubs then stop delivering, but the client keeps
 * reading its connections, so responses still arrive.
 */
#include "client/hub/hub_impl.h"

#include "wire/hedwig/hedwig_delivery.h"

/* The client stops granting delivery credit to the hubs while this many bytes
 * of messages wait for the application. */
#define WAITING_MAX ((size_t)2 << 20)
/* The client allows a hub further deliveries (grants credit) only in amounts of
 * at least this many bytes, so that it sends fewer requests. */
#define GRANT_MIN (BK_HUB_CREDIT / 4)

/* Return whether so many messages wait for the application that the hubs should
 * stop delivering. Messages buffered for paused subscriptions count only if the
 * application's own queue is not empty. Otherwise one subscription that stays
 * paused would stop delivery to all other subscriptions. */
static bool
is_backlogged(const struct bk_hub *h)
{
	return (h->queued > 0 && h->queued + h->buffered >= WAITING_MAX);
}

/* Allow the hub to deliver as many more bytes as it has delivered since the
 * last grant. If memory runs out, the next call of bk_hub_credit_grant() tries
 * again. */
static void
grant(struct bk_hub_link *link)
{
	const struct bk_hub_request r = {.type = BK_HUB_REQ_CREDIT,
	    .credit_bytes = link->credit_used,
	    .level = BK_HUB_FEATURES};

	if (bk_hub_request_encode(&r, bk_hub_link_out(link)) == 0)
		link->credit_used = 0;
}

void
bk_hub_credit_start(struct bk_hub_link *link)
{
	link->credit_used = BK_HUB_CREDIT;
	if (bk_hub_link_has_features(link))
		grant(link);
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
		if (bk_hub_link_has_features(link) &&
		    link->credit_used >= GRANT_MIN)
			grant(link);
	}
}

void
bk_hub_set_queued(struct bk_hub *h, size_t bytes)
{
	h->queued = bytes;
	if (h->credit_withheld && !is_backlogged(h))
		bk_hub_schedule_deferred(h);
}
