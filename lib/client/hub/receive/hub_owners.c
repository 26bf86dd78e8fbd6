/*
 * hub_owners.c - maintains the owner map, which says which hub owns each shard.
 *
 * The client queries the map when it first connects, and after each redirect or
 * lost connection. It also queries periodically, because a hung hub neither
 * redirects requests nor closes its connections. A Java hub rejects the query,
 * which tells the client that it is talking to Java hubs.
 */
#include "client/hub/hub_impl.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

/* time to wait for a response before asking another hub */
#define QUERY_TIMEOUT (1 * BK_SECOND)
/* Limit on the backoff between queries for the shard owners. bk_hub_backoff()
 * converts level 4 to a delay of 160 ms. */
#define LEVEL_MAX 4

/* The functions below apply a response that says which hub owns each shard. */

static bool
same_region(const struct bk_hub *h, const struct bk_hub_owners *o)
{
	return (h->region == BK_REGION_NATIVE && h->nshards == o->nshards &&
	    memcmp(h->region_key, o->key.data, sizeof(h->region_key)) == 0);
}

/* Return an array with the connection of each hub that `o` lists, in order, or
 * NULL if out of memory. For the hub that sent the list, reuse the connection
 * `from`. */
static struct bk_hub_link **
listed_links(struct bk_hub_link *from, const struct bk_hub_owners *o,
    size_t *nlinks)
{
	const uint8_t *p = o->hubs.data;
	const uint8_t *end = p + o->hubs.len;
	struct bk_hub_link **links =
	    calloc(o->hubs.len + 1, sizeof(struct bk_hub_link *));
	const uint8_t *newline;
	size_t n = 0;

	for (; links != NULL && p < end &&
	     (newline = memchr(p, '\n', (size_t)(end - p))) != NULL;
	     p = newline + 1, n++) {
		struct bk_bytes address = {p, (size_t)(newline - p)};

		links[n] = n + 1 == o->self ?
		    bk_hub_link_self(from, address) :
		    bk_hub_link_get(from->hub, address);
	}
	*nlinks = n;
	return (links);
}

static void
apply_map(struct bk_hub_link *from, const struct bk_hub_owners *o)
{
	struct bk_hub *h = from->hub;
	struct bk_hub_link **links;
	size_t nlinks;

	links = listed_links(from, o, &nlinks);
	if (links == NULL)
		return;
	h->version = o->version;
	for (uint32_t i = 0; i < h->nshards; i++) {
		uint16_t owner = bk_be16_get(o->owners.data + 2 * (size_t)i);
		struct bk_hub_link *link = owner < nlinks ? links[owner] : NULL;

		if (link != h->shards[i]->link)
			bk_hub_route_set_owner(h->shards[i], link);
	}
	free(links);
}

/* Return whether to ignore a shard-to-hub map because it is older than the one
 * in use. Such a map may come from a hub that is cut off from the metadata
 * store. A second older map in a row is accepted, because the metadata store
 * may have been restored from a backup, unless its hub reports that it is cut off. */
static bool
is_outdated(struct bk_hub *h, const struct bk_hub_owners *o)
{
	if (o->version >= h->version)
		h->older = 0;
	else if (o->is_stale)
		return (true);
	else
		h->older++;
	return (h->older == 1);
}

/* Return whether every shard with pending requests has a known owner that is
 * neither unreachable nor refusing requests. */
static bool
all_owners_usable(const struct bk_hub *h)
{
	for (uint32_t i = 0; i < h->nshards; i++) {
		const struct bk_hub_route *r = h->shards[i];

		if (bk_hub_route_has_work(r) &&
		    (r->link == NULL || r->state != BK_ROUTE_ACTIVE ||
			(r->link->state != BK_LINK_IS_UP &&
			    r->link->dialer.failures > 0)))
			return (false);
	}
	return (true);
}

static void
schedule_next_query(struct bk_hub *h)
{
	int64_t now = bk_clock_now();

	h->owners_soon = false;
	if (h->region == BK_REGION_NATIVE && all_owners_usable(h)) {
		h->owners_level = 0;
		h->owners_due = BK_FOREVER;
		return;
	}
	h->owners_due = now + bk_hub_backoff(h->owners_level);
	/* Some shard still has no working owner, so wait longer before the next
	 * query. Once the delay is at its maximum, also connect to one more
	 * hub. The hubs asked so far may be cut off from the metadata store and
	 * have outdated information. */
	if (h->owners_level < LEVEL_MAX)
		h->owners_level++;
	else
		bk_hub_link_connect_any(h, now);
	bk_hub_wake(h, h->owners_due);
}

static void
send_routes(struct bk_hub_link *link)
{
	struct bk_hub_route *r;

	LIST_FOREACH(r, &link->routes, of_link)
		bk_hub_route_send(r);
}

/* Make the hub on `link`, which has just responded, the default hub if the
 * current default hub appears to be hung. The default hub gets the requests
 * that any hub can serve. */
static void
replace_hung_default(struct bk_hub_link *link)
{
	struct bk_hub_route *any = link->hub->any;
	struct bk_hub_link *used = any->link;

	if (used != NULL && used != link &&
	    bk_hub_progress_silence(used, bk_clock_now()) >= QUERY_TIMEOUT)
		bk_hub_route_set_owner(any, link);
}

