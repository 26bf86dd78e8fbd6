/* buf.c - a bounds-checked read cursor and a growable byte buffer. */
#include "base/buf.h"

#include <errno.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define CAP_MIN 256
#define CAP_KEEP (256 * 1024)

void
bk_cursor_init(struct bk_cursor *c, const void *data, size_t len)
{
	c->p = data;
	/* Avoid adding 0 to c->p, which may be NULL if len is 0. Arithmetic on
	 * NULL is undefined. */
	c->end = len > 0 ? c->p + len : c->p;
	c->failed = false;
}

uint8_t
bk_cursor_u8(struct bk_cursor *c)
{
	struct bk_bytes b = bk_cursor_bytes(c, 1);

	return (b.len == 1 ? b.data[0] : 0);
}

uint16_t
bk_cursor_u16(struct bk_cursor *c)
{
	struct bk_bytes b = bk_cursor_bytes(c, 2);

	return (b.len == 2 ? bk_be16_get(b.data) : 0);
}

uint32_t
bk_cursor_u32(struct bk_cursor *c)
{
	struct bk_bytes b = bk_cursor_bytes(c, 4);

	return (b.len == 4 ? bk_be32_get(b.data) : 0);
}

uint64_t
bk_cursor_u64(struct bk_cursor *c)
{
	struct bk_bytes b = bk_cursor_bytes(c, 8);

	return (b.len == 8 ? bk_be64_get(b.data) : 0);
}

uint64_t
bk_cursor_varint(struct bk_cursor *c)
{
	const uint8_t *p = c->p;
	uint64_t v = 0;
	int i;

	for (i = 0; i < BK_VARINT_MAX && p < c->end && !c->failed; i++) {
		v |= (uint64_t)(*p & 0x7f) << (7 * i);
		if ((*p++ & 0x80) == 0) {
			c->p = p;
			return (v);
		}
	}
	c->failed = true;
	c->p = c->end;
	return (0);
}

bool
bk_cursor_done(const struct bk_cursor *c)
{
	return (!c->failed && c->p == c->end);
}

void
bk_buf_init(struct bk_buf *b)
{
	memset(b, 0, sizeof(*b));
}

void
bk_buf_fini(struct bk_buf *b)
{
	free(b->data);
	bk_buf_init(b);
}

/* Move the content to the front, so that the free space is contiguous. */
static void
compact(struct bk_buf *b)
{
	if (b->start == 0)
		return;
	memmove(b->data, b->data + b->start, bk_buf_len(b));
	b->end -= b->start;
	b->start = 0;
}

/* This is not inlined, so that bk_buf_reserve() need not save registers. */
static __attribute__((noinline)) uint8_t *
make_space(struct bk_buf *b, size_t need)
{
	size_t len = bk_buf_len(b);
	size_t cap;
	uint8_t *data;

	if (need > SIZE_MAX / 2 - len) {
		errno = ENOMEM;
		return (NULL);
	}
	/* Move the content to the front instead of growing the buffer, but only
	 * if that copies at most two bytes for each byte that it reclaims. */
	if (b->data != NULL && len + need <= b->cap && b->start >= len / 2) {
		compact(b);
		return (b->data + b->end);
	}
	cap = b->cap < CAP_MIN ? CAP_MIN : b->cap;
	while (cap < len + need || cap == b->cap)
		cap *= 2;
	if ((data = malloc(cap)) == NULL)
		return (NULL);
	if (len > 0)
		memcpy(data, b->data + b->start, len);
	free(b->data);
	b->data = data;
	b->cap = cap;
	b->start = 0;
	b->end = len;
	return (b->data + b->end);
}

uint8_t *
bk_buf_reserve(struct bk_buf *b, size_t need)
{
	if (b->data != NULL && need <= b->cap - b->end)
		return (b->data + b->end);
	return (make_space(b, need));
}

void
bk_buf_commit(struct bk_buf *b, size_t len)
{
	b->end += len;
}

int
bk_buf_put(struct bk_buf *b, const void *data, size_t len)
{
	uint8_t *p;

	if (len == 0)
		return (0);
	if ((p = bk_buf_reserve(b, len)) == NULL)
		return (-1);
	memcpy(p, data, len);
	b->end += len;
	return (0);
}

int
bk_buf_put_u8(struct bk_buf *b, uint8_t v)
{
	return (bk_buf_put(b, &v, 1));
}

int
bk_buf_put_u16(struct bk_buf *b, uint16_t v)
{
	uint8_t bytes[2];

	bk_be16_put(bytes, v);
	return (bk_buf_put(b, bytes, sizeof(bytes)));
}

int
bk_buf_put_u32(struct bk_buf *b, uint32_t v)
{
	uint8_t bytes[4];

	bk_be32_put(bytes, v);
	return (bk_buf_put(b, bytes, sizeof(bytes)));
}

int
bk_buf_put_u64(struct bk_buf *b, uint64_t v)
{
	uint8_t bytes[8];

	bk_be64_put(bytes, v);
	return (bk_buf_put(b, bytes, sizeof(bytes)));
}

int
bk_buf_put_varint(struct bk_buf *b, uint64_t v)
{
	uint8_t bytes[BK_VARINT_MAX];

	return (bk_buf_put(b, bytes, bk_varint_put(bytes, v)));
}

int
bk_buf_printf(struct bk_buf *b, const char *fmt, ...)
{
	va_list ap;
	uint8_t *p;
	int n;

	va_start(ap, fmt);
	n = vsnprintf(NULL, 0, fmt, ap);
	va_end(ap);
	if (n < 0 || (p = bk_buf_reserve(b, (size_t)n + 1)) == NULL)
		return (-1);
	va_start(ap, fmt);
	(void)vsnprintf((char *)p, (size_t)n + 1, fmt, ap);
	va_end(ap);
	b->end += (size_t)n;
	return (0);
}

void
bk_buf_consume(struct bk_buf *b, size_t len)
{
	b->start += len < bk_buf_len(b) ? len : bk_buf_len(b);
	if (b->start < b->end)
		return;
	b->start = b->end = 0;
	if (b->cap > CAP_KEEP)
		bk_buf_fini(b);
}

void
bk_buf_shrink(struct bk_buf *b)
{
	struct bk_buf small = {0};
	size_t len = bk_buf_len(b);

	if (len > b->cap / 4 || bk_buf_put(&small, bk_buf_head(b), len) == -1)
		return;
	bk_buf_fini(b);
	*b = small;
}
