/*
 * hub_batch.c - numbers, sends and completes PUBLISH requests.
 *
 * Each message carries a sequence number per topic, so that hub-relay can discard
 * duplicates. A hash table has one 64-bit value for each topic hash. The high bits
 * are the last sequence number assigned, and the low 18 bits count the
 * unacknowledged messages. Topics with the same hash share one sequence, which is
 * harmless.
 */
#include "client/hub/hub_impl.h"

#include "base/log/log.h"
#include "wire/hedwig/hedwig_publish.h"
#include "wire/hedwig/hedwig_unique.h"

#include <assert.h>
#include <sodium.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>

/* Width of the bit field that counts a topic's unacknowledged messages. It must
 * be able to hold BK_HUB_LONG_WINDOW. */
#define PENDING_BITS 18
#define PENDING_MASK ((UINT64_C(1) << PENDING_BITS) - 1)
/* width of the random id that identifies this publisher; 56 bits fit into an
 * 8-byte varint */
#define PRODUCER_BITS 56
/* h->numbers holds one value per topic: the last sequence number in the high
 * bits, and the count of unacknowledged messages in the low bits. Adding this
 * constant to such a value increments both. */
#define ONE_MESSAGE (PENDING_MASK + 1 + 1)
/* A batch of at least this many bytes is not copied to the connection's queue. */
#define SHARE_MIN 16384
/* The window grows only on a link whose round trip takes at least this long. It then
 * covers WINDOW_ROUND_TRIPS of them, at the rate of the acknowledgements. */
#define LONG_LINK (20 * BK_MS)
#define WINDOW_ROUND_TRIPS 3
/* The bytes of bookkeeping for a message, here and in the caller. Their sum has the same
 * limit as the size of the messages. */
#define MESSAGE_COST 112

static_assert(BK_HUB_WINDOW <= BK_HUB_BULK_WINDOW &&
	BK_HUB_BULK_WINDOW <= BK_HUB_LONG_WINDOW &&
	BK_HUB_LONG_WINDOW <= PENDING_MASK,
    "the window must fit into PENDING_BITS");

/* The functions below assign sequence numbers to published messages. */

static uint64_t
unique_number(const struct bk_hub *h)
{
	bool waits = (h->producer & BK_HUB_PRODUCER_WAITS) != 0;
	uint64_t number;

	randombytes_buf(&number, sizeof(number));
	return (number % BK_HUB_UNIQUE_WAITS | BK_HUB_UNIQUE |
	    (waits ? BK_HUB_UNIQUE_WAITS : 0));
}

/* Return whether the request's numbers belong to its topic's sequence. */
static bool
is_in_sequence(const struct bk_hub_call *c)
{
	return (c->publish.number != 0 && c->publish.unique_key == 0);
}

int
bk_hub_publish_number(struct bk_hub *h, struct bk_hub_call *c, uint64_t hash)
{
	struct bk_hash_slot *slot;

	if (c->publish.unique_key != 0) {
		c->publish.number = unique_number(h);
		return (0);
	}
	c->publish.number = 0;
	if (h->region != BK_REGION_NATIVE)
		return (0);
	slot = bk_hash_table_find(&h->numbers, hash, NULL);
	if (slot == NULL)
		slot = bk_hash_table_add(&h->numbers, hash);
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
	const struct bk_hash_slot *slot =
	    bk_hash_table_find(&h->numbers, c->publish.hash, NULL);
	uint64_t responded =
	    (slot->value >> PENDING_BITS) - (slot->value & PENDING_MASK);

	return (c->publish.number > responded + 1);
}

void
bk_hub_publish_reset(struct bk_hub *h)
{
	bk_hash_table_fini(&h->numbers);
	randombytes_buf(&h->producer, sizeof(h->producer));
	h->producer = h->producer >> (64 - PRODUCER_BITS) | 1;
	/* The margin allows for slow transfers, during which the timeout does not run. */
	if (h->timeout > BK_HUB_PRODUCER_EXPIRY_S * BK_SECOND / 2)
		h->producer |= BK_HUB_PRODUCER_WAITS;
}

/* The functions below create, send and complete publish requests. */

static struct bk_bytes
items_of(const struct bk_hub_call *c)
{
	return ((struct bk_bytes){bk_buf_head(&c->content) + c->topic_len,
	    bk_buf_len(&c->content) - c->topic_len});
}

