/*
 * message_record.c - encodes a message and its log record in one pass.
 *
 * The hub does this for every message. Computing the lengths first lets it copy
 * the body only once, to its place in the log entry.
 */
#include "hub-relay/persistence/message_record.h"

#include "base/xalloc.h"
#include "wire/core/pb_inline.h"
#include "wire/hedwig/hedwig_fields.h"

#include <sys/param.h>

/* A log entry's buffer is rarely in the CPU cache, so the encoder prefetches
 * this many bytes ahead. */
#define PREFETCH_BYTES 1024

#define INLINE static inline __attribute__((always_inline))

/*
 * Return the size of `v` as a varint. Lengths and topic numbers nearly always
 * take one or two bytes, and testing for those cases is faster than the general
 * computation in bk_varint_size() and bk_varint_store().
 */
INLINE size_t
short_size(uint64_t v)
{
	if (v < 0x80)
		return (1);
	return (v < 0x4000 ? 2 : bk_varint_size(v));
}

INLINE uint8_t *
put_short(uint8_t *p, uint64_t v)
{
	if (v >= 0x4000)
		return (p + bk_varint_put(p, v));
	if (v >= 0x80) {
		*p++ = (uint8_t)(v | 0x80);
		v >>= 7;
	}
	*p = (uint8_t)v;
	return (p + 1);
}

/* Return the size of a bytes field whose tag takes one byte. */
INLINE size_t
field_size(size_t len)
{
	return (1 + short_size(len) + len);
}

INLINE uint8_t *
put_tag(uint8_t *p, unsigned field, unsigned wire)
{
	return (put_short(p, field << 3 | wire));
}

INLINE uint8_t *
put_raw(uint8_t *p, struct bk_bytes bytes)
{
	if (bytes.len > 0)
		memcpy(p, bytes.data, bytes.len);
	return (p + bytes.len);
}

INLINE uint8_t *
put_field(uint8_t *p, unsigned field, struct bk_bytes bytes)
{
	p = put_short(put_tag(p, field, BK_PB_BYTES), bytes.len);
	return (put_raw(p, bytes));
}

/*
 * A number with its size as a varint. The size is needed both to compute the
 * record's length and to encode the number, so it is computed only once.
 */
struct number {
	uint64_t value;
	size_t size;
};

INLINE struct number
number(uint64_t v)
{
	return ((struct number){v, bk_varint_size(v)});
}

INLINE uint8_t *
put_number(uint8_t *p, struct number n)
{
	(void)bk_varint_store(p, n.value);
	return (p + n.size);
}

INLINE void
prefetch_space(const struct bk_buf *out)
{
	if (out->cap - out->end > PREFETCH_BYTES + 128) {
		const uint8_t *p = out->data + out->end + PREFETCH_BYTES;

		__builtin_prefetch(p, 1);
		__builtin_prefetch(p + 64, 1);
		__builtin_prefetch(p + 128, 1);
	}
}

size_t
message_record_put(const struct record *r, const struct bk_hub_message *m,
    struct bk_buf *out)
{
	const struct number id = number(r->id), producer = number(r->producer),
			    sequence = number(r->number),
			    stored = number((uint64_t)r->time_ms),
			    published = number((uint64_t)m->time_ms);
	const size_t id_size = 1 + id.size + m->vector.len;
	size_t message = field_size(m->body.len) + field_size(id_size), len;
	uint8_t *p;

