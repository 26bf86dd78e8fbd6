/*
 * links.c - connects each local shard to its counterpart in every remote
 * region.
 *
 * Each local shard replicates from the remote hub that owns the shard with the
 * same number. Several times a second, this file compares each shard's stream
 * with the remote region's newest list of shard owners. When the owner changes
 * or a connection ends, the old stream is dropped before a new one starts. Late
 * frames of an old stream are recognized by their transaction id.
 */
#include "hub-relay/region/links_impl.h"

#include "base/xalloc.h"
#include "connect/hubs.h"
#include "hub-relay/ownership/ownership.h"
#include "hub-relay/region/link_reason.h"
#include "hub-relay/region/replication.h"
#include "hub-relay/shard/shard.h"
#include "wire/hedwig/hedwig_regions.h"

#include <bsd/string.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>

#define TICK (200 * BK_MS)
/* Delay before replication is retried after a temporary error. */
#define RETRY_DELAY BK_SECOND
/* Delay before replication is retried after the remote hub refused it. */
#define REFUSED_DELAY (10 * BK_SECOND)
/* A list of shard owners is ignored if its version is lower than that of the
 * current list. After this many such lists in a row, the hub accepts the lower
 * version, because the remote region was probably recreated or restored. */
#define OLDER_MAX 5
/* The id of the first replication stream. A stream's transaction id is derived
 * from its stream id. Starting this high keeps those transaction ids distinct
 * from the ones that hubs of the same region use, which are PEERS_HEARTBEAT and
 * the shard numbers. */
#define FIRST_STREAM_ID (UINT64_C(1) << 20)
#define SHARD_BITS 16
/* A link is not up if the remote region has not connected to fetch its backlog for
 * this long. The time exceeds the delays between its attempts. */
#define UNSERVED_MAX_MS 15000
/* Nor is it up if a connection has transferred nothing for several heartbeats. */
#define SILENT_MAX_MS 10000

/* Functions that manage the replication streams. */

static void
on_send(void *arg, struct bk_hub_request *r)
{
	struct stream *s = arg;

	r->txn_id = s->txn_id;
	if (s->link->dialer.conn != NULL)
		link_send(s->link, r);
}

static void
report_refusal(struct region_links *rl, const struct link *k, const char *why)
{
	(void)snprintf(rl->why, sizeof(rl->why), "%s (hub %s)", why,
	    k->address);
	bk_log_ratelimited(&rl->refused, bk_clock_now(), BK_LOG_ERROR,
	    "region %s: cannot replicate from that region: %s (hub %s)",
	    rl->remote->name, link_explain(why), k->address);
}

static void
on_ended(void *arg, enum bk_hub_code code, const char *why)
{
	struct stream *s = arg;
	bool refused = code != BK_HUB_OK && code != BK_HUB_DOWN;

	s->receiver = NULL;
	s->due = bk_clock_now() + (refused ? REFUSED_DELAY : RETRY_DELAY);
	if (refused)
		report_refusal(s->rl, s->link, why);
}

static const struct repl_receiver_events events = {on_send, on_ended};

static void
drop(struct stream *s)
{
	repl_receiver_free(s->receiver);
	s->receiver = NULL;
}

static void
check_stream(struct stream *s, struct shard *ours, int64_t now)
{
	struct region_links *rl = s->rl;
	uint32_t shard = (uint32_t)(s - rl->streams);

	if (s->receiver != NULL && s->link != s->owner)
		drop(s);
	if (s->receiver != NULL || s->owner == NULL ||
	    s->owner->dialer.conn == NULL || now < s->due)
		return;
	s->link = s->owner;
	s->txn_id = rl->links->next_stream_id++ << SHARD_BITS | shard;
	s->receiver = repl_receiver_new(ours, rl->remote, &events, s);
	if (s->receiver == NULL)
		s->due = now + RETRY_DELAY;
}

/* Functions that manage the connections. */

/* Choose the link on which to ask the remote region which hubs own its shards.
 * That link stays open even if no shard uses it. Prefer a link that is
 * connecting, or is connected to a usable hub. Otherwise choose the link whose
 * retry is due first. */
