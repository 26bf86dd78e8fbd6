/* hedwig_delivery.c - encode delivery frames and decode their batches. */
#include "wire/hedwig/hedwig_delivery.h"

#include "base/varint.h"
#include "wire/hedwig/hedwig_codec.h"
#include "wire/hedwig/hedwig_fields.h"

#include <string.h>

#define TAG(number, wire) ((uint64_t)(number) << 3 | (wire))

/* The fixed start of a delivery: protocolVersion 1, statusCode SUCCESS, txnId
 * 0. */
static const uint8_t delivery_head[] = {0x08, 1, 0x10, 0, 0x18, 0};

/*
 * Write the field F_RES_DELIVERIES, which holds the `n` messages, each preceded
 * by its length. `bytes` is the total size of the messages.
 */
static uint8_t *
batch_write(const struct bk_bytes *messages, size_t n, size_t bytes, uint8_t *p)
{
	struct bk_pb_part batch;

	p = bk_pb_begin(&batch, p, F_RES_DELIVERIES, bytes + n);
	for (size_t i = 0; i < n; i++) {
		p += bk_varint_put(p, messages[i].len);
		memcpy(p, messages[i].data, messages[i].len);
		p += messages[i].len;
	}
	return (bk_pb_end(&batch, p));
}

/* Write the fields that follow the message of a delivery. */
static uint8_t *
recipient_write(struct bk_bytes topic, struct bk_bytes subscriber,
    uint32_t delivery, uint8_t *p)
{
	p += bk_pb_put_bytes(p, F_RES_TOPIC, topic);
	p += bk_pb_put_bytes(p, F_RES_SUBSCRIBER, subscriber);
	return (bk_hub_put_nonzero(p, F_RES_DELIVERY, delivery));
}

int
bk_hub_deliveries_put(const struct bk_bytes *messages, size_t n,
    struct bk_bytes topic, struct bk_bytes subscriber, uint32_t delivery,
    struct bk_buf *out)
{
	size_t bytes = 0;
	uint8_t *payload;
	uint8_t *p;

	for (size_t i = 0; i < n; i++)
		bytes += messages[i].len;
	p = bk_buf_reserve(out,
	    bytes + n * BK_VARINT_MAX + topic.len + subscriber.len +
		BK_HUB_SMALL);
	if (p == NULL)
		return (-1);
	payload = p += 4;
	memcpy(p, delivery_head, sizeof(delivery_head));
	p += sizeof(delivery_head);
	if (n == 1)
		p += bk_pb_put_bytes(p, F_RES_MESSAGE, messages[0]);
	p = recipient_write(topic, subscriber, delivery, p);
	if (n > 1)
		p = batch_write(messages, n, bytes, p);
	return (bk_hub_frame_end(out, payload, p));
}

int
bk_hub_delivery_put(struct bk_bytes message, struct bk_bytes topic,
    struct bk_bytes subscriber, uint32_t delivery, struct bk_buf *out)
{
	return (bk_hub_deliveries_put(&message, 1, topic, subscriber, delivery,
	    out));
}

uint8_t *
bk_hub_bodies_pack(const struct bk_bytes *bodies, size_t n, uint8_t *p)
{
	*p++ = (uint8_t)n;
	for (size_t i = 0; i < n; i++)
		p += bk_varint_put(p, bodies[i].len);
	for (size_t i = 0; i < n;) {
		struct bk_bytes span = bodies[i++];

		if (span.len == 0)
			continue;
		/* Bodies that are adjacent in memory need only one copy. */
		while (i < n && bodies[i].data == span.data + span.len)
			span.len += bodies[i++].len;
		p = mempcpy(p, span.data, span.len);
	}
	return (p);
}

int
bk_hub_run_put(const struct bk_hub_message *first,
    const struct bk_bytes *bodies, size_t n, struct bk_bytes topic,
    struct bk_bytes subscriber, uint32_t delivery, struct bk_buf *out)
{
	struct bk_pb_part part;
	size_t bytes = 0;
	uint8_t *payload;
	uint8_t *p;

