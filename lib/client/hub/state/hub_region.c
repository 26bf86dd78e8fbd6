/*
 * hub_region.c - maps each topic to a route, which is a queue of requests that
 * go to the same hub.
 *
 * With hub-relay there is one route per shard, and with Apache's Java hubs one
 * per topic. Until the client knows the type of the hubs, all requests wait in
 * a single route.
 */
#include "client/hub/hub_impl.h"

#include "base/restore_id.h"

#include <stdlib.h>

bool
bk_hub_is_apache(const struct bk_hub *h)
{
	return (h->region == BK_REGION_JAVA);
}

const char *
bk_hub_reset_cause(const struct bk_hub *h)
{
	if (h->restore_id == 0)
		return (NULL);
	return (bk_restore_id_is_new(h->restore_id) ?
		"the cluster was replaced by a new one" :
		"the cluster was restored from a backup");
}

bool
bk_hub_is_remote(const struct bk_hub *h, struct bk_bytes region)
{
	return (h->region == BK_REGION_NATIVE && h->region_name[0] != '\0' &&
	    region.len > 0 &&
	    !bk_bytes_equal(region, bk_text_bytes(h->region_name)));
}

struct bk_hub_route *
bk_hub_route_of(struct bk_hub *h, struct bk_bytes topic, uint64_t *hash)
{
	*hash = 0;
	if (h->region == BK_REGION_UNKNOWN)
		return (h->start);
	if (h->region == BK_REGION_JAVA)
		return (bk_hub_topic_route(h, topic));
	*hash = bk_hash_keyed(h->region_key, topic);
	return (h->shards[*hash % h->nshards]);
}

struct bk_hub_route *
bk_hub_route_of_shard(struct bk_hub *h, uint32_t shard)
{
	if (h->region == BK_REGION_NATIVE)
		return (h->shards[shard % h->nshards]);
	return (h->region == BK_REGION_UNKNOWN ? h->start : h->any);
}

void
bk_hub_each_route(struct bk_hub *h, bk_hub_route_fn *fn, void *arg)
{
	struct bk_hub_link *link;

	fn(h->start, arg);
	fn(h->any, arg);
	for (uint32_t i = 0; i < h->nshards; i++)
		fn(h->shards[i], arg);
	for (size_t i = 0; i < h->topics.cap; i++) {
		if (h->topics.slots[i].hash != 0)
			fn(h->topics.slots[i].item, arg);
	}
	TAILQ_FOREACH(link, &h->links, next) {
		if (link->own != NULL)
			fn(link->own, arg);
	}
}

void
bk_hub_region_fini(struct bk_hub *h)
{
	for (uint32_t i = 0; i < h->nshards; i++)
		bk_hub_route_free(h->shards[i]);
	free(h->shards);
	for (size_t i = 0; i < h->topics.cap; i++) {
		if (h->topics.slots[i].hash != 0)
			bk_hub_route_free(h->topics.slots[i].item);
	}
	bk_hash_table_fini(&h->topics);
	bk_hub_route_free(h->start);
	bk_hub_route_free(h->any);
}
