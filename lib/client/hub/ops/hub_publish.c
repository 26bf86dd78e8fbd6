/*
 * hub_publish.c - publishes messages.
 *
 * Each message is copied and kept until its response arrives. It joins the last
 * request of its route if that request has the same topic, flags and due time, and has
 * not been sent. If the hub does not support such batches, each message is sent as a
 * request of its own. A message with a unique id always gets its own request.
 */
#include "client/hub/hub_impl.h"

#include "client/hub/hub_unique.h"
#include "wire/hedwig/hedwig_publish.h"

#include <errno.h>
#include <sodium.h>
#include <string.h>
#include <sys/param.h>

/* limit on the size in bytes of a PUBLISH request that carries several
 * messages */
#define BATCH_BYTES 65536
/* If bk_hub_publish_more() gets at least this many messages, it allocates the
 * memory for a full batch at once. */
#define LONG_RUN 128
/* A message may overtake this many requests of other topics to join a batch. */
#define PASSED_MAX 256

static bool
is_full(const struct bk_hub *h, size_t size)
{
	return (h->pending >= h->window_messages ||
	    (h->pending > 0 && h->pending_bytes + size > h->window_bytes));
}

void
bk_hub_allow_bulk_window(struct bk_hub *h)
{
	h->allows_bulk_window = true;
}

void
bk_hub_allow_growth(struct bk_hub *h, size_t max_bytes)
{
	h->growth.min_bytes = h->window_bytes;
	h->growth.max_bytes = max_bytes;
}

void
bk_hub_set_publish_flags(struct bk_hub *h, unsigned flags)
{
	h->publish_flags = flags;
}

static bool
is_encrypted(struct bk_bytes header)
{
	return (header.len > 0 && bk_hub_header_encrypted(header));
}

static bool
has_space(const struct bk_hub_call *c, size_t size)
{
	return (
	    bk_buf_len(&c->content) + BK_HUB_ITEM_HEAD + size <= BATCH_BYTES);
}

/* Return whether a message can be added to the request `c`, which may be NULL. A hub
 * refuses a request as a whole, so its messages must be alike. */
static bool
can_join(const struct bk_hub_call *c, struct bk_bytes topic,
    struct bk_hub_due due, struct bk_bytes body, struct bk_bytes header)
{
	return (c != NULL && c->kind == BK_CALL_PUBLISH && c->publish.open &&
	    c->route != NULL && c->publish.count < BK_HUB_PUBLISH_MAX &&
	    has_space(c, body.len + header.len) &&
	    c->publish.due.kind == due.kind && c->publish.due.ms == due.ms &&
	    c->publish.flags == c->route->hub->publish_flags &&
	    c->publish.is_encrypted == is_encrypted(header) &&
	    bk_bytes_equal(topic,
		(struct bk_bytes){bk_buf_head(&c->content), c->topic_len}));
}

static int
join(struct bk_hub *h, struct bk_hub_call *c, struct bk_bytes body,
    struct bk_bytes header, void *tag)
{
	uint8_t *p = bk_buf_reserve(&c->publish.tags, sizeof(tag));

	if (p == NULL || bk_hub_item_put(&c->content, body, header) == -1)
		return (-1);
	memcpy(p, &tag, sizeof(tag));
	bk_buf_commit(&c->publish.tags, sizeof(tag));
	bk_hub_batch_joined(h, c, 1);
	return (0);
}

/* Return the request of a route that a message might join, or NULL. Only batches compress
 * well, so if many messages are pending, the search skips the requests of other topics. */
static struct bk_hub_call *
find_batch(const struct bk_hub *h, struct bk_hub_route *route,
    struct bk_bytes topic)
{
	struct bk_hub_call *c = TAILQ_LAST(&route->calls, bk_hub_calls);

	if (h->pending < LONG_RUN || h->region == BK_REGION_JAVA ||
	    (route->link != NULL && route->link->announced ?
		    route->link->compression :
		    h->codec.setting) == BK_COMPRESSION_OFF)
		return (c);
	for (int i = 0;
	     i < PASSED_MAX && c != NULL && c->kind == BK_CALL_PUBLISH &&
	     c->publish.open && !bk_bytes_equal(topic, bk_hub_call_topic(c));
	     i++)
		c = TAILQ_PREV(c, bk_hub_calls, next);
	return (c);
}

/* Add a message to the queued PUBLISH request for its topic if possible, or
 * else queue a new request. Return 0, or -1 if out of memory. */
static int
enqueue(struct bk_hub *h, struct bk_bytes topic, struct bk_bytes body,
    struct bk_bytes header, struct bk_hub_due due, uint64_t key, void *tag)
{
	struct bk_hub_route *route;
	struct bk_hub_call *c;
	uint64_t hash;