struct bk_hub_call *
bk_hub_batch_new(struct bk_hub *h, struct bk_bytes topic, struct bk_bytes body,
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

void
bk_hub_batch_joined(struct bk_hub *h, struct bk_hub_call *c, size_t n)
{
	c->publish.count += (uint32_t)n;
	if (c->publish.number != 0)
		bk_hash_table_find(&h->numbers, c->publish.hash, NULL)->value +=
		    ONE_MESSAGE * n;
	h->newest = c;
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
	if (bk_hub_content_unshare(c) == -1)
		return (NULL);
	topic = bk_hub_call_topic(c);
	rest = items_of(c);
	bk_hub_item_take(&rest, &m);
	first = bk_hub_batch_new(c->route->hub, topic, m.body, m.header,
	    c->publish.tag);
	if (first == NULL)
		return (NULL);
	first->tried = c->tried;
	first->queued_at = c->queued_at;
	first->route = c->route;
	first->publish.due = c->publish.due;
	first->publish.flags = c->publish.flags;
	first->publish.is_encrypted = c->publish.is_encrypted;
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

/* Queue a request in compressed form. Return false if the caller must queue it instead. */
static bool
send_compressed(const struct bk_hub_request *r, struct bk_hub_link *link)
{
	struct bk_hub_codec *codec = &link->hub->codec;
	struct bk_buf *out = bk_hub_link_out(link);
	const size_t start = bk_buf_len(out);
	size_t len = r->message.body.len + r->message.header.len + r->more.len,
	       plain_end;
	uint8_t *copy;

	if (!bk_hub_codec_wants(codec, bk_conn_fd(link->dialer.conn),
		link->compression, len) ||
	    bk_hub_request_encode(r, out) == -1)
		return (false);
	plain_end = out->end;
	bk_hub_codec_compress(codec, out, start);
	len = bk_buf_len(out) - start;
	/* A separate allocation is freed as soon as it has been sent. */
	copy = out->end < plain_end ? malloc(len) : NULL;
	out->end = out->start + start;
	if (copy == NULL)
		return (false);
	memcpy(copy, bk_buf_head(out) + start, len);
	if (bk_conn_out_ref(link->dialer.conn, (struct bk_bytes){copy, len},
		free, copy) == 0)
		return (true);
	free(copy);
	return (false);
}

int
bk_hub_publish_send(struct bk_hub_call *c, struct bk_hub_link *link)
{
	struct bk_hub *h = c->route->hub;
	struct bk_hub_request *r = &h->publish;

	assert(c->publish.count > 0 && c->publish.count <= BK_HUB_PUBLISH_MAX);
	c->publish.open = false;
	bk_hub_content_trim(h, c);
	bk_hub_redirect_annotate(c->route, r);
	r->txn_id = c->txn;
	r->topic = bk_hub_call_topic(c);
	r->more = items_of(c);
	bk_hub_item_take(&r->more, &r->message);
	r->number = c->publish.number;
	r->due = c->publish.due;
	r->producer = is_in_sequence(c) ? h->producer : c->publish.unique_key;
	r->follows = is_in_sequence(c) && has_pending_predecessor(h, c);
	r->publish_flags =
	    bk_hub_link_has_features(c->route->link) ? c->publish.flags : 0;
	r->asks_kept = h->events.not_kept != NULL &&
	    (r->publish_flags & BK_PUB_MUST_KEEP) != 0;
	if (link->compression != BK_COMPRESSION_OFF && send_compressed(r, link))
		return (0);
	if (r->more.len >= SHARE_MIN)
		return (bk_hub_content_send(c, r, link));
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
	struct bk_hash_slot *slot;

	assert(h->pending >= count && h->pending_bytes >= bytes);
	h->pending -= count;
	h->pending_bytes -= bytes;
	if (!is_in_sequence(c))
		return;
	/* The topic may be missing from the table, which is cleared when the
	 * client connects to the hubs of a different region. */
	slot = bk_hash_table_find(&h->numbers, c->publish.hash, NULL);
	if (slot != NULL && (slot->value & PENDING_MASK) >= count)
		slot->value -= count;
}

static size_t
window_for(const struct bk_hub_rate *rate, size_t min, size_t max)
{
	const uint64_t needed = WINDOW_ROUND_TRIPS * bk_hub_rate_get(rate);

	return (MAX(min, (size_t)MIN(needed, max)));
}

void
bk_hub_publish_adapt(struct bk_hub_link *link, const struct bk_hub_call *c)
{
	struct bk_hub *h = link->hub;
	int64_t now;

	if (h->allows_bulk_window && c->publish.count > 1)
		h->window_messages = BK_HUB_BULK_WINDOW;
	if (h->growth.max_bytes == 0 || !bk_hub_link_has_features(link))
		return;
	now = bk_clock_now();
	bk_hub_credit_sample(link, now - c->queued_at);
	h->window_bytes = h->growth.min_bytes;
	if (link->round_trip < LONG_LINK ||
	    bk_addr_unix_path(link->address) != NULL)
		return;
	bk_hub_rate_add(&h->growth.messages, c->publish.count, now,
	    link->round_trip);
	bk_hub_rate_add(&h->growth.bytes,
	    items_of(c).len + c->publish.count * c->topic_len, now,
	    link->round_trip);
	if (c->publish.count > 1)
		h->window_messages =
		    window_for(&h->growth.messages, BK_HUB_BULK_WINDOW,
			MIN(BK_HUB_LONG_WINDOW,
			    (h->growth.max_bytes - 1) / MESSAGE_COST));
	h->window_bytes = window_for(&h->growth.bytes, h->growth.min_bytes,
	    h->growth.max_bytes);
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

/* Return the result of message `i` of a request that has ended with `status`. */
static enum bk_status
status_at(const struct bk_hub_response *r, enum bk_status status, uint32_t i)
{
	const bool was_stored = r != NULL && r->refusal != BK_REFUSAL_NONE &&
	    i < r->ids.len / sizeof(uint64_t);

	return (was_stored ? BK_OK : status);
}

static void
report_repeat(const struct bk_hub_call *c, uint64_t id)
{
	char which[48] = "";

	if (id != 0)
		(void)snprintf(which, sizeof(which), " with %smessage %llu",
		    c->publish.due.kind != BK_DUE_NOW ? "delayed " : "",
		    (unsigned long long)id);
	bk_log(BK_LOG_INFO,
	    "%.*s: the message is a repeat; its unique id is already stored%s",
	    (int)c->topic_len, (const char *)bk_hub_call_topic(c).data, which);
}

void
bk_hub_published(struct bk_hub *h, struct bk_hub_call *c, enum bk_status status,
    const struct bk_hub_response *r)
{
	leave_window(h, c);
	if (r != NULL && r->is_repeat)
		report_repeat(c, r->id);
	h->published_topic = bk_hub_call_topic(c);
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
			h->events.published(h->arg, tag_at(c, i),
			    status_at(r, status, i), id_at(r, i));
	bk_hub_call_free(h, c);
}

struct bk_bytes
bk_hub_published_topic(const struct bk_hub *h)
{
	return (h->published_topic);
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
