/*
 * hub_publish.c - publishes messages.
 *
 * Each message is copied and kept until its response arrives. It carries a
 * sequence number per topic, so that hub-relay can discard duplicates.
 *
 * A hash table has one 64-bit value for each topic hash. The high bits are the
 * last sequence number assigned, and the low 16 bits count the unacknowledged
 * messages. Topics with the same hash share one sequence, which is harmless.
 */
#include "client/hub/hub_impl.h"

#include <assert.h>
#include <errno.h>
#include <sodium.h>
#include <string.h>

/* number of bits for a topic's count of unacknowledged messages; the count can
 * reach BK_HUB_WINDOW */
#define PENDING_BITS 16
#define PENDING_MASK ((UINT64_C(1) << PENDING_BITS) - 1)
/* width of the random id that identifies this publisher; 56 bits fit into an
 * 8-byte varint */
#define PRODUCER_BITS 56

static_assert(BK_HUB_WINDOW <= PENDING_MASK,
    "the window must fit into PENDING_BITS");

/* The functions below assign sequence numbers to published messages. */

int
bk_hub_publish_number(struct bk_hub *h, struct bk_hub_call *c, uint64_t hash)
{
	struct bk_hub_slot *slot;

	c->publish.number = 0;
	if (h->region != BK_REGION_NATIVE)
		return (0);
	slot = bk_hub_table_find(&h->numbers, hash, NULL);
	if (slot == NULL)
		slot = bk_hub_table_add(&h->numbers, hash);
	if (slot == NULL)
		return (-1);
	slot->value += PENDING_MASK + 1 + 1;
	c->publish.hash = hash;
	c->publish.number = slot->value >> PENDING_BITS;
	return (0);
}

static bool
has_pending_predecessor(const struct bk_hub *h, const struct bk_hub_call *c)
{
	const struct bk_hub_slot *slot =
	    bk_hub_table_find(&h->numbers, c->publish.hash, NULL);
	uint64_t responded =
	    (slot->value >> PENDING_BITS) - (slot->value & PENDING_MASK);

	return (c->publish.number > responded + 1);
}

void
bk_hub_publish_reset(struct bk_hub *h)
{
	bk_hub_table_fini(&h->numbers);
	randombytes_buf(&h->producer, sizeof(h->producer));
	h->producer = h->producer >> (64 - PRODUCER_BITS) | 1;
}

/* The functions below queue, send and complete publish requests. */

static bool
is_full(const struct bk_hub *h, size_t size)
{
	return (h->pending >= h->window_messages ||
	    (h->pending > 0 && h->pending_bytes + size > h->window_bytes));
}

static int
fill(struct bk_hub_call *c, struct bk_bytes topic, struct bk_bytes body,
    struct bk_bytes header)
{
	uint8_t *p =
	    bk_buf_reserve(&c->content, topic.len + body.len + header.len);

	if (p == NULL)
		return (-1);
	memcpy(p, topic.data, topic.len);
	p += topic.len;
	if (body.len > 0)
		memcpy(p, body.data, body.len);
	if (header.len > 0)
		memcpy(p + body.len, header.data, header.len);
	bk_buf_commit(&c->content, topic.len + body.len + header.len);
	c->topic_len = topic.len;
	c->body_len = body.len;
	return (0);
}

int
bk_hub_publish(struct bk_hub *h, struct bk_bytes topic, struct bk_bytes body,
    struct bk_bytes header, void *tag)
{
	size_t size = topic.len + body.len + header.len;
	struct bk_hub_route *route;
	struct bk_hub_call *c;
	uint64_t hash;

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
	c = bk_hub_call_alloc(h, BK_CALL_PUBLISH);
	if (c == NULL)
		goto nomem;
	c->publish.tag = tag;
	route = bk_hub_route_of(h, topic, &hash);
	if (route == NULL || fill(c, topic, body, header) == -1 ||
	    bk_hub_publish_number(h, c, hash) == -1) {
		bk_hub_call_free(h, c);
		goto nomem;
	}
	h->pending++;
	h->pending_bytes += size;
	bk_hub_route_add(route, c);
	return (0);
nomem:
	errno = ENOMEM;
	return (-1);
}

int
bk_hub_publish_send(struct bk_hub_call *c, struct bk_buf *out)
{
	struct bk_hub *h = c->route->hub;
	struct bk_hub_request *r = &h->publish;
	const uint8_t *p = bk_buf_head(&c->content);
	size_t len = bk_buf_len(&c->content);

	bk_hub_redirect_annotate(c->route, r);
	r->txn_id = c->txn;
	r->topic = (struct bk_bytes){p, c->topic_len};
	r->message.body = (struct bk_bytes){p + c->topic_len, c->body_len};
	len -= c->topic_len + c->body_len;
	r->message.header =
	    (struct bk_bytes){len > 0 ? p + c->topic_len + c->body_len : NULL,
		len};
	r->number = c->publish.number;
	r->producer = r->number != 0 ? h->producer : 0;
	r->follows = r->number != 0 && has_pending_predecessor(h, c);
	return (bk_hub_request_encode(r, out));
}

void
bk_hub_published(struct bk_hub *h, struct bk_hub_call *c, enum bk_status status,
    uint64_t id)
{
	void *tag = c->publish.tag;
	struct bk_hub_slot *slot;

	h->pending--;
	h->pending_bytes -= bk_buf_len(&c->content);
	if (c->publish.number != 0) {
		slot = bk_hub_table_find(&h->numbers, c->publish.hash, NULL);
		/* Decrement the topic's count of unacknowledged messages. The
		 * topic may be missing from the table, which is cleared when
		 * the client connects to the hubs of a different region. */
		if (slot != NULL && (slot->value & PENDING_MASK) > 0)
			slot->value--;
	}
	bk_hub_call_free(h, c);
	h->events.published(h->arg, tag, status, id);
}

/* Call writable() only once a quarter of the publish window is free. Otherwise
 * it would be called for every acknowledged message. */
void
bk_hub_publish_notify_capacity(struct bk_hub *h)
{
	if (!h->starved || h->pending > h->window_messages / 4 * 3 ||
	    h->pending_bytes > h->window_bytes / 4 * 3)
		return;
	h->starved = false;
	h->events.writable(h->arg);
}
