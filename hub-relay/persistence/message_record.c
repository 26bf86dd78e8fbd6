/*
 * message_record.c - encodes a message and its log record in one pass.
 *
 * The hub does this for every message. Computing the lengths first lets it copy
 * the body only once, to its place in the log entry.
 */
#include "hub-relay/persistence/message_record.h"

#include "base/varint.h"
#include "wire/hedwig_fields.h"
#include "wire/pb.h"

/* Return the size of a bytes field whose tag takes one byte. */
static inline size_t
field_size(size_t len)
{
	return (1 + bk_varint_size(len) + len);
}

static inline __attribute__((always_inline)) uint8_t *
put_tagged(uint8_t *p, unsigned field, unsigned wire, uint64_t v)
{
	return (bk_varint_store(bk_varint_store(p, field << 3 | wire), v));
}

static inline uint8_t *
put_raw(uint8_t *p, struct bk_bytes bytes)
{
	if (bytes.len > 0)
		memcpy(p, bytes.data, bytes.len);
	return (p + bytes.len);
}

static inline __attribute__((always_inline)) uint8_t *
put_field(uint8_t *p, unsigned field, struct bk_bytes bytes)
{
	return (put_raw(put_tagged(p, field, BK_PB_BYTES, bytes.len), bytes));
}

static inline size_t
id_size(const struct bk_hub_message *m)
{
	return (1 + bk_varint_size(m->id) + m->vector.len);
}

static size_t
message_size(const struct bk_hub_message *m)
{
	size_t size = field_size(m->body.len) + field_size(id_size(m));

	if (m->region.data != NULL)
		size += field_size(m->region.len);
	if (m->header.data != NULL)
		size += field_size(m->header.len);
	if (m->time_ms != 0)
		size += bk_varint_size(F_MSG_TIME << 3) +
		    bk_varint_size((uint64_t)m->time_ms);
	return (size);
}

static void
put_message(uint8_t *p, const struct bk_hub_message *m)
{
	p = put_field(p, F_MSG_BODY, m->body);
	if (m->region.data != NULL)
		p = put_field(p, F_MSG_REGION, m->region);
	p = put_tagged(p, F_MSG_ID, BK_PB_BYTES, id_size(m));
	p = put_raw(put_tagged(p, F_ID_LOCAL, BK_PB_VARINT, m->id), m->vector);
	if (m->header.data != NULL)
		p = put_field(p, F_MSG_HEADER, m->header);
	if (m->time_ms != 0)
		(void)put_tagged(p, F_MSG_TIME, BK_PB_VARINT,
		    (uint64_t)m->time_ms);
}

size_t
message_record_put(const struct record *r, const struct bk_hub_message *m,
    struct bk_buf *out)
{
	size_t message = message_size(m);
	size_t len = bk_varint_size(r->topic) + bk_varint_size(r->id) +
	    bk_varint_size(r->producer) + bk_varint_size(r->number) +
	    bk_varint_size((uint64_t)r->time_ms) + message;
	uint8_t *p = bk_buf_reserve(out, field_size(len) + BK_VARINT_SLACK);

	if (p == NULL)
		return (0);
	*p++ = REC_MSG;
	p = bk_varint_store(p, len);
	p = bk_varint_store(p, r->topic);
	p = bk_varint_store(p, r->id);
	p = bk_varint_store(p, r->producer);
	p = bk_varint_store(p, r->number);
	put_message(bk_varint_store(p, (uint64_t)r->time_ms), m);
	bk_buf_commit(out, field_size(len));
	return (message);
}
