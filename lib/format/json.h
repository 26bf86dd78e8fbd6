/*
 * json.h - writes all JSON output.
 *
 * The members of entries and messages are appended straight to a buffer, each with its
 * comma. The inline functions for them copy a constant key without a loop. All other
 * output uses a struct bk_json, which places the commas and remembers a failure.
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

/* Append a string with the bytes in base64. Return 0, or -1 when out of memory. */
int bk_json_base64(struct bk_buf *out, struct bk_bytes bytes);

struct bk_json {
	struct bk_buf *out;
	bool upper_hex; /* Write \u001B instead of \u001b. */
	bool failed;    /* Memory ran out, so the text is incomplete. */
};

/* Begin a member. Here and below, a NULL key begins a value without a key. */
void bk_json_key(struct bk_json *j, const char *key);
/* Write `text` unchanged as a value. It must be valid JSON. */
void bk_json_literal(struct bk_json *j, const char *key, const char *text);
/* Begin and end an object or array, according to the bracket. */
#define bk_json_open(j, key, bracket) \
	bk_json_literal(j, key, (char[2]){bracket})
void bk_json_close(struct bk_json *j, char bracket);
/* Begin and end an object on a line of its own. bk_json_end() returns 0, or -1 if memory
 * ran out at any point. */
struct bk_json bk_json_begin(struct bk_buf *out);
int bk_json_end(struct bk_json *j);
/* Like bk_json_end(), but also print the buffer on standard output, and free it. */
int bk_json_print(struct bk_json *j);

#define bk_json_null(j, key) bk_json_literal(j, key, "null")
#define bk_json_bool(j, key, b) bk_json_literal(j, key, (b) ? "true" : "false")
void bk_json_int(struct bk_json *j, const char *key, int64_t n);
void bk_json_uint(struct bk_json *j, const char *key, uint64_t n);
void bk_json_int_or_null(struct bk_json *j, const char *key, bool is_known,
    int64_t n);
/* Write a finite number with up to six significant digits: 2.0, 0.25 or 1.5e-7. */
void bk_json_real(struct bk_json *j, const char *key, double value);
/* Write a string, in which invalid UTF-8 becomes U+FFFD. bk_json_text_or_null() writes
 * null for an empty text. */
void bk_json_text(struct bk_json *j, const char *key, const char *text);
void bk_json_text_or_null(struct bk_json *j, const char *key,
    struct bk_bytes text);
/* Write a string. If it is not valid UTF-8, add the member KEY_b64 with its exact bytes. */
void bk_json_exact(struct bk_json *j, const char *key, struct bk_bytes name);
/* Write the members "ts" and "time", or nothing if `ms` is 0; see bk_json_time(). */
void bk_json_timestamp(struct bk_json *j, int64_t ms);

#endif
