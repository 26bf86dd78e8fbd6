/*
 * hub_response.c - completes or retries a call when its response arrives, and
 * reports the calls that have failed.
 */
#include "client/hub/hub_impl.h"

/* Treat "no such subscription" as success for a resent UNSUBSCRIBE, because the
 * first attempt may have deleted the subscription. */
static enum bk_status
status_after_resend(const struct bk_hub_call *c, enum bk_status status)
{
	if (c->kind == BK_CALL_OTHER && c->tried && status == BK_ENOENTRY &&
	    c->other.request->type == BK_HUB_REQ_UNSUBSCRIBE)
		return (BK_OK);
	return (status);
}

static void
handle_refusal(struct bk_hub_call *c, const struct bk_hub_response *r)
{
	struct bk_hub_route *route = c->route;

	if (r->code == BK_HUB_REDIRECT) {
		bk_hub_redirected(route, c->link, r);
	} else {
		/* Remember that the request may have taken effect despite the
		 * error. The exception is BK_HUB_UNEXPECTED from hub-relay: the
		 * hub could not open the topic's shard, so it changed
		 * nothing. */
		if (r->code != BK_HUB_UNEXPECTED ||
		    route->hub->region != BK_REGION_NATIVE)
			c->tried = true;
		/* When a hub refuses several requests in a row, save the error
		 * text of the first only. The later ones are refused merely to
		 * keep the requests in order. */
		if (route->state == BK_ROUTE_ACTIVE)
			bk_hub_set_response_error(c->link, r);
	}
	bk_hub_route_refused(route, c);
}

/* Return true if `r` answers a BK_HUB_REQ_TOPICS with the wrong shard. A hub that
 * does not own the requested shard does not redirect this query, but skips to
 * the next shard that it owns. */
static bool
skips_shard(const struct bk_hub_call *c, const struct bk_hub_response *r)
{
	struct bk_hub_topics_page page;
	uint32_t wanted;

	if (c->kind != BK_CALL_OTHER ||
	    c->other.request->type != BK_HUB_REQ_TOPICS ||
	    r->code != BK_HUB_OK ||
	    bk_hub_topics_page_decode(r->result, &page) != BK_OK)
		return (false);
	wanted = c->other.request->shard;
	/* If page.next is 0, the listing has ended. That is correct only if the
	 * last shard was requested. */
	if (page.next == 0)
		return (page.shard != wanted ||
		    wanted + 1 < c->route->hub->nshards);
	/* page.shard is the shard at which the next page starts. That must be
	 * the requested shard, or the following shard if this page completed
	 * the requested one. The hub signals the second case with page.next ==
	 * 1. */
	return (page.shard != wanted + (page.next == 1));
}

void
bk_hub_handle_response(struct bk_hub_link *link,
    const struct bk_hub_response *r)
{
	struct bk_hub *h = link->hub;
	struct bk_hub_call *c = bk_hub_call_find(h, r->txn_id);
	struct bk_hub_route *route;
	enum bk_status status;

	/* Ignore the response if the request is unknown or is no longer pending
	 * on this connection. */
	if (c == NULL || c->link != link)
		return;
	if (c->kind == BK_CALL_SUBSCRIBE) {
		bk_hub_sub_handle_response(c->sub, r);
		return;
	}
	if (c->kind == BK_CALL_RESUME) {
		bk_hub_idle_handle_response(c, r);
		return;
	}
	if (c->kind == BK_CALL_OWNERS) {
		bk_hub_progress_probe_ended(link);
		bk_hub_call_free(h, c);
		bk_hub_owners_handle_response(link, r);
		return;
	}
	if (skips_shard(c, r)) {
		bk_hub_owners_schedule(h);
		bk_hub_route_refused(c->route, c);
		return;
	}
	if (!bk_hub_is_final(r, &status)) {
		handle_refusal(c, r);
		return;
	}
	/* An earlier message of the topic may be waiting to be resent. Resending this one
	 * too keeps the results in order. */
	if (r->refusal != BK_REFUSAL_NONE &&
	    c->route->state != BK_ROUTE_ACTIVE) {
		bk_hub_route_refused(c->route, c);
		return;
	}
	if (status == BK_EACCESS)
		bk_hub_forbidden(link, r);
	route = c->route;
	bk_hub_route_progressed(route);
	bk_hub_route_remove(c);
	if (c->kind == BK_CALL_PUBLISH)
		bk_hub_route_accepted(route);
	if (c->kind == BK_CALL_PUBLISH && status == BK_OK)
		bk_hub_publish_adapt(link, c);
	if (c->kind == BK_CALL_PUBLISH)
		bk_hub_published(h, c, status, r);
	else
		bk_hub_other_done(h, c, status_after_resend(c, status), r);
}

void
bk_hub_report_failures(void *arg)
{
	struct bk_hub *h = arg;
	struct bk_hub_calls failed = TAILQ_HEAD_INITIALIZER(failed);
	struct bk_hub_call *c;

	h->report_scheduled = false;
	TAILQ_CONCAT(&failed, &h->failed, next);
	while ((c = TAILQ_FIRST(&failed)) != NULL) {
		TAILQ_REMOVE(&failed, c, next);
		if (c->kind == BK_CALL_PUBLISH)
			bk_hub_published(h, c, c->status, NULL);
		else
			bk_hub_other_done(h, c, c->status, NULL);
	}
	bk_hub_publish_notify_capacity(h);
}
