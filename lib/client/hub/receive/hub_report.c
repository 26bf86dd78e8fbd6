/*
 * hub_report.c - applies a hub's report on its slow transfers to and from its bookies.
 *
 * The owner map says when each shard last made progress. The client asks for the map
 * while a request is late. A hub that has stopped reading the connection cannot receive
 * that query, so it sends the map unsolicited.
 */
#include "client/hub/hub_impl.h"

#include <sys/param.h>

/* Progress counts only if it occurs at least this long after a route began to wait. */
#define SLOW_TIME (500 * BK_MS)
/* A transfer may pause for this long without a warning, as TCP does after a loss. The
 * hub's requests to its bookies tolerate the same pause. */
#define PAUSE_MAX (5 * BK_SECOND)

void
bk_hub_report_apply(struct bk_hub_link *link, const struct bk_hub_owners *o)
{
	struct bk_hub *h = link->hub;
	int64_t now = bk_clock_now();

	if (h->region != BK_REGION_NATIVE || o->idle.len != h->nshards)
		return;
	for (uint32_t i = 0; i < h->nshards; i++) {
		struct bk_hub_route *r = h->shards[i];
		int64_t at = now - o->idle.data[i] * BK_HUB_IDLE_UNIT;

		if (o->idle.data[i] == BK_HUB_IDLE_NONE ||
		    !bk_hub_route_has_work(r) || at < r->since + SLOW_TIME ||
		    (r->link != NULL && r->link != link))
			continue;
		r->reported_at = MAX(r->reported_at, at);
		h->transferred_at = MAX(h->transferred_at, at);
	}
}

bool
bk_hub_report_is_recent(const struct bk_hub_route *r, int64_t now)
{
	return (r->reported_at != 0 && now - r->reported_at < PAUSE_MAX);
}

void
bk_hub_report_unasked(struct bk_hub_link *link, const struct bk_hub_response *r)
{
	struct bk_hub_owners o;

	if (bk_hub_owners_decode(r->result, &o) != BK_OK)
		return;
	bk_hub_progress_paused(link, o.idle.len > 0);
	bk_hub_report_apply(link, &o);
}