	if (m->region.data != NULL)
		message += field_size(m->region.len);
	if (m->header.data != NULL)
		message += field_size(m->header.len);
	if (published.value != 0)
		message += short_size(F_MSG_TIME << 3) + published.size;
	if (m->restore_id != 0)
		message += short_size(F_MSG_RESTORE_ID << 3) +
		    bk_varint_size(m->restore_id);
	len = short_size(r->topic) + id.size + producer.size + sequence.size +
	    stored.size + message;
	p = xbuf_reserve(out, field_size(len) + BK_VARINT_SLACK);
	prefetch_space(out);
	out->end += field_size(len);
	*p++ = REC_MSG;
	p = put_short(put_short(p, len), r->topic);
	p = put_number(put_number(p, id), producer);
	p = put_number(put_number(p, sequence), stored);
	p = put_field(p, F_MSG_BODY, m->body);
	if (m->region.data != NULL)
		p = put_field(p, F_MSG_REGION, m->region);
	p = put_short(put_tag(p, F_MSG_ID, BK_PB_BYTES), id_size);
	p = put_number(put_tag(p, F_ID_LOCAL, BK_PB_VARINT), id);
	p = put_raw(p, m->vector);
	if (m->header.data != NULL)
		p = put_field(p, F_MSG_HEADER, m->header);
	if (published.value != 0)
		p = put_number(put_tag(p, F_MSG_TIME, BK_PB_VARINT), published);
	if (m->restore_id != 0)
		(void)put_number(put_tag(p, F_MSG_RESTORE_ID, BK_PB_VARINT),
		    number(m->restore_id));
	return (message);
}

const uint8_t *
message_find_id(const uint8_t *trailer, const uint8_t *end)
{
	struct bk_bytes field;
	const uint8_t *p = bk_pb_get_bytes(trailer, end, F_MSG_REGION, &field);

	if (bk_pb_get_bytes(p != NULL ? p : trailer, end, F_MSG_ID, &field) ==
		NULL ||
	    field.len < 2 || field.data[0] != (F_ID_LOCAL << 3 | BK_PB_VARINT))
		return (NULL);
	return (field.data + 1);
}

void
message_template_init(struct message_template *t, struct bk_bytes record)
{
	const uint8_t *end = record.data + record.len;
	const uint8_t *head, *id, *number, *message, *tail, *tail_id;
	struct bk_bytes field;
	uint64_t value;

	t->left = 0;
	if (record.len == 0 || record.data[0] != REC_MSG)
		return;
	head = bk_varint_get(record.data + 1, end, &value);
	id = bk_varint_get(head, end, &value);
	number = bk_varint_get(bk_varint_get(id, end, &value), end, &value);
	message =
	    bk_varint_get(bk_varint_get(number, end, &value), end, &value);
	tail = bk_pb_get_bytes(message, end, F_MSG_BODY, &field);
	if ((tail_id = message_find_id(tail, end)) == NULL ||
	    (size_t)(message - head) >= sizeof(t->head) ||
	    (size_t)(end - tail) > sizeof(t->tail))
		return;
	t->head_len = (size_t)(message - head) + 1; /* with the body's tag */
	t->tail_len = (size_t)(end - tail);
	t->id_at = (size_t)(id - head);
	t->number_at = (size_t)(number - head);
	t->tail_id_at = (size_t)(tail_id - tail);
	memcpy(t->head, head, t->head_len);
	memcpy(t->tail, tail, t->tail_len);
	t->left = 0x7f -
	    (uint32_t)MAX(MAX(*id & 0x7f, *number & 0x7f), *tail_id & 0x7f);
}

void
message_template_put(const struct message_template *template,
    const struct bk_bytes *bodies, size_t n, struct bk_buf *out)
{
	/* The compiler knows that the output does not overlap these copies. */
	const struct message_template t = *template;
	struct bk_buf b = *out;

	for (size_t i = 1; i <= n; i++) {
		const struct bk_bytes body = bodies[i - 1];
		const size_t len =
		    t.head_len - 1 + field_size(body.len) + t.tail_len;
		uint8_t *p = b.data + b.end;

		prefetch_space(&b);
		b.end += field_size(len);
		*p++ = REC_MSG;
		p = put_short(p, len);
		memcpy(p, t.head, sizeof(t.head));
		p[t.id_at] = (uint8_t)(t.head[t.id_at] + i);
		p[t.number_at] = (uint8_t)(t.head[t.number_at] + i);
		p = put_raw(put_short(p + t.head_len, body.len), body);
		memcpy(p, t.tail, sizeof(t.tail));
		p[t.tail_id_at] = (uint8_t)(t.tail[t.tail_id_at] + i);
	}
	out->end = b.end;
}