	for (size_t i = 0; i < n; i++)
		bytes += bodies[i].len;
	p = bk_buf_reserve(out,
	    bk_hub_message_max_size(first) + bytes + n * BK_VARINT_MAX +
		topic.len + subscriber.len + BK_HUB_SMALL);
	if (p == NULL)
		return (-1);
	payload = p += 4;
	p = mempcpy(p, delivery_head, sizeof(delivery_head));
	p = bk_pb_begin(&part, p, F_RES_MESSAGE, first->body.len + 20);
	p = bk_pb_end(&part, bk_hub_message_write(first, p));
	p = recipient_write(topic, subscriber, delivery, p);
	if (n > 0) {
		p = bk_pb_begin(&part, p, F_RES_RUN, 1 + n + bytes);
		p = bk_pb_end(&part, bk_hub_bodies_pack(bodies, n, p));
	}
	return (bk_hub_frame_end(out, payload, p));
}

size_t
bk_hub_bodies_take(struct bk_cursor *c, struct bk_bytes *bodies, size_t max)
{
	const uint8_t *p = c->p, *end = c->end;
	uint64_t len;
	size_t n;

	if (p == end || (n = *p++) == 0 || n > max)
		return (0);
	for (size_t i = 0; i < n; i++) {
		if ((p = bk_varint_get(p, end, &len)) == NULL ||
		    len > (uint64_t)(end - p))
			return (0);
		bodies[i].len = (size_t)len;
	}
	for (size_t i = 0; i < n; p += bodies[i++].len) {
		if (bodies[i].len > (size_t)(end - p))
			return (0);
		bodies[i].data = p;
	}
	c->p = p;
	return (n);
}

/* The functions below decode a batch. They take and return a position in the
 * input, which is NULL after a failure. */

static inline __attribute__((always_inline)) const uint8_t *
get_bytes(const uint8_t *p, const uint8_t *end, struct bk_bytes *bytes)
{
	uint64_t len;

	if ((p = bk_varint_get(p, end, &len)) == NULL ||
	    len > (uint64_t)(end - p))
		return (NULL);
	*bytes = (struct bk_bytes){p, (size_t)len};
	return (p + len);
}

/* Take the varint field `number`, whose tag has two bytes. */
static inline __attribute__((always_inline)) const uint8_t *
get_extension(const uint8_t *p, const uint8_t *limit, unsigned number,
    uint64_t *value)
{
	const uint64_t tag = TAG(number, BK_PB_VARINT);

	if (limit - p < 2 || p[0] != ((tag & 0x7f) | 0x80) || p[1] != tag >> 7)
		return (NULL);
	return (bk_varint_get(p + 2, limit, value));
}

/*
 * Decode a "plain" Message, which is the common case. It has only a body, a
 * region name of fewer than 128 bytes, a local id, a time and perhaps a restore id,
 * in that order.
 * Return false for any other input. The bytes up to `limit` must be readable,
 * so that a varint can be loaded as one word.
 */
static bool
decode_plain(struct bk_bytes encoded, const uint8_t *limit,
    struct bk_hub_message *m)
{
	const uint8_t *p = encoded.data, *end = p + encoded.len, *id_end;
	struct bk_bytes body, region;
	uint64_t id, time_ms, restore_id = 0;

	if (p == end || p[0] != TAG(F_MSG_BODY, BK_PB_BYTES) ||
	    (p = get_bytes(p + 1, end, &body)) == NULL || end - p < 2 ||
	    p[0] != TAG(F_MSG_REGION, BK_PB_BYTES) || p[1] >= 0x80 ||
	    end - p < 2 + p[1] + 3)
		return (false);
	region = (struct bk_bytes){p + 2, p[1]};
	p += 2 + region.len;
	if (p[0] != TAG(F_MSG_ID, BK_PB_BYTES) || p[1] >= 0x80 ||
	    p[2] != TAG(F_ID_LOCAL, BK_PB_VARINT) || end - p < 2 + p[1] + 2)
		return (false);
	id_end = p + 2 + p[1];
	if (bk_varint_get(p + 3, limit, &id) != id_end ||
	    (p = get_extension(id_end, limit, F_MSG_TIME, &time_ms)) == NULL)
		return (false);
	if (p != end &&
	    get_extension(p, limit, F_MSG_RESTORE_ID, &restore_id) != end)
		return (false);
	m->body = body;
	m->region = region;
	m->has_id = true;
	m->id = id;
	m->vector = (struct bk_bytes){NULL, 0};
	m->header = (struct bk_bytes){NULL, 0};
	m->time_ms = (int64_t)time_ms;
	m->restore_id = restore_id;
	return (true);
}

bool
bk_hub_stored_decode(struct bk_bytes encoded, const uint8_t *limit,
    struct bk_hub_message *m)
{
	return (decode_plain(encoded, limit, m) ||
	    bk_hub_message_decode(encoded, m) == BK_OK);
}

