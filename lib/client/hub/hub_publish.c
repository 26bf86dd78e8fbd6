/*
 * hub_publish.c - publishes messages.
 *
 * Each message is copied and kept until its response arrives. It carries a
 * sequence number per topic, so that hub-relay can discard duplicates.
 *
 * A message joins the last request of its route if that request has the same
 * topic and due time, and has not been sent. If the hub does not support such
 * batches, each message is sent as a request of its own.
 *
 * A hash table has one 64-bit value for each topic hash. The high bits are the
 * last sequence number assigned, and the low 16 bits count the unacknowledged
 * messages. Topics with the same hash share one sequence, which is harmless.
 */
#include "client/hub/hub_impl.h"

#include "loop/conn/conn.h"
#include "wire/hedwig/hedwig_publish.h"

#include <assert.h>
#include <errno.h>
#include <sodium.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>

/* Width of the bit field that counts a topic's unacknowledged messages. It must
 * be able to hold BULK_WINDOW. */
#define PENDING_BITS 16
#define PENDING_MASK ((UINT64_C(1) << PENDING_BITS) - 1)
/* width of the random id that identifies this publisher; 56 bits fit into an
 * 8-byte varint */
#define PRODUCER_BITS 56
/* h->numbers holds one value per topic: the last sequence number in the high
 * bits, and the count of unacknowledged messages in the low bits. Adding this
 * constant to such a value increments both. */
#define ONE_MESSAGE (PENDING_MASK + 1 + 1)
/* limit on the size in bytes of a PUBLISH request that carries several
 * messages */
#define BATCH_BYTES 65536
/* If bk_hub_publish_more() gets at least this many messages, it allocates the
 * memory for a full batch at once. */
#define LONG_RUN 128
/* A batch of at least this many bytes is not copied to the connection's queue. */
#define SHARE_MIN 16384

/* limit on unacknowledged messages after bk_hub_allow_bulk_window() */
#define BULK_WINDOW 65535

static_assert(BK_HUB_WINDOW <= BULK_WINDOW && BULK_WINDOW <= PENDING_MASK,
    "the window must fit into PENDING_BITS");

/* The content of a request, which the request shares with the output queues of
 * connections. A request may fail or be resent while it is still in a queue. */
struct bk_hub_shared_content {
	unsigned refs;
	uint8_t *data;
};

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
	c->publish.hash = hash;
	c->publish.number = (slot->value >> PENDING_BITS) + 1;
	slot->value += ONE_MESSAGE * c->publish.count;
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
	/* The margin allows for slow transfers, during which the timeout does not run. */
	if (h->timeout > BK_HUB_PRODUCER_EXPIRY_S * BK_SECOND / 2)
		h->producer |= BK_HUB_PRODUCER_WAITS;
}

/* The functions below send a batch without copying it. */

static void
release_content(void *arg)
{
	struct bk_hub_shared_content *shared = arg;

	if (--shared->refs > 0)
		return;
	free(shared->data);
	free(shared);
}

/* Give up the request's shared content, and continue with `content`. */
static void
replace_shared(struct bk_hub_call *c, struct bk_buf content)
{
	release_content(c->publish.shared);
	c->publish.shared = NULL;
	c->content = content;
}

/* Make the content of a request safe to change. Return -1 if out of memory. */
static int
unshare_content(struct bk_hub_call *c)
{
	struct bk_buf copy = {0};

	if (c->publish.shared == NULL)
		return (0);
	if (bk_buf_put(&copy, bk_buf_head(&c->content),
		bk_buf_len(&c->content)) == -1)
		return (-1);
	replace_shared(c, copy);
	return (0);
}

void
bk_hub_publish_free(struct bk_hub_call *c)
{
	if (c->publish.tags.data != NULL)
		bk_buf_fini(&c->publish.tags);
	if (c->publish.shared != NULL)
		replace_shared(c, (struct bk_buf){0});
}

/* Queue `r`, the request of the call `c`, with a reference to r->more. */
static int
send_shared(struct bk_hub_call *c, const struct bk_hub_request *r,
    struct bk_hub_link *link)
{
	struct bk_hub_shared_content *shared = c->publish.shared;
	struct bk_buf *out = bk_hub_link_out(link);
	size_t before = bk_buf_len(out);

	if (shared == NULL) {
		if ((shared = malloc(sizeof(*shared))) == NULL)
			return (-1);
		*shared = (struct bk_hub_shared_content){1, c->content.data};
		c->publish.shared = shared;
	}
	if (bk_hub_publish_head_encode(r, out) == -1)
		return (-1);
	shared->refs++;
	if (bk_conn_out_ref(link->dialer.conn, r->more, release_content,
		shared) == 0)
		return (0);
	shared->refs--;
	out->end = out->start + before;
	return (-1);
}

