/*
 * varint.h - fast coding of protobuf varints, for loops that run once per
 * message. Other code uses bk_cursor_varint() and bk_varint_put().
 */
#ifndef BK_VARINT_H
#define BK_VARINT_H

#include "base/buf.h"

#include <endian.h>

/* Decode up to eight varint bytes that were loaded as the little-endian word
 * `w`, by concatenating the low seven bits of each byte. */
static inline uint64_t
bk_varint_pack(uint64_t w)
{
	w = (w & UINT64_C(0x007f007f007f007f)) |
	    (w & UINT64_C(0x7f007f007f007f00)) >> 1;
	w = (w & UINT64_C(0x00003fff00003fff)) |
	    (w & UINT64_C(0x3fff00003fff0000)) >> 2;
	return ((w & UINT64_C(0x000000000fffffff)) |
	    (w & UINT64_C(0x0fffffff00000000)) >> 4);
}

/* Decode the varint at p into *v, without reading at or beyond `end`. Return
 * the position after the varint, or NULL if the varint is malformed or p is
 * NULL. */
static inline __attribute__((always_inline)) const uint8_t *
bk_varint_get(const uint8_t *p, const uint8_t *end, uint64_t *v)
{
	uint64_t word, stops;
	unsigned shift = 0;

	*v = 0;
	if (p == NULL)
		return (NULL);
	if (end - p >= 8) {
		memcpy(&word, p, sizeof(word));
		word = le64toh(word);
		/* Fast paths for varints of one and two bytes. Each returns a
		 * constant length, so branch prediction lets the CPU start on
		 * the next field before this one has been loaded from
		 * memory. */
		if ((word & 0x80) == 0) {
			*v = word & 0x7f;
			return (p + 1);
		}
		if ((word & 0x8000) == 0) {
			*v = (word & 0x7f) | (word >> 1 & 0x3f80);
			return (p + 2);
		}
		stops = ~word & UINT64_C(0x8080808080808080);
		*v = bk_varint_pack(word & (stops ^ (stops - 1)));
		if (stops != 0)
			return (p + __builtin_ctzll(stops) / 8 + 1);
		p += 8;
		shift = 56;
	}
	for (; p < end && shift < 64; shift += 7) {
		*v |= (uint64_t)(*p & 0x7f) << shift;
		if (*p++ < 0x80)
			return (p);
	}
	return (NULL);
}

static inline size_t
bk_varint_size(uint64_t v)
{
	return ((size_t)(640 - 9 * __builtin_clzll(v | 1)) / 64);
}

/* Encode a varint at p, and return the position after it. bk_varint_store() may
 * also overwrite up to BK_VARINT_SLACK bytes after the varint, so the buffer
 * must have space for them. */
#define BK_VARINT_SLACK 6
static inline __attribute__((always_inline)) uint8_t *
bk_varint_store(uint8_t *p, uint64_t v)
{
	size_t size = bk_varint_size(v);

	if (v < 0x80) {
		*p = (uint8_t)v;
		return (p + 1);
	}
	if (size > sizeof(v))
		return (p + bk_varint_put(p, v));
	v = (v & UINT64_C(0x000000000fffffff)) |
	    (v & UINT64_C(0x00fffffff0000000)) << 4;
	v = (v & UINT64_C(0x00003fff00003fff)) |
	    (v & UINT64_C(0x0fffc0000fffc000)) << 2;
	v = (v & UINT64_C(0x007f007f007f007f)) |
	    (v & UINT64_C(0x3f803f803f803f80)) << 1;
	v = htole64(v | UINT64_C(0x0080808080808080) >> (64 - 8 * size));
	memcpy(p, &v, sizeof(v));
	return (p + size);
}

#endif