static struct link *
pick_link(const struct region_links *rl)
{
	struct link *k, *best = NULL;

	TAILQ_FOREACH(k, &rl->hubs, next) {
		if (k->dialer.dial != NULL ||
		    (k->dialer.conn != NULL && !k->is_wrong))
			return (k);
		if (best == NULL || k->dialer.due < best->dialer.due)
			best = k;
	}
	return (best);
}

/* Return whether a connected hub may not know the current owners. All hubs are then
 * asked. */
static bool
has_stale_hub(const struct region_links *rl)
{
	const struct link *k;

	TAILQ_FOREACH(k, &rl->hubs, next)
		if (k->is_stale)
			return (true);
	return (false);
}

static void
start_bridge(struct region_links *rl)
{
	if (rl->bridge != NULL)
		return;
	bk_log(BK_LOG_INFO,
	    "region %s: runs Apache Hedwig; replicating through "
	    "subscriptions",
	    rl->remote->name);
	rl->remote->is_apache = true;
	rl->bridge = bridge_new(rl->links->hub, rl->remote);
}

static void
stop_bridge(struct region_links *rl)
{
	bk_log(BK_LOG_INFO,
	    "region %s: no longer runs Apache Hedwig; switching to log "
	    "replication",
	    rl->remote->name);
	bridge_free(rl->bridge);
	rl->bridge = NULL;
	rl->remote->is_apache = false;
}

static void
region_tick(struct region_links *rl, int64_t now)
{
	struct hub *hub = rl->links->hub;
	struct shard *ours;
	const char *address;
	struct link *k, *one;
	bool asks_all = has_stale_hub(rl);
	uint32_t i;

	if (rl->bridge != NULL && bridge_is_obsolete(rl->bridge))
		stop_bridge(rl);
	if (rl->bridge != NULL) {
		bridge_tick(rl->bridge);
		return;
	}
	TAILQ_FOREACH(k, &rl->hubs, next)
		k->shards = 0;
	for (i = 0; i < hub->region.nshards; i++) {
		if (ownership_find(hub->ownership, i, &ours, &address) !=
		    OWNER_SELF)
			continue;
		if (rl->streams[i].owner != NULL)
			rl->streams[i].owner->shards++;
		check_stream(&rl->streams[i], ours, now);
	}
	one = pick_link(rl);
	TAILQ_FOREACH(k, &rl->hubs, next)
		link_tick(k, now, k == one || k->shards > 0 || asks_all);
}

static void
report_unreachable(struct region_links *rl, const struct link *k,
    const char *why)
{
	if (rl->bridge != NULL)
		return;
	(void)snprintf(rl->why, sizeof(rl->why), "%s: %s", k->address, why);
	if (k->shards == 0 && pick_link(rl)->dialer.conn != NULL)
		return;
	/* If the reason differs from the last logged reason, reset the rate
	 * limit so that it is logged at once. */
	if (strncmp(rl->unreachable_reason, why,
		sizeof(rl->unreachable_reason) - 1) != 0)
		rl->unreachable = (struct bk_log_ratelimit){.last = 0};
	(void)strlcpy(rl->unreachable_reason, why,
	    sizeof(rl->unreachable_reason));
	bk_log_ratelimited(&rl->unreachable, bk_clock_now(), BK_LOG_WARNING,
	    "region %s: %s: %s", rl->remote->name, k->address,
	    link_explain(why));
}

void
links_down(struct link *k, const char *why)
{
	struct region_links *rl = k->rl;
	uint32_t i;

	if (why != NULL)
		report_unreachable(rl, k, why);
	for (i = 0; i < rl->links->hub->region.nshards; i++)
		if (rl->streams[i].link == k)
			drop(&rl->streams[i]);
}

/* Functions that handle the responses of remote hubs. */

/* Check the region name and shard layout that a remote hub reported. Return why
 * they prevent replication, or NULL if they match. */
