/*
 * hub_reroute.c - redistributes the pending requests over new routes. That is
 * needed when the client learns the type of the hubs or their number of shards, and
 * when either changes.
 */
#include "client/hub/hub_impl.h"

#include <stdlib.h>
#include <string.h>

/* Move each pending request from the queue `from` to the queue that now serves
 * its topic. If memory runs out, the request fails, and its callback runs later
 * from the event loop. */
static void
move_calls(struct bk_hub_route *from)
{
	struct bk_hub *h = from->hub;
	struct bk_hub_route *to;
	struct bk_hub_call *c;
	uint64_t hash;

	while ((c = TAILQ_FIRST(&from->calls)) != NULL) {
		hash = 0;
		if (c->kind == BK_CALL_OTHER &&
		    bk_hub_types[c->other.request->type].destination ==
			BK_TO_SHARD)
			to = bk_hub_route_of_shard(h, c->other.request->shard);
		else
			to = bk_hub_route_of(h, bk_hub_call_topic(c), &hash);
		if (to == NULL ||
		    (c->kind == BK_CALL_PUBLISH &&
			bk_hub_publish_number(h, c, hash) == -1)) {
			bk_hub_call_fail(h, c, BK_ENOMEM);
			continue;
		}
		bk_hub_route_remove(c);
		bk_hub_route_add(to, c);
	}
}

static void
move_subs(struct bk_hub_route *from)
{
	struct bk_hub_route *to;
	struct bk_hub_sub *s;
	uint64_t hash;

	while ((s = TAILQ_FIRST(&from->queued)) != NULL ||
	    (s = TAILQ_FIRST(&from->active)) != NULL) {
		to = bk_hub_route_of(from->hub, bk_hub_sub_topic(s), &hash);
		/* If there is no memory for the topic's own request queue, use
		 * the default hub's queue. */
		bk_hub_sub_move(s, to != NULL ? to : from->hub->any);
		bk_hub_route_send(s->route);
	}
	while (from->idle.count > 0)
		if ((s = bk_hub_idle_unpark_first(from)) != NULL)
			bk_hub_route_send(s->route);
}

static void
reroute(struct bk_hub_route *from)
{
	bk_hub_route_set_owner(from, NULL);
	move_calls(from);
	move_subs(from);
}

static void
change_region(struct bk_hub *h, enum bk_hub_region region,
    struct bk_hub_route **shards, uint32_t nshards)
{
	struct bk_hub_route **old_shards = h->shards;
	struct bk_hash_table old_topics = h->topics;
	uint32_t old_nshards = h->nshards;

	h->region = region;
	h->shards = shards;
	h->nshards = nshards;
	h->topics = (struct bk_hash_table){0};
	h->version = 0;
	bk_hub_publish_reset(h);
	reroute(h->start);
	for (uint32_t i = 0; i < old_nshards; i++) {
		reroute(old_shards[i]);
		bk_hub_route_free(old_shards[i]);
	}
	for (size_t i = 0; i < old_topics.cap; i++) {
		if (old_topics.slots[i].hash == 0)
			continue;
		reroute(old_topics.slots[i].item);
		bk_hub_route_free(old_topics.slots[i].item);
	}
	free(old_shards);
	bk_hash_table_fini(&old_topics);
}

int
bk_hub_region_ours(struct bk_hub *h, const struct bk_hub_owners *o)
{
	struct bk_hub_route **shards =
	    calloc(o->nshards, sizeof(struct bk_hub_route *));

	if (shards == NULL)
		return (-1);
	for (uint32_t i = 0; i < o->nshards; i++) {
		shards[i] = bk_hub_route_new(h, (struct bk_bytes){NULL, 0});
		if (shards[i] != NULL) {
			/* A backup without a region is restored as a new one. */
			shards[i]->restore.is_used =
			    h->region == BK_REGION_NATIVE;
			continue;
		}
		while (i > 0)
			bk_hub_route_free(shards[--i]);
		free(shards);
		return (-1);
	}
	memcpy(h->region_key, o->key.data, sizeof(h->region_key));
	change_region(h, BK_REGION_NATIVE, shards, o->nshards);
	return (0);
}

void
bk_hub_region_java(struct bk_hub *h)
{
	if (h->region != BK_REGION_JAVA)
		change_region(h, BK_REGION_JAVA, NULL, 0);
}
