/*
 * varint.h - a fast decoder of protobuf varints, for loops that run once per
 * message. Other code uses bk_cursor_varint().
 */
#ifndef BK_VARINT_H
#define BK_VARINT_H

#include "base/buf.h"

#include <endian.h>

/* Combine the low seven bits of each byte of a little-endian word. */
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

/* Decode the varint at p, which must end before `end`, into *v. Return the
 * position after it, or NULL if it is malformed or p is NULL. */
static inline __attribute__((always_inline)) const uint8_t *
bk_varint_get(const uint8_t *p, const uint8_t *end, uint64_t *v)
{
	uint64_t word, stops;
	unsigned shift = 0;

	*v = 0;
	if (p == NULL)
		return (NULL);
	if (end - p >= 8 && *p >= 0x80) {
		memcpy(&word, p, sizeof(word));
		word = le64toh(word);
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

#endif
