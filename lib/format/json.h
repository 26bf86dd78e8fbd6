/*
 * json.h - writes the JSON members that are printed for every entry or message.
 * The functions are inline, so that a constant key is copied without a loop.
 */
#ifndef BK_JSON_H
#define BK_JSON_H

#include "base/buf.h"

/* Write n in decimal to `dest`, which has space for BK_NUMBER_MAX bytes. Return
 * the end of the text. */
#define BK_NUMBER_MAX 20
uint8_t *bk_write_number(uint8_t *dest, int64_t n);

/* Write the key in quotes and a colon to `dest`, and return their end. */
static inline uint8_t *
bk_json_write_key(uint8_t *dest, const char *key)
{
	struct bk_bytes text = bk_text_bytes(key);

	*dest++ = '"';
	memcpy(dest, text.data, text.len);
	dest += text.len;
	*dest++ = '"';
	*dest++ = ':';
	return (dest);
}

/* Append a member with a number, and a comma. Return 0, or -1 when out of
 * memory. */
static inline __attribute__((always_inline)) int
bk_json_number(struct bk_buf *out, const char *key, int64_t n)
{
	size_t need = strlen(key) + BK_NUMBER_MAX + 4;
	uint8_t *dest;

	if (out->cap - out->end < need && bk_buf_reserve(out, need) == NULL)
		return (-1);
	dest = bk_write_number(bk_json_write_key(out->data + out->end, key), n);
	*dest++ = ',';
	out->end = (size_t)(dest - out->data);
	return (0);
}

#endif