	/* Try the previous message's request first. Consecutive messages for
	 * one topic then avoid hashing the topic name. */
	if (key == 0 && can_join(h->newest, topic, due, body, header) &&
	    TAILQ_NEXT(h->newest, next) == NULL)
		return (join(h, h->newest, body, header, tag));
	if ((route = bk_hub_route_of(h, topic, &hash)) == NULL)
		return (-1);
	c = find_batch(h, route, topic);
	if (key == 0 && can_join(c, topic, due, body, header))
		return (join(h, c, body, header, tag));
	if (c != NULL)
		bk_hub_content_trim(h, c);
	if ((c = bk_hub_batch_new(h, topic, body, header, tag)) == NULL)
		return (-1);
	c->publish.due = due;
	c->publish.flags = h->publish_flags;
	c->publish.is_encrypted = is_encrypted(header);
	c->publish.unique_key = key;
	c->publish.open = key == 0;
	if (bk_hub_publish_number(h, c, hash) == -1) {
		bk_hub_call_free(h, c);
		return (-1);
	}
	h->newest = c;
	bk_hub_route_collect(route, c);
	return (0);
}

int
bk_hub_publish(struct bk_hub *h, struct bk_bytes topic, struct bk_bytes body,
    struct bk_bytes header, void *tag)
{
	return (bk_hub_publish_unique(h, topic, body, header,
	    (struct bk_hub_due){BK_DUE_NOW, 0}, 0, tag));
}

uint64_t
bk_hub_unique_key(const char *id)
{
	uint8_t hash[crypto_generichash_BYTES_MIN];

	(void)crypto_generichash(hash, sizeof(hash), (const uint8_t *)id,
	    strlen(id), NULL, 0);
	return (MAX(bk_be64_get(hash) & ~BK_HUB_PRODUCER_WAITS, 1));
}

int
bk_hub_publish_unique(struct bk_hub *h, struct bk_bytes topic,
    struct bk_bytes body, struct bk_bytes header, struct bk_hub_due due,
    uint64_t key, void *tag)
{
	size_t size = topic.len + body.len + header.len;

	if (topic.len == 0 || topic.len > BK_TOPIC_MAX ||
	    body.len > BK_HUB_BODY_MAX || header.len > BK_HUB_HEADER_MAX) {
		errno = EMSGSIZE;
		return (-1);
	}
	if (is_full(h, size)) {
		h->starved = true;
		errno = EAGAIN;
		return (-1);
	}
	if (enqueue(h, topic, body, header, due, key, tag) == -1) {
		errno = ENOMEM;
		return (-1);
	}
	h->pending++;
	h->pending_bytes += size;
	return (0);
}

size_t
bk_hub_publish_more(struct bk_hub *h, const struct bk_bytes *bodies, size_t n,
    struct bk_bytes header, uintptr_t tag)
{
	struct bk_hub_call *c = h->newest;
	size_t count = 0, len = bk_buf_len(&c->content);
	size_t pending_bytes = h->pending_bytes;
	uint8_t *p, *tags;

	if (!c->publish.open || c->route == NULL ||
	    h->pending >= h->window_messages)
		return (0);
	n = MIN(n, BK_HUB_PUBLISH_MAX - c->publish.count);
	n = MIN(n, h->window_messages - h->pending);
	for (; count < n; count++) {
		size_t size = bodies[count].len + header.len;

		if (len + BK_HUB_ITEM_HEAD + size > BATCH_BYTES ||
		    pending_bytes + c->topic_len + size > h->window_bytes)
			break;
		len += BK_HUB_ITEM_HEAD + size;
		pending_bytes += c->topic_len + size;
	}
	if (count == 0)
		return (0);
	/* Allocate a whole batch at once instead of growing it. */
	p = bk_buf_reserve(&c->content,
	    (n >= LONG_RUN ? BATCH_BYTES : len) - bk_buf_len(&c->content));
	tags = bk_buf_reserve(&c->publish.tags, count * sizeof(void *));
	if (p == NULL || tags == NULL)
		return (0);
	for (size_t i = 0; i < count; i++) {
		void *next = (void *)(tag + i);

		p = bk_hub_item_write(p, bodies[i], header);
		memcpy(tags + i * sizeof(next), &next, sizeof(next));
	}
	bk_buf_commit(&c->content, len - bk_buf_len(&c->content));
	bk_buf_commit(&c->publish.tags, count * sizeof(void *));
	h->pending += count;
	h->pending_bytes = pending_bytes;
	bk_hub_batch_joined(h, c, count);
	return (count);
}