static const char *
check_region(const struct region_links *rl, const struct bk_hub_owners *o)
{
	const struct bk_region *self = &rl->links->hub->region;

	if (!bk_bytes_equal(bk_text_bytes(rl->remote->name), o->region))
		return (LINK_OTHER_NAME);
	if (o->nshards != self->nshards ||
	    memcmp(o->key.data, self->key, sizeof(self->key)) != 0)
		return (LINK_OTHER_SHARDS);
	return (NULL);
}

/* `hubs` lists hub addresses, one per line. Return the link to the address on
 * line `index` (from 0), creating the link if needed. Return NULL if there is
 * no such line, or on an error. */
static struct link *
hub_at(struct region_links *rl, struct bk_bytes hubs, uint16_t index)
{
	const char *at = (const char *)hubs.data, *end = at + hubs.len, *line;

	for (; at < end; at = line + 1) {
		if ((line = memchr(at, '\n', (size_t)(end - at))) == NULL)
			return (NULL);
		if (index-- == 0)
			return (link_get(rl,
			    (struct bk_bytes){(const uint8_t *)at,
				(size_t)(line - at)}));
	}
	return (NULL);
}

static bool
is_owner(const struct link *k)
{
	uint32_t i, n = k->rl->links->hub->region.nshards;

	for (i = 0; i < n; i++)
		if (k->rl->streams[i].owner == k)
			return (true);
	return (false);
}

/* Free the disconnected links to hubs that own no shard. Otherwise links would
 * accumulate as remote hubs restart with new addresses. Links to configured
 * addresses are recreated at the next tick. */
static void
drop_unused_links(struct region_links *rl)
{
	struct link *k, *next;

	TAILQ_FOREACH_SAFE(k, &rl->hubs, next, next)
		if (bk_dialer_is_idle(&k->dialer) && !is_owner(k))
			link_free(k);
}

/* Record which remote hub owns each shard, according to the list `o`. Ignore a
 * list whose version is older than the current one, unless OLDER_MAX such lists
 * arrive in a row. Accept a list with the same version, because it may name
 * owners that the earlier list omitted while they were still opening their
 * shards. */
static void
update_owners(struct region_links *rl, const struct bk_hub_owners *o)
{
	bool is_new = o->version != rl->version;
	struct link *owner;
	uint32_t i;

	if (o->version < rl->version &&
	    (o->is_stale || ++rl->older < OLDER_MAX))
		return;
	rl->older = 0;
	rl->version = o->version;
	for (i = 0; i < o->nshards; i++) {
		owner =
		    hub_at(rl, o->hubs, bk_be16_get(o->owners.data + 2 * i));
		if (is_new || owner != NULL)
			rl->streams[i].owner = owner;
	}
	if (is_new)
		drop_unused_links(rl);
}

/* Return true if a response to BK_HUB_REQ_OWNERS shows that the hub runs Apache
 * Hedwig, which does not know that request. */
static bool
is_apache(const struct bk_hub_response *r)
{
	return (!r->forbidden &&
	    (r->code == BK_HUB_MALFORMED || r->code == BK_HUB_REDIRECT));
}

static bool
receive_owners(struct link *k, const struct bk_hub_response *r)
{
	struct region_links *rl = k->rl;
	struct bk_hub_owners o;
	const char *error;

	if (is_apache(r)) {
		start_bridge(rl);
		/* The region runs Apache Hedwig, so hedwig_bridge.c replicates
		 * from it over separate connections. This connection is not
		 * needed; return false to close it. */
		return (false);
	}
	k->is_refused = r->forbidden;
	if (r->code != BK_HUB_OK)
		return (!k->is_refused);
	if (bk_hub_owners_decode(r->result, &o) != BK_OK)
		return (false);
	error = check_region(rl, &o);
	k->is_wrong = error != NULL;
	if (error == NULL) {
		k->is_stale = o.is_stale;
		update_owners(rl, &o);
		return (true);
	}
	k->dialer.due = bk_clock_now() + REFUSED_DELAY;
	report_refusal(rl, k, error);
	return (true);
}

