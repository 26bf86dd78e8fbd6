/*
 * hub_java.c - routing for regions of Apache's Java hubs.
 *
 * A Java hub cannot list which hub owns which topic. A topic's first request
 * therefore goes to any hub, and the client follows the redirects as Apache's
 * clients do.
 */
#include "client/hub/hub_impl.h"

#include <string.h>

#define REDIRECTS 2 /* limit on consecutive redirects, as in Apache's clients */
#define TCP "tcp://"

struct bk_hub_route *
bk_hub_topic_route(struct bk_hub *h, struct bk_bytes topic)
{
	uint64_t hash = bk_hash_keyed(h->key, topic);
	struct bk_hash_slot *slot = NULL;
	struct bk_hub_route *r;

	while ((slot = bk_hash_table_find(&h->topics, hash, slot)) != NULL) {
		r = slot->item;
		if (r->topic_len == topic.len &&
		    memcmp(r->topic, topic.data, topic.len) == 0)
			return (r);
	}
	r = bk_hub_route_new(h, topic);
	if (r == NULL)
		return (NULL);
	slot = bk_hash_table_add(&h->topics, hash);
	if (slot == NULL) {
		bk_hub_route_free(r);
		return (NULL);
	}
	slot->item = r;
	bk_hub_route_link(r, h->any->link);
	return (r);
}

/* Return the link for a redirect target, "HOST:PORT" or "HOST:PORT:TLSPORT".
 * Return NULL if the target is malformed. */
static struct bk_hub_link *
link_of(struct bk_hub *h, struct bk_bytes text)
{
	char address[300] = TCP;
	const uint8_t *colon;
	size_t len = text.len;

	colon = text.len > 0 ? memchr(text.data, ':', text.len) : NULL;
	if (colon == NULL)
		return (NULL);
	colon =
	    memchr(colon + 1, ':', text.len - (size_t)(colon + 1 - text.data));
	if (colon != NULL)
		len = (size_t)(colon - text.data);
	if (len > sizeof(address) - strlen(TCP))
		return (NULL);
	memcpy(address + strlen(TCP), text.data, len);
	return (bk_hub_link_get(h,
	    (struct bk_bytes){(uint8_t *)address, strlen(TCP) + len}));
}

/* Handle a redirect. With hub-relay, ask again which hub owns each shard. With
 * a Java hub, record the hub that the redirect names. All requests in flight
 * get the same redirect, so only the first one is recorded. */
void
bk_hub_redirected(struct bk_hub_route *r, struct bk_hub_link *from,
    const struct bk_hub_response *response)
{
	if (r->hub->region == BK_REGION_NATIVE) {
		bk_hub_owners_schedule(r->hub);
		return;
	}
	if (r->link != from || r->target != NULL)
		return;
	r->target = link_of(r->hub, response->text);
	r->tried = from;
	r->redirects++;
}

struct bk_hub_link *
bk_hub_redirect_take(struct bk_hub_route *r)
{
	struct bk_hub_link *target = r->target;

	if (target == NULL)
		return (NULL);
	r->target = NULL;
	if (r->redirects > REDIRECTS) {
		r->redirects = 0;
		bk_hub_route_link(r, r->hub->any->link);
		return (NULL);
	}
	return (target);
}

void
bk_hub_redirect_annotate(const struct bk_hub_route *r,
    struct bk_hub_request *request)
{
	request->take_ownership = r->redirects > 0;
	request->ntried = r->redirects > 0;
	if (!request->take_ownership)
		return;
	request->tried.data = (const uint8_t *)r->tried->address + strlen(TCP);
	request->tried.len = strlen(r->tried->address) - strlen(TCP);
}