bool
bk_hub_deliveries_next(struct bk_cursor *batch, struct bk_bytes *encoded,
    struct bk_hub_message *m)
{
	struct bk_bytes bytes;
	const uint8_t *p = get_bytes(batch->p, batch->end, &bytes);

	if (p == NULL)
		return (false);
	batch->p = p;
	*encoded = bytes;
	return (bk_hub_stored_decode(bytes, batch->end, m));
}

static inline uint64_t
load_word(const uint8_t *p)
{
	uint64_t word;

	memcpy(&word, p, sizeof(word));
	return (le64toh(word));
}

/*
 * Return whether the first `n` bytes of `a` and `b` are equal. `n` must not be
 * 0. The function reads whole words, so seven bytes after those `n` must be
 * readable.
 */
static inline bool
same_start(const uint8_t *a, const uint8_t *b, size_t n)
{
	for (; n > 8; n -= 8, a += 8, b += 8)
		if (load_word(a) != load_word(b))
			return (false);
	return ((load_word(a) ^ load_word(b)) << (64 - 8 * n) == 0);
}

/*
 * For speed, only the first message is decoded in full. For each later message,
 * the encoded fields after the body (its trailer) are compared with those of
 * the first message. The trailers must be identical, except that the first byte
 * of the varint message id increases by one per message. Four comparisons
 * cover a trailer: the bytes before the id, the 8 bytes that start at the id,
 * and two words at the end, which are the same word unless the trailer is long.
 */
void
bk_hub_run_peek(struct bk_cursor batch, struct bk_hub_run *run)
{
	const uint8_t *p, *first, *next;
	struct bk_bytes encoded, body;
	struct bk_hub_message m;
	size_t n = 1, max, id_at, middle_at, len;
	uint64_t id_word, middle_word, last_word;

	run->n = 0;
	if ((p = get_bytes(batch.p, batch.end, &encoded)) == NULL ||
	    !decode_plain(encoded, batch.end, &m))
		return;
	first = m.body.data + m.body.len;
	run->first = m.id;
	run->n = 1;
	run->trailer = len = (size_t)(p - first);
	run->bodies[0] = m.body;
	/*
	 * Compute the offset of the message id in the trailer, the bytes after
	 * the body. The id follows the region field (2 bytes plus the name),
	 * two protobuf tags and one length byte.
	 */
	id_at = 2 + m.region.len + 3;
	if (len - id_at <= 8 || len - id_at > 24)
		return;
	id_word = load_word(first + id_at);
	middle_at = len - id_at > 16 ? len - 16 : len - 8;
	middle_word = load_word(first + middle_at);
	last_word = load_word(p - 8);
	max = BK_HUB_RUN_MAX - (size_t)(m.id & 0x7f);
	while (n < max && (p = get_bytes(p, batch.end, &encoded)) != NULL &&
	    encoded.len > 0 &&
	    encoded.data[0] == TAG(F_MSG_BODY, BK_PB_BYTES) &&
	    (next = get_bytes(encoded.data + 1, p, &body)) != NULL &&
	    (size_t)(p - next) == len &&
	    load_word(next + id_at) == id_word + n &&
	    load_word(next + middle_at) == middle_word &&
	    load_word(p - 8) == last_word && same_start(next, first, id_at))
		run->bodies[n++] = body;
	run->n = n;
}

void
bk_hub_run_skip(struct bk_cursor *batch, const struct bk_hub_run *run, size_t n)
{
	if (n > 0)
		batch->p = run->bodies[n - 1].data + run->bodies[n - 1].len +
		    run->trailer;
}

/* Return the size of a bytes field with a one-byte tag. */
static size_t
bytes_field_size(size_t len)
{
	return (1 + bk_varint_size(len) + len);
}

size_t
bk_hub_message_size(const struct bk_hub_message *m)
{
	size_t size = bytes_field_size(m->body.len) +
	    bytes_field_size(1 + bk_varint_size(m->id) + m->vector.len);

	if (m->region.data != NULL)
		size += bytes_field_size(m->region.len);
	if (m->header.data != NULL)
		size += bytes_field_size(m->header.len);
	if (m->time_ms != 0)
		size += bk_varint_size(TAG(F_MSG_TIME, BK_PB_VARINT)) +
		    bk_varint_size((uint64_t)m->time_ms);
	if (m->restore_id != 0)
		size += bk_varint_size(TAG(F_MSG_RESTORE_ID, BK_PB_VARINT)) +
		    bk_varint_size(m->restore_id);
	return (size);
}