/* The functions below queue, send and complete publish requests. */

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

static struct bk_bytes
items_of(const struct bk_hub_call *c)
{
	return ((struct bk_bytes){bk_buf_head(&c->content) + c->topic_len,
	    bk_buf_len(&c->content) - c->topic_len});
}

/* Allocate a PUBLISH request that holds one message and has no sequence number
 * yet. Return NULL if out of memory. */
static struct bk_hub_call *
call_new(struct bk_hub *h, struct bk_bytes topic, struct bk_bytes body,
    struct bk_bytes header, void *tag)
{
	struct bk_hub_call *c = bk_hub_call_alloc(h, BK_CALL_PUBLISH);

	if (c == NULL)
		return (NULL);
	c->topic_len = topic.len;
	c->publish.tag = tag;
	c->publish.tags = (struct bk_buf){0};
	c->publish.shared = NULL;
	c->publish.count = 1;
	c->publish.open = true;
	if (bk_buf_put(&c->content, topic.data, topic.len) == 0 &&
	    bk_hub_item_put(&c->content, body, header) == 0)
		return (c);
	bk_hub_call_free(h, c);
	return (NULL);
}

static bool
has_space(const struct bk_hub_call *c, size_t size)
{
	return (
	    bk_buf_len(&c->content) + BK_HUB_ITEM_HEAD + size <= BATCH_BYTES);
}

/* Return whether a message for `topic`, with `size` bytes of body and header,
 * can be added to the request `c`. `c` may be NULL. */
static bool
can_join(const struct bk_hub_call *c, struct bk_bytes topic,
    struct bk_hub_due due, size_t size)
{
	return (c != NULL && c->kind == BK_CALL_PUBLISH && c->publish.open &&
	    c->route != NULL && TAILQ_NEXT(c, next) == NULL &&
	    c->publish.count < BK_HUB_PUBLISH_MAX && has_space(c, size) &&
	    c->publish.due.kind == due.kind && c->publish.due.ms == due.ms &&
	    bk_bytes_equal(topic,
		(struct bk_bytes){bk_buf_head(&c->content), c->topic_len}));
}

/* Record that `n` messages were appended to the PUBLISH request `c`. Add them
 * to its message count, and reserve the topic's next `n` sequence numbers for
 * them. */
static void
count_joined(struct bk_hub *h, struct bk_hub_call *c, size_t n)
{
	c->publish.count += (uint32_t)n;
	if (c->publish.number != 0)
		bk_hub_table_find(&h->numbers, c->publish.hash, NULL)->value +=
		    ONE_MESSAGE * n;
	h->newest = c;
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
	count_joined(h, c, 1);
	return (0);
}

/* Add a message to the queued PUBLISH request for its topic if possible, or
 * else queue a new request. Return 0, or -1 if out of memory. */
static int
enqueue(struct bk_hub *h, struct bk_bytes topic, struct bk_bytes body,
    struct bk_bytes header, struct bk_hub_due due, void *tag)
{
	struct bk_hub_route *route;
	struct bk_hub_call *c;
	uint64_t hash;

	/* Try the previous message's request first. Consecutive messages for
	 * one topic then avoid hashing the topic name. */
	if (can_join(h->newest, topic, due, body.len + header.len))
		return (join(h, h->newest, body, header, tag));
	if ((route = bk_hub_route_of(h, topic, &hash)) == NULL)
		return (-1);
	c = TAILQ_LAST(&route->calls, bk_hub_calls);
	if (can_join(c, topic, due, body.len + header.len))
		return (join(h, c, body, header, tag));
	if ((c = call_new(h, topic, body, header, tag)) == NULL)
		return (-1);
	c->publish.due = due;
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
	return (bk_hub_publish_at(h, topic, body, header,
	    (struct bk_hub_due){BK_DUE_NOW, 0}, tag));
}

int
bk_hub_publish_at(struct bk_hub *h, struct bk_bytes topic, struct bk_bytes body,
    struct bk_bytes header, struct bk_hub_due due, void *tag)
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
	if (enqueue(h, topic, body, header, due, tag) == -1) {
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
	count_joined(h, c, count);
	return (count);
}

/* Return the value to pass to published() for message `i` of a request. The
 * first message has the index 0. */
static void *
tag_at(const struct bk_hub_call *c, uint32_t i)
{
	void *tag = c->publish.tag;

	if (i > 0)
		memcpy(&tag,
		    bk_buf_head(&c->publish.tags) + (i - 1) * sizeof(tag),
		    sizeof(tag));
	return (tag);
}