void
bk_hub_owners_handle_response(struct bk_hub_link *link,
    const struct bk_hub_response *r)
{
	struct bk_hub *h = link->hub;
	bool was_announced = link->announced;
	bool had_features = bk_hub_link_has_features(link);
	struct bk_hub_owners o;
	bool has_map = r->code == BK_HUB_OK &&
	    bk_hub_owners_decode(r->result, &o) == BK_OK;

	link->announced = true;
	bk_hub_credit_sample(link, bk_clock_now() - link->queried_at);
	if (has_map) {
		bool replaces_region =
		    h->region == BK_REGION_NATIVE && !same_region(h, &o);

		link->features = o.features;
		link->restore_id = o.restore_id;
		link->compression = bk_hub_codec_agree(&h->codec,
		    bk_conn_fd(link->dialer.conn), r->compression);
		(void)snprintf(h->region_name, sizeof(h->region_name), "%.*s",
		    (int)o.region.len,
		    o.region.len > 0 ? (const char *)o.region.data : "");
		if (!had_features)
			bk_hub_credit_start(link);
		if ((same_region(h, &o) || bk_hub_region_ours(h, &o) == 0) &&
		    !is_outdated(h, &o))
			apply_map(link, &o);
		bk_hub_restore_apply(link, replaces_region);
		if (o.is_stale)
			bk_hub_link_connect_any(h, bk_clock_now());
		bk_hub_report_apply(link, &o);
		replace_hung_default(link);
		h->refused = false;
	} else if (r->forbidden) {
		h->refused = true;
		bk_hub_set_response_error(link, r);
	} else if (r->code == BK_HUB_MALFORMED || r->code == BK_HUB_REDIRECT) {
		h->owners_due = BK_FOREVER;
		bk_hub_region_java(h);
	} else {
		bk_hub_set_response_error(link, r);
	}
	if (!was_announced)
		send_routes(link);
	if (h->region != BK_REGION_JAVA)
		schedule_next_query(h);
}

/* The functions below ask the hubs which hub owns each shard. */

/* Return the least recently queried hub that is connected and has no query
 * pending, or NULL. */
static struct bk_hub_link *
next_to_query(struct bk_hub *h)
{
	struct bk_hub_link *link;

	TAILQ_FOREACH(link, &h->links, next) {
		if (bk_hub_progress_silence(link, bk_clock_now()) >
		    QUERY_TIMEOUT / 2)
			bk_hub_set_error(h, link, "is not responding");
		if (link->state != BK_LINK_IS_UP || link->owners_query != NULL)
			continue;
		TAILQ_REMOVE(&h->links, link, next);
		TAILQ_INSERT_TAIL(&h->links, link, next);
		return (link);
	}
	return (NULL);
}

/* Ask a hub which hub owns each shard, if that query is due. If no response
 * arrives within QUERY_TIMEOUT, ask the next hub. The silent hub may be hung,
 * and other hubs may have taken over its shards. */
void
bk_hub_owners_due(struct bk_hub *h, int64_t now)
{
	struct bk_hub_link *link;

	if (h->owners_due <= now) {
		link = next_to_query(h);
		h->owners_soon = false;
		h->owners_sent = now;
		h->owners_due = now + QUERY_TIMEOUT;
		if (link != NULL)
			bk_hub_owners_query(link);
		else
			bk_hub_link_connect_any(h, now);
	}
	if (h->owners_due != BK_FOREVER)
		bk_hub_wake(h, h->owners_due);
}

/* The functions below run when a connection is established or lost. */

/* Return a connected hub, or else the hub whose reconnect delay ends first. */
static struct bk_hub_link *
default_link(const struct bk_hub *h)
{
	struct bk_hub_link *link;
	struct bk_hub_link *best = NULL;

	TAILQ_FOREACH(link, &h->links, next) {
		if (link->state == BK_LINK_IS_UP)
			return (link);
		if (best == NULL || link->dialer.due < best->dialer.due)
			best = link;
	}
	return (best);
}

void
bk_hub_owners_up(struct bk_hub_link *link)
{
	struct bk_hub *h = link->hub;

	if (h->any->link == NULL || h->any->link->state != BK_LINK_IS_UP)
		bk_hub_route_set_owner(h->any, link);
	if (h->owners_due != BK_FOREVER) {
		h->owners_due = 0;
		bk_hub_wake(h, 0);
	}
	send_routes(link);
}

void
bk_hub_owners_down(struct bk_hub_link *link)
{
	struct bk_hub *h = link->hub;
	struct bk_hub_link *other = default_link(h);
	struct bk_hub_route *r;
	struct bk_hub_route *next;

	if (link->owners_query != NULL) {
		bk_hub_call_free(h, link->owners_query);
		bk_hub_progress_probe_ended(link);
	}
	link->moved_at = link->paused_at = 0;
	link->announced = false;
	link->features = 0;
	link->compression = BK_COMPRESSION_OFF;
	link->consumes = 0;
	link->round_trip = 0;
	for (r = LIST_FIRST(&link->routes); r != NULL; r = next) {
		next = LIST_NEXT(r, of_link);
		bk_hub_route_set_owner(r,
		    r == h->any ||
			    (h->region == BK_REGION_JAVA && r != link->own) ?
			other :
			link);
	}
	bk_hub_owners_schedule(h);
}
