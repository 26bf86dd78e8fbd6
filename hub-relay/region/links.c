/*
 * links.c - which shard follows where.
 *
 * Some times a second each shard of ours is looked at: it follows the hub that has
 * the same shard over there, by the newest map of owners that any hub there gave.
 * When that changes, or a connection ends, the old stream is given up before
 * another begins; what still comes of it is known by its txn id.
 */
#include "hub-relay/region/links_impl.h"

#include "hub-relay/core/region_wire.h"
#include "hub-relay/ownership/ownership.h"
#include "hub-relay/region/replication.h"
#include "hub-relay/shard/shard.h"

#include <bsd/string.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define TICK (200 * BK_MS)
#define AGAIN BK_SECOND          /* after "not now" */
#define REFUSED (10 * BK_SECOND) /* after "no" */
#define OLDER_MAX 5 /* then the region has begun anew, or was restored */
#define FIRST_TURN (UINT64_C(1) << 20) /* peers.h has ids below that */
#define SHARD_BITS 16

/* Streams. */

static void
on_send(void *arg, struct bk_hub_request *r)
{
	struct stream *s = arg;

	r->txn_id = s->txn_id;
	if (s->link->conn != NULL)
		link_send(s->link, r);
}

static void
not_followed(struct side *side, const struct link *k, const char *why)
{
	(void)snprintf(side->why, sizeof(side->why), "%s (hub %s)", why,
	    k->address);
	bk_complain(&side->refused, bk_clock_now(), BK_LOG_ERROR,
	    "region %s: cannot replicate from that region: %s",
	    side->remote->name, side->why);
}

static void
on_ended(void *arg, enum bk_hub_code code, const char *why)
{
	struct stream *s = arg;
	bool refused = code != BK_HUB_OK && code != BK_HUB_DOWN;

	s->follow = NULL;
	s->due = bk_clock_now() + (refused ? REFUSED : AGAIN);
	if (refused)
		not_followed(s->side, s->link, why);
}

static const struct follow_events events = {on_send, on_ended};

static void
drop(struct stream *s)
{
	follow_free(s->follow);
	s->follow = NULL;
}

static void
look_after(struct stream *s, struct shard *ours, int64_t now)
{
	struct side *side = s->side;
	uint32_t shard = (uint32_t)(s - side->streams);

	if (s->follow != NULL && s->link != s->owner)
		drop(s);
	if (s->follow != NULL || s->owner == NULL || s->owner->conn == NULL ||
	    now < s->due)
		return;
	s->link = s->owner;
	s->txn_id = side->links->turn++ << SHARD_BITS | shard;
	s->follow = follow_new(ours, side->remote, &events, s);
	if (s->follow == NULL)
		s->due = now + AGAIN;
}

/* Links. */

/* One that is up, or that should be tried, if only to ask it who there is. At a
 * wrong address we stay only while there is no other to try. */
static struct link *
any(const struct side *side)
{
	struct link *k, *best = NULL;

	TAILQ_FOREACH(k, &side->hubs, next) {
		if (k->dial != NULL || (k->conn != NULL && !k->is_wrong))
			return (k);
		if (best == NULL || k->due < best->due)
			best = k;
	}
	return (best);
}

static void
begin_java(struct side *side)
{
	if (side->java != NULL)
		return;
	bk_log(BK_LOG_INFO,
	    "region %s: runs Apache Hedwig; replicating through "
	    "subscriptions",
	    side->remote->name);
	side->remote->is_apache = true;
	side->java = java_new(side->links->hub, side->remote);
}

static void
end_java(struct side *side)
{
	bk_log(BK_LOG_INFO,
	    "region %s: no longer runs Apache Hedwig; switching to log "
	    "replication",
	    side->remote->name);
	java_free(side->java);
	side->java = NULL;
	side->remote->is_apache = false;
}

static void
side_tick(struct side *side, int64_t now)
{
	struct hub *hub = side->links->hub;
	struct shard *ours;
	const char *address;
	struct link *k, *one;
	uint32_t i;

	if (side->java != NULL && java_is_over(side->java))
		end_java(side);
	if (side->java != NULL) {
		java_tick(side->java);
		return;
	}
	TAILQ_FOREACH(k, &side->hubs, next)
		k->shards = 0;
	for (i = 0; i < hub->region.nshards; i++) {
		if (own_find(hub->own, i, &ours, &address) != OWN_OURS)
			continue;
		if (side->streams[i].owner != NULL)
			side->streams[i].owner->shards++;
		look_after(&side->streams[i], ours, now);
	}
	one = any(side);
	TAILQ_FOREACH(k, &side->hubs, next)
		link_tick(k, now, k == one || k->shards > 0);
}