bool
links_receive(struct link *k, const struct bk_hub_response *r)
{
	struct region_links *rl = k->rl;
	uint32_t shard = r->txn_id & ((1U << SHARD_BITS) - 1);
	struct stream *s;

	if (r->txn_id == 0)
		return (receive_owners(k, r));
	if (shard >= rl->links->hub->region.nshards)
		return (true);
	s = &rl->streams[shard];
	if (s->receiver == NULL || s->txn_id != r->txn_id ||
	    !repl_receiver_receive(s->receiver, r))
		/* Ignore the rest of this frame, because its replication stream
		 * was replaced earlier or has just ended. Return true to keep
		 * the connection open for the other streams. */
		return (true);
	if (repl_receiver_is_full(s->receiver) && !k->is_paused) {
		k->is_paused = true;
		bk_conn_pause(k->dialer.conn, true);
	}
	return (true);
}

void
links_resume(struct links *l)
{
	struct region_links *rl;
	struct link *k;

	LIST_FOREACH(rl, &l->regions, next)
		TAILQ_FOREACH(k, &rl->hubs, next)
			if (k->is_paused) {
				k->is_paused = false;
				k->progressed = bk_clock_now();
				bk_conn_pause(k->dialer.conn, false);
			}
}

/* Functions that add and remove remote regions. */

static void
region_links_free(struct region_links *rl)
{
	uint32_t i;

	bridge_free(rl->bridge);
	for (i = 0; i < rl->links->hub->region.nshards; i++)
		drop(&rl->streams[i]);
	while (!TAILQ_EMPTY(&rl->hubs))
		link_free(TAILQ_FIRST(&rl->hubs));
	LIST_REMOVE(rl, next);
	free(rl->streams);
	free(rl->addresses);
	free(rl);
}

static struct region_links *
region_links_find(const struct links *l, const struct remote *remote)
{
	struct region_links *rl;

	LIST_FOREACH(rl, &l->regions, next)
		if (rl->remote == remote)
			break;
	return (rl);
}

/* Create the state for a remote region. */
static struct region_links *
region_links_new(struct links *l, struct remote *remote)
{
	struct region_links *rl = xcalloc(1, sizeof(*rl));
	uint32_t i, n = l->hub->region.nshards;

	rl->addresses = xstrdup(remote->addresses);
	rl->streams = xcalloc(n, sizeof(*rl->streams));
	for (i = 0; i < n; i++)
		rl->streams[i].rl = rl;
	rl->links = l;
	rl->remote = remote;
	rl->up_at = bk_clock_now();
	/* Assume that the region runs hub-relay until a response shows
	 * otherwise. */
	remote->is_apache = false;
	TAILQ_INIT(&rl->hubs);
	(void)strlcpy(rl->why, "not reached yet", sizeof(rl->why));
	LIST_INSERT_HEAD(&l->regions, rl, next);
	return (rl);
}

static void
add_configured_links(struct region_links *rl)
{
	const char *at = rl->remote->addresses;
	size_t len;

	for (; (len = strcspn(at, "\n")) > 0; at += len + 1)
		(void)link_get(rl, (struct bk_bytes){(const uint8_t *)at, len});
}

/* Return true if the region is still configured with the same addresses. */
static bool
is_current(const struct region_links *rl)
{
	return (rl->remote->is_configured &&
	    strcmp(rl->addresses, rl->remote->addresses) == 0);
}

static bool
is_followed(const struct region_links *rl, uint32_t shard)
{
	const struct repl_receiver *receiver = rl->streams[shard].receiver;

	if (rl->bridge != NULL)
		return (bridge_is_receiving(rl->bridge, shard));
	return (receiver != NULL && repl_receiver_is_open(receiver));
}

/* Return the last time at which all connections in use were known to work. */
static int64_t
last_progress(const struct region_links *rl)
{
	int64_t time = bk_clock_now();
	const struct link *k;

	TAILQ_FOREACH(k, &rl->hubs, next)
		if (k->shards > 0 && k->dialer.conn != NULL && !k->is_paused)
			time = MIN(time, k->progressed);
	return (time);
}

