/*
 * buf.h - byte slices, big-endian integers, a bounds-checked read cursor and a
 * growable buffer. The wire and disk codecs are built on these.
 */
#ifndef BK_BUF_H
#define BK_BUF_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>
#include <string.h>

/* Convert a configured size, which is not negative, to size_t. On a 32-bit
 * system, a size of 2 GiB or more becomes SIZE_MAX / 2 instead of wrapping
 * around. */
static inline size_t
bk_clamp_size(int64_t size)
{
	return ((uint64_t)size < SIZE_MAX / 2 ? (size_t)size : SIZE_MAX / 2);
}

/* A slice of bytes. It does not own the memory that it points to. */
struct bk_bytes {
	const uint8_t *data;
	size_t len;
};

/* Return a slice of the string, without its terminating NUL. */
static inline struct bk_bytes
bk_text_bytes(const char *text)
{
	return ((struct bk_bytes){(const uint8_t *)text, strlen(text)});
}

static inline bool
bk_bytes_equal(struct bk_bytes a, struct bk_bytes b)
{
	return (a.len == b.len &&
	    (a.len == 0 || memcmp(a.data, b.data, a.len) == 0));
}

/* Read or write a big-endian integer at p. The caller checks the bounds. */
static inline uint16_t
bk_be16_get(const uint8_t *p)
{
	return ((uint16_t)((p[0] << 8) | p[1]));
}

static inline uint32_t
bk_be32_get(const uint8_t *p)
{
	return ((uint32_t)p[0] << 24 | (uint32_t)p[1] << 16 |
	    (uint32_t)p[2] << 8 | (uint32_t)p[3]);
}

static inline uint64_t
bk_be64_get(const uint8_t *p)
{
	return ((uint64_t)bk_be32_get(p) << 32 | bk_be32_get(p + 4));
}

static inline void
bk_be16_put(uint8_t *p, uint16_t v)
{
	p[0] = (uint8_t)(v >> 8);
	p[1] = (uint8_t)v;
}

static inline void
bk_be32_put(uint8_t *p, uint32_t v)
{
	p[0] = (uint8_t)(v >> 24);
	p[1] = (uint8_t)(v >> 16);
	p[2] = (uint8_t)(v >> 8);
	p[3] = (uint8_t)v;
}

static inline void
bk_be64_put(uint8_t *p, uint64_t v)
{
	bk_be32_put(p, (uint32_t)(v >> 32));
	bk_be32_put(p + 4, (uint32_t)v);
}

#define BK_VARINT_MAX 10 /* Maximum bytes in a protobuf varint. */

/* Write a protobuf varint to p, which must have space for BK_VARINT_MAX bytes.
 * Return the number of bytes written. */
static inline size_t
bk_varint_put(uint8_t *p, uint64_t v)
{
	size_t n = 0;

	while (v >= 0x80) {
		p[n++] = (uint8_t)(v | 0x80);
		v >>= 7;
	}
	p[n++] = (uint8_t)v;
	return (n);
}

/* A read position in a byte slice. A read past the end returns 0 (or an empty
 * slice) and sets `failed`, which stays set. A decoder therefore needs only one
 * check, bk_cursor_done(), after its last read. */
struct bk_cursor {
	const uint8_t *p;
	const uint8_t *end;
	bool failed;
};

static inline size_t
bk_cursor_left(const struct bk_cursor *c)
{
	return ((size_t)(c->end - c->p));
}

/* Return a slice of the next len bytes, without copying them. */
static inline struct bk_bytes
bk_cursor_bytes(struct bk_cursor *c, uint64_t len)
{
	struct bk_bytes b = {c->p, (size_t)len};

	if (c->failed || len > bk_cursor_left(c)) {
		c->failed = true;
		c->p = c->end;
		return ((struct bk_bytes){c->end, 0});
	}
	c->p += b.len;
	return (b);
}

void bk_cursor_init(struct bk_cursor *c, const void *data, size_t len);
uint8_t bk_cursor_u8(struct bk_cursor *c);
uint16_t bk_cursor_u16(struct bk_cursor *c);
uint32_t bk_cursor_u32(struct bk_cursor *c);
uint64_t bk_cursor_u64(struct bk_cursor *c);
/* Read a protobuf varint of up to ten bytes. */
uint64_t bk_cursor_varint(struct bk_cursor *c);
/* Return true if no read failed and all input was consumed. */
bool bk_cursor_done(const struct bk_cursor *c);

/* A growable byte queue. Bytes are appended at the end and consumed from the
 * front. The content is data[start..end). */
struct bk_buf {
	uint8_t *data;
	size_t start;
	size_t end;
	size_t cap;
};

void bk_buf_init(struct bk_buf *b);
/* Free the memory. The buffer is then empty and can be used again. */
void bk_buf_fini(struct bk_buf *b);
/* If at most a quarter of the buffer is used, move its content to a smaller one. */
void bk_buf_shrink(struct bk_buf *b);
/* Return a pointer to at least `need` free bytes at the end of the buffer, or
 * NULL with errno ENOMEM. Bytes written there become content only after
 * bk_buf_commit(). The existing content may move. */
uint8_t *bk_buf_reserve(struct bk_buf *b, size_t need);
void bk_buf_commit(struct bk_buf *b, size_t len);
/* Append to the buffer. Return 0, or -1 with errno ENOMEM and the buffer
 * unchanged. */
int bk_buf_put(struct bk_buf *b, const void *data, size_t len);
int bk_buf_put_u8(struct bk_buf *b, uint8_t v);
int bk_buf_put_u16(struct bk_buf *b, uint16_t v);
int bk_buf_put_u32(struct bk_buf *b, uint32_t v);
int bk_buf_put_u64(struct bk_buf *b, uint64_t v);
int bk_buf_put_varint(struct bk_buf *b, uint64_t v);
int bk_buf_printf(struct bk_buf *b, const char *fmt, ...)
    __attribute__((format(printf, 2, 3)));
/* Remove up to len bytes from the front. If that empties a buffer whose
 * capacity exceeds 256 KiB, its memory is freed. */
void bk_buf_consume(struct bk_buf *b, size_t len);

static inline size_t
bk_buf_len(const struct bk_buf *b)
{
	return (b->end - b->start);
}

/* Return a pointer to the content. It may be NULL if the buffer is empty. */
static inline uint8_t *
bk_buf_head(const struct bk_buf *b)
{
	return (b->data == NULL ? NULL : b->data + b->start);
}

/* Returns the content, which is valid until the buffer changes. */
static inline struct bk_bytes
bk_buf_content(const struct bk_buf *b)
{
	return ((struct bk_bytes){bk_buf_head(b), bk_buf_len(b)});
}

#endif