static void
complain(struct side *side, const struct link *k, const char *why)
{
	if (side->java != NULL)
		return;
	(void)snprintf(side->why, sizeof(side->why), "%s: %s", k->address, why);
	if (k->shards == 0 && any(side)->conn != NULL)
		return;
	/* Another reason is told at once. */
	if (strncmp(side->away_for, why, sizeof(side->away_for) - 1) != 0)
		side->away = (struct bk_complaint){.last = 0};
	(void)strlcpy(side->away_for, why, sizeof(side->away_for));
	bk_complain(&side->away, bk_clock_now(), BK_LOG_WARNING,
	    "region %s: %s", side->remote->name, side->why);
}

void
links_down(struct link *k, const char *why)
{
	struct side *side = k->side;
	uint32_t i;

	if (why != NULL)
		complain(side, k, why);
	for (i = 0; i < side->links->hub->region.nshards; i++)
		if (side->streams[i].link == k)
			drop(&side->streams[i]);
}

/* Answers. */

/* Why regions cannot follow each other, or NULL. */
static const char *
objection(const struct side *side, const struct bk_hub_owners *o)
{
	const struct bk_region *self = &side->links->hub->region;

	if (o->region.len != strlen(side->remote->name) ||
	    memcmp(o->region.data, side->remote->name, o->region.len) != 0)
		return ("the region there has another name");
	if (o->nshards != self->nshards ||
	    memcmp(o->key.data, self->key, sizeof(self->key)) != 0)
		return ("its topics are spread otherwise over its shards");
	return (NULL);
}

/* The hub of that index, or NULL. */
static struct link *
hub_at(struct side *side, struct bk_bytes hubs, uint16_t index)
{
	const char *at = (const char *)hubs.data, *end = at + hubs.len, *line;

	for (; at < end; at = line + 1) {
		if ((line = memchr(at, '\n', (size_t)(end - at))) == NULL)
			return (NULL);
		if (index-- == 0)
			return (link_get(side,
			    (struct bk_bytes){(const uint8_t *)at,
				(size_t)(line - at)}));
	}
	return (NULL);
}

static bool
is_owner(const struct link *k)
{
	uint32_t i, n = k->side->links->hub->region.nshards;

	for (i = 0; i < n; i++)
		if (k->side->streams[i].owner == k)
			return (true);
	return (false);
}

/* Hubs come and go over there, each with an address of its own. Those that the
 * operator named come back with the next tick. */
static void
forget_gone(struct side *side)
{
	struct link *k, *next;

	TAILQ_FOREACH_SAFE(k, &side->hubs, next, next)
		if (k->conn == NULL && k->dial == NULL && !is_owner(k))
			link_free(k);
}

/* A hub that is still opening a shard does not name its owner, and the map has its
 * number already: what is missing comes later under the same. */
static void
learn(struct side *side, const struct bk_hub_owners *o)
{
	bool is_new = o->version != side->version;
	struct link *owner;
	uint32_t i;

	if (o->version < side->version && ++side->older < OLDER_MAX)
		return;
	side->older = 0;
	side->version = o->version;
	for (i = 0; i < o->nshards; i++) {
		owner =
		    hub_at(side, o->hubs, bk_be16_get(o->owners.data + 2 * i));
		if (is_new || owner != NULL)
			side->streams[i].owner = owner;
	}
	if (is_new)
		forget_gone(side);
}

/* Apache's hubs do not know the question. */
static bool
is_apache(const struct bk_hub_response *r)
{
	return (!r->forbidden &&
	    (r->code == BK_HUB_MALFORMED || r->code == BK_HUB_ELSEWHERE));
}

static bool
take_owners(struct link *k, const struct bk_hub_response *r)
{
	struct side *side = k->side;
	struct bk_hub_owners o;
	const char *no;

	if (is_apache(r)) {
		begin_java(side);
		return (false); /* of no use any more */
	}
	k->is_refused = r->forbidden;
	if (r->code != BK_HUB_OK)
		return (!k->is_refused);
	if (bk_hub_owners_decode(r->answer, &o) != BK_OK)
		return (false);
	no = objection(side, &o);
	k->is_wrong = no != NULL;
	if (no == NULL) {
		learn(side, &o);
		return (true);
	}
	k->due = bk_clock_now() + REFUSED;
	not_followed(side, k, no);
	return (true);
}

bool
links_answer(struct link *k, const struct bk_hub_response *r)
{
	struct side *side = k->side;
	uint32_t shard = r->txn_id & ((1U << SHARD_BITS) - 1);
	struct stream *s;

	if (r->txn_id == 0)
		return (take_owners(k, r));
	if (shard >= side->links->hub->region.nshards)
		return (true);
	s = &side->streams[shard];
	if (s->follow == NULL || s->txn_id != r->txn_id ||
	    !follow_answer(s->follow, r))
		return (true); /* of a former one, or the last of this */
	if (follow_is_full(s->follow) && !k->is_paused) {
		k->is_paused = true;
		bk_conn_pause(k->conn, true);
	}
	return (true);
}

void
links_room(struct links *l)
{
	struct side *side;
	struct link *k;

	LIST_FOREACH(side, &l->sides, next)
		TAILQ_FOREACH(k, &side->hubs, next)
			if (k->is_paused) {
				k->is_paused = false;
				k->heard = bk_clock_now();
				bk_conn_pause(k->conn, false);
			}
}