/* Return true if all shards of this hub receive from the region. */
static bool
is_up(const struct region_links *rl)
{
	struct hub *hub = rl->links->hub;
	struct shard *ours;
	const char *address;

	for (uint32_t i = 0; i < hub->region.nshards; i++)
		if (ownership_find(hub->ownership, i, &ours, &address) ==
			OWNER_SELF &&
		    !is_followed(rl, i))
			return (false);
	return (true);
}

static void
tick(void *arg)
{
	struct links *l = arg;
	struct remote *remote;
	struct region_links *rl;

	LIST_FOREACH(remote, &l->hub->remotes->all, next) {
		rl = region_links_find(l, remote);
		if (rl != NULL && !is_current(rl)) {
			region_links_free(rl);
			rl = NULL;
		}
		if (rl == NULL && remote->is_configured)
			rl = region_links_new(l, remote);
		if (rl == NULL)
			continue;
		add_configured_links(rl);
		region_tick(rl, bk_clock_now());
		if (is_up(rl))
			rl->up_at = last_progress(rl);
	}
	bk_timer_set(l->timer, TICK);
}

struct links *
links_new(struct hub *hub)
{
	struct links *l = xcalloc(1, sizeof(*l));

	l->hub = hub;
	l->codec.loop = hub->runtime->loop;
	l->codec.setting = bk_hubs_compression();
	l->next_stream_id = FIRST_STREAM_ID;
	LIST_INIT(&l->regions);
	l->timer = xnonnull(bk_timer_new(hub->runtime->loop, tick, l));
	bk_timer_set(l->timer, 0);
	return (l);
}

void
links_free(struct links *l)
{
	if (l == NULL)
		return;
	while (!LIST_EMPTY(&l->regions))
		region_links_free(LIST_FIRST(&l->regions));
	bk_timer_free(l->timer);
	bk_hub_codec_fini(&l->codec);
	free(l);
}

/* Functions that report the replication status. */

/* Add up the figures of this hub's shards. Return the longest time for which one of
 * them has had a backlog without a stream, in ms. */
static int64_t
count(const struct region_links *rl, struct bk_hub_region_status *state)
{
	struct hub *hub = rl->links->hub;
	int64_t unserved_ms, longest_ms = 0;
	struct shard *ours;
	const char *address;

	for (uint32_t i = 0; i < hub->region.nshards; i++) {
		if (ownership_find(hub->ownership, i, &ours, &address) !=
		    OWNER_SELF)
			continue;
		state->shards++;
		state->followed += is_followed(rl, i);
		unserved_ms =
		    replication_add_status(ours, rl->remote->name, state);
		longest_ms = MAX(longest_ms, unserved_ms);
	}
	return (longest_ms);
}

void
links_put_status(const struct links *l, struct bk_buf *out)
{
	const struct region_links *rl;

	LIST_FOREACH(rl, &l->regions, next) {
		const struct remote *r = rl->remote;
		struct bk_hub_region_status state = {
		    .name = bk_text_bytes(r->name),
		    .received = r->received,
		    .repeated = r->repeated,
		    .sent = r->sent,
		    .lost = r->lost,
		};
		const char *how =
		    rl->bridge != NULL ? bridge_problem(rl->bridge) : rl->why;
		int64_t unserved_ms = count(rl, &state);
		int64_t silent_ms =
		    (bk_clock_now() - last_progress(rl)) / BK_MS;

		if (state.followed < state.shards) {
			state.down_ms = (bk_clock_now() - rl->up_at) / BK_MS;
			if (how[0] == '\0')
				how = "not reached yet";
		} else if (silent_ms >= SILENT_MAX_MS) {
			state.down_ms = silent_ms;
			how = "the region does not respond";
		} else if (unserved_ms >= UNSERVED_MAX_MS) {
			state.down_ms = unserved_ms;
			how = "the region does not fetch its messages";
		} else {
			how = "up";
		}
		state.state = bk_text_bytes(how);
		xcheck(bk_hub_region_status_put(&state, out));
	}
}
