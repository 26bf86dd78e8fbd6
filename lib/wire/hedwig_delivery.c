/* hedwig_delivery.c - encode delivery frames and decode their batches. */
#include "wire/hedwig_delivery.h"

#include "base/varint.h"
#include "wire/hedwig_codec.h"
#include "wire/hedwig_fields.h"

#include <string.h>

#define VARINT_MAX 10
#define TAG(number, wire) ((uint64_t)(number) << 3 | (wire))

/* The fixed start of a delivery: protocolVersion 1, statusCode SUCCESS, txnId
 * 0. */
static const uint8_t delivery_head[] = {0x08, 1, 0x10, 0, 0x18, 0};

/* Write the batch field. `bytes` is the total size of the messages. */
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
	    bytes + n * VARINT_MAX + topic.len + subscriber.len + BK_HUB_SMALL);
	if (p == NULL)
		return (-1);
	payload = p += 4;
	memcpy(p, delivery_head, sizeof(delivery_head));
	p += sizeof(delivery_head);
	if (n == 1)
		p += bk_pb_put_bytes(p, F_RES_MESSAGE, messages[0]);
	p += bk_pb_put_bytes(p, F_RES_TOPIC, topic);
	p += bk_pb_put_bytes(p, F_RES_SUBSCRIBER, subscriber);
	p = bk_hub_put_nonzero(p, F_RES_DELIVERY, delivery);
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

/* Skip a field's tag, which must be `tag` and have one or two bytes. */
static inline const uint8_t *
skip_tag(const uint8_t *p, const uint8_t *end, uint64_t tag)
{
	if (p == NULL || end - p < 2)
		return (NULL);
	if (tag < 0x80)
		return (p[0] == tag ? p + 1 : NULL);
	return (
	    p[0] == ((tag & 0x7f) | 0x80) && p[1] == tag >> 7 ? p + 2 : NULL);
}

/* Decode a Message that has just a body, a region, a local id and a time, in
 * that order, as most messages do. Return false for any other input. The bytes up
 * to `limit` are readable, which lets the last varint be loaded as one word. */
static bool
decode_plain(struct bk_bytes encoded, const uint8_t *limit,
    struct bk_hub_message *m)
{
	const uint8_t *p = encoded.data, *end = p + encoded.len;
	struct bk_bytes id;
	uint64_t time_ms;

	p = skip_tag(p, end, TAG(F_MSG_BODY, BK_PB_BYTES));
	p = get_bytes(p, end, &m->body);
	p = skip_tag(p, end, TAG(F_MSG_REGION, BK_PB_BYTES));
	p = get_bytes(p, end, &m->region);
	p = skip_tag(p, end, TAG(F_MSG_ID, BK_PB_BYTES));
	if ((p = get_bytes(p, end, &id)) == NULL ||
	    bk_varint_get(skip_tag(id.data, p, TAG(F_ID_LOCAL, BK_PB_VARINT)),
		end, &m->id) != p)
		return (false);
	p = skip_tag(p, end, TAG(F_MSG_TIME, BK_PB_VARINT));
	p = bk_varint_get(p, limit, &time_ms);
	m->has_id = true;
	m->time_ms = (int64_t)time_ms;
	m->vector = m->header = (struct bk_bytes){NULL, 0};
	return (p == end);
}

bool
bk_hub_deliveries_next(struct bk_cursor *batch, struct bk_bytes *encoded,
    struct bk_hub_message *m)
{
	const uint8_t *p = get_bytes(batch->p, batch->end, encoded);

	if (p == NULL)
		return (false);
	batch->p = p;
	return (decode_plain(*encoded, batch->end, m) ||
	    bk_hub_message_decode(*encoded, m) == BK_OK);
}