/* Regions come and go. */

static void
side_free(struct side *side)
{
	uint32_t i;

	java_free(side->java);
	for (i = 0; i < side->links->hub->region.nshards; i++)
		drop(&side->streams[i]);
	while (!TAILQ_EMPTY(&side->hubs))
		link_free(TAILQ_FIRST(&side->hubs));
	LIST_REMOVE(side, next);
	free(side->streams);
	free(side->addresses);
	free(side);
}

static struct side *
side_of(const struct links *l, const struct remote *remote)
{
	struct side *side;

	LIST_FOREACH(side, &l->sides, next)
		if (side->remote == remote)
			break;
	return (side);
}

/* NULL when out of memory: at the next tick, then. */
static struct side *
side_new(struct links *l, struct remote *remote)
{
	struct side *side = calloc(1, sizeof(*side));
	uint32_t i, n = l->hub->region.nshards;

	if (side == NULL ||
	    (side->addresses = strdup(remote->addresses)) == NULL ||
	    (side->streams = calloc(n, sizeof(*side->streams))) == NULL) {
		if (side != NULL)
			free(side->addresses);
		free(side);
		return (NULL);
	}
	for (i = 0; i < n; i++)
		side->streams[i].side = side;
	side->links = l;
	side->remote = remote;
	remote->is_apache = false; /* until it says so */
	TAILQ_INIT(&side->hubs);
	(void)strlcpy(side->why, "not reached yet", sizeof(side->why));
	LIST_INSERT_HEAD(&l->sides, side, next);
	return (side);
}

static void
know_addresses(struct side *side)
{
	const char *at = side->remote->addresses;
	size_t len;

	for (; (len = strcspn(at, "\n")) > 0; at += len + 1)
		(void)link_get(side,
		    (struct bk_bytes){(const uint8_t *)at, len});
}

/* Whether the operator still means these hubs. */
static bool
is_meant(const struct side *side)
{
	return (side->remote->is_named &&
	    strcmp(side->addresses, side->remote->addresses) == 0);
}

static void
tick(void *arg)
{
	struct links *l = arg;
	struct remote *remote;
	struct side *side;

	LIST_FOREACH(remote, &l->hub->remotes->all, next) {
		side = side_of(l, remote);
		if (side != NULL && !is_meant(side)) {
			side_free(side);
			side = NULL;
		}
		if (side == NULL && remote->is_named)
			side = side_new(l, remote);
		if (side == NULL)
			continue;
		know_addresses(side);
		side_tick(side, bk_clock_now());
	}
	bk_timer_set(l->timer, TICK);
}

struct links *
links_new(struct hub *hub)
{
	struct links *l = calloc(1, sizeof(*l));

	if (l == NULL)
		return (NULL);
	l->hub = hub;
	l->turn = FIRST_TURN;
	LIST_INIT(&l->sides);
	if ((l->timer = bk_timer_new(hub->session->loop, tick, l)) == NULL) {
		free(l);
		return (NULL);
	}
	bk_timer_set(l->timer, 0);
	return (l);
}

void
links_free(struct links *l)
{
	if (l == NULL)
		return;
	while (!LIST_EMPTY(&l->sides))
		side_free(LIST_FIRST(&l->sides));
	bk_timer_free(l->timer);
	free(l);
}

/* Figures. */

static void
count(const struct side *side, struct bk_relay_state *state)
{
	struct hub *hub = side->links->hub;
	struct shard *ours;
	const char *address;
	int64_t lag;
	uint32_t i;

	for (i = 0; i < hub->region.nshards; i++) {
		if (own_find(hub->own, i, &ours, &address) != OWN_OURS)
			continue;
		state->shards++;
		state->followed += side->java != NULL ?
		    java_is_heard(side->java, i) :
		    side->streams[i].follow != NULL &&
			follow_is_open(side->streams[i].follow);
		lag = replication_lag_ms(ours, side->remote->name);
		if (lag > state->lag_ms)
			state->lag_ms = lag;
	}
}

int
links_states(const struct links *l, struct bk_buf *out)
{
	const struct side *side;

	LIST_FOREACH(side, &l->sides, next) {
		const struct remote *r = side->remote;
		struct bk_relay_state state = {
		    .name = {(const uint8_t *)r->name, strlen(r->name)},
		    .received = r->received,
		    .repeated = r->repeated,
		    .sent = r->sent,
		    .lost = r->lost,
		};
		const char *how =
		    side->java != NULL ? java_trouble(side->java) : side->why;

		count(side, &state);
		if (state.followed == state.shards)
			how = "up";
		else if (how[0] == '\0')
			how = "not reached yet";
		state.state =
		    (struct bk_bytes){(const uint8_t *)how, strlen(how)};
		if (bk_relay_state_put(&state, out) == -1)
			return (-1);
	}
	return (0);
}
