/* pb.c - read and write protobuf fields without allocating. */
#include "wire/core/pb.h"

#include <string.h>

/* Read a varint, with a fast path for the common one-byte case. */
static inline uint64_t
varint(struct bk_cursor *c)
{
	if (c->p < c->end && *c->p < 0x80)
		return (*c->p++);
	return (bk_cursor_varint(c));
}

/* Return the length of a non-varint field, or SIZE_MAX for a bad wire type. */
static inline uint64_t
length(struct bk_cursor *c, int wire)
{
	switch (wire) {
	case BK_PB_BYTES:
		return (varint(c));
	case BK_PB_FIXED64:
		return (8);
	case BK_PB_FIXED32:
		return (4);
	default:
		return (SIZE_MAX);
	}
}

bool
bk_pb_next(struct bk_cursor *c, struct bk_pb_field *f)
{
	uint64_t tag;
	uint64_t len;

	if (c->failed || c->p == c->end)
		return (false);
	tag = varint(c);
	f->number = (uint32_t)(tag >> 3);
	f->wire = (int)(tag & 7);
	f->varint = 0;
	f->bytes = (struct bk_bytes){NULL, 0};
	if (tag >> 3 == 0 || tag > UINT32_MAX) {
		c->failed = true;
		return (false);
	}
	if (f->wire == BK_PB_VARINT) {
		f->varint = varint(c);
		return (!c->failed);
	}
	len = length(c, f->wire);
	if (c->failed || len > bk_cursor_left(c)) {
		c->failed = true;
		return (false);
	}
	f->bytes = (struct bk_bytes){c->p, (size_t)len};
	c->p += len;
	return (true);
}

size_t
bk_pb_put_varint(uint8_t *p, uint32_t number, uint64_t v)
{
	size_t n = bk_varint_put(p, (uint64_t)number << 3 | BK_PB_VARINT);

	return (n + bk_varint_put(p + n, v));
}

size_t
bk_pb_put_head(uint8_t *p, uint32_t number, size_t len)
{
	size_t n = bk_varint_put(p, (uint64_t)number << 3 | BK_PB_BYTES);

	return (n + bk_varint_put(p + n, len));
}

size_t
bk_pb_put_bytes(uint8_t *p, uint32_t number, struct bk_bytes bytes)
{
	size_t n = bk_pb_put_head(p, number, bytes.len);

	if (bytes.len > 0)
		memcpy(p + n, bytes.data, bytes.len);
	return (n + bytes.len);
}

uint8_t *
bk_pb_begin(struct bk_pb_part *part, uint8_t *p, uint32_t number, size_t expect)
{
	size_t tag = bk_varint_put(p, (uint64_t)number << 3 | BK_PB_BYTES);

	part->reserved = bk_varint_put(p + tag, expect);
	part->content = p + tag + part->reserved;
	return (part->content);
}

uint8_t *
bk_pb_end(const struct bk_pb_part *part, uint8_t *end)
{
	uint8_t *length = part->content - part->reserved;
	size_t len = (size_t)(end - part->content);
	uint8_t bytes[10];
	size_t n = bk_varint_put(bytes, len);

	if (n != part->reserved)
		memmove(length + n, part->content, len);
	memcpy(length, bytes, n);
	return (length + n + len);
}