struct bk_hub_call *
bk_hub_publish_split(struct bk_hub_call *c)
{
	struct bk_bytes topic, rest;
	struct bk_hub_call *first;
	struct bk_hub_message m;

	assert(c->publish.count > 1);
	if (unshare_content(c) == -1)
		return (NULL);
	topic = bk_hub_call_topic(c);
	rest = items_of(c);
	bk_hub_item_take(&rest, &m);
	first =
	    call_new(c->route->hub, topic, m.body, m.header, c->publish.tag);
	if (first == NULL)
		return (NULL);
	first->tried = c->tried;
	first->queued_at = c->queued_at;
	first->route = c->route;
	first->publish.due = c->publish.due;
	first->publish.hash = c->publish.hash;
	first->publish.number = c->publish.number;
	TAILQ_INSERT_BEFORE(c, first, next);

	/* Remove the first message from c->content. That buffer must start with
	 * the topic name, so copy the name again in front of the remaining
	 * messages. */
	bk_buf_consume(&c->content, items_of(c).len - rest.len);
	memcpy(bk_buf_head(&c->content), bk_buf_head(&first->content),
	    topic.len);
	c->publish.tag = tag_at(c, 1);
	bk_buf_consume(&c->publish.tags, sizeof(void *));
	c->publish.count--;
	if (c->publish.number != 0)
		c->publish.number++;
	return (first);
}

int
bk_hub_publish_send(struct bk_hub_call *c, struct bk_hub_link *link)
{
	struct bk_hub *h = c->route->hub;
	struct bk_hub_request *r = &h->publish;

	assert(c->publish.count > 0 && c->publish.count <= BK_HUB_PUBLISH_MAX);
	c->publish.open = false;
	bk_hub_redirect_annotate(c->route, r);
	r->txn_id = c->txn;
	r->topic = bk_hub_call_topic(c);
	r->more = items_of(c);
	bk_hub_item_take(&r->more, &r->message);
	r->number = c->publish.number;
	r->due = c->publish.due;
	r->producer = r->number != 0 ? h->producer : 0;
	r->follows = r->number != 0 && has_pending_predecessor(h, c);
	r->asks_kept = h->events.not_kept != NULL &&
	    bk_hub_link_has_features(c->route->link);
	if (r->more.len >= SHARE_MIN)
		return (send_shared(c, r, link));
	return (bk_hub_request_encode(r, bk_hub_link_out(link)));
}

/* Subtract a finished request's messages from the totals of unacknowledged
 * messages, so that more messages can be published. */
static void
leave_window(struct bk_hub *h, const struct bk_hub_call *c)
{
	size_t count = c->publish.count;
	size_t bytes =
	    items_of(c).len + count * c->topic_len - count * BK_HUB_ITEM_HEAD;
	struct bk_hub_slot *slot;

	assert(h->pending >= count && h->pending_bytes >= bytes);
	h->pending -= count;
	h->pending_bytes -= bytes;
	if (c->publish.number == 0)
		return;
	/* The topic may be missing from the table, which is cleared when the
	 * client connects to the hubs of a different region. */
	slot = bk_hub_table_find(&h->numbers, c->publish.hash, NULL);
	if (slot != NULL && (slot->value & PENDING_MASK) >= count)
		slot->value -= count;
}

/* Return the message id that the response `r` reports for message `i` of its
 * request. Return 0 if `r` is NULL or has no such id. */
static uint64_t
id_at(const struct bk_hub_response *r, uint32_t i)
{
	if (r == NULL)
		return (0);
	if (r->ids.len == 0)
		return (r->id != 0 ? r->id + i : 0);
	if (i >= r->ids.len / sizeof(uint64_t))
		return (0);
	return (bk_be64_get(r->ids.data + i * sizeof(uint64_t)));
}

/* Return whether the messages of a request have consecutive tags. */
static bool
has_consecutive_tags(const struct bk_hub_call *c)
{
	for (uint32_t i = 1; i < c->publish.count; i++)
		if ((uintptr_t)tag_at(c, i) != (uintptr_t)c->publish.tag + i)
			return (false);
	return (true);
}

void
bk_hub_published(struct bk_hub *h, struct bk_hub_call *c, enum bk_status status,
    const struct bk_hub_response *r)
{
	leave_window(h, c);
	if (h->allows_bulk_window && status == BK_OK && c->publish.count > 1)
		h->window_messages = BULK_WINDOW;
	if (r != NULL && r->not_kept && h->events.not_kept != NULL) {
		h->events.not_kept(h->arg, bk_hub_call_topic(c));
		h->events.not_kept = NULL;
	}
	if (h->events.published_run != NULL && status == BK_OK && r != NULL &&
	    r->id != 0 && r->ids.len == 0 && has_consecutive_tags(c))
		h->events.published_run(h->arg, (uintptr_t)c->publish.tag,
		    c->publish.count, r->id);
	else
		for (uint32_t i = 0; i < c->publish.count; i++)
			h->events.published(h->arg, tag_at(c, i), status,
			    id_at(r, i));
	bk_hub_call_free(h, c);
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
