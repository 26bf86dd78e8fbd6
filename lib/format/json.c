/* json.c - appends JSON strings and members to a buffer. */
#include "format/json.h"

#include "format/format.h"

#include <assert.h>
#include <string.h>
#include <sys/param.h>

#ifdef __SSE2__
#include <emmintrin.h>
#endif

/* Strings are examined in blocks of this many bytes. */
#define BLOCK ((size_t)64)
/* The space that escaping one block needs. A byte grows to at most six, and
 * every copy writes a whole block. */
#define BLOCK_SPACE (8 * BLOCK)

size_t
bk_utf8_length(const uint8_t *p, size_t left)
{
	uint8_t low = 0x80, high = 0xbf;
	size_t n;

	if (p[0] < 0x80)
		return (1);
	if (p[0] < 0xc2 || p[0] > 0xf4)
		return (0);
	n = p[0] < 0xe0 ? 2 : p[0] < 0xf0 ? 3 : 4;
	if (p[0] == 0xe0)
		low = 0xa0;
	else if (p[0] == 0xed)
		high = 0x9f;
	else if (p[0] == 0xf0)
		low = 0x90;
	else if (p[0] == 0xf4)
		high = 0x8f;
	if (left < n || p[1] < low || p[1] > high)
		return (0);
	for (size_t i = 2; i < n; i++)
		if ((p[i] & 0xc0) != 0x80)
			return (0);
	return (n);
}

size_t
bk_utf8_span(const uint8_t *p, size_t len)
{
	size_t at = 0, n;
	uint64_t word;

	while (at < len) {
		if (p[at] < 0x80 && len - at >= sizeof(word)) {
			memcpy(&word, p + at, sizeof(word));
			if ((word & 0x8080808080808080) == 0) {
				at += sizeof(word);
				continue;
			}
		}
		if ((n = bk_utf8_length(p + at, len - at)) == 0)
			break;
		at += n;
	}
	return (at);
}

bool
bk_utf8_valid(struct bk_bytes text)
{
	return (bk_utf8_span(text.data, text.len) == text.len);
}

/* Return a mask with bit i set if p[i] is a quote, a backslash, a control
 * character or not ASCII, for each i below `len`, which is not 0. */
static uint64_t
special_bytes(const uint8_t p[BLOCK], size_t len)
{
	uint64_t mask = 0;

#ifdef __SSE2__
#pragma GCC unroll 4
	for (size_t i = 0; i < BLOCK; i += sizeof(__m128i)) {
		__m128i v = _mm_loadu_si128((const void *)(p + i));
		/* The comparison is signed, so it also finds the bytes from
		 * 0x80. */
		__m128i found = _mm_cmplt_epi8(v, _mm_set1_epi8(0x20)) |
		    _mm_cmpeq_epi8(v, _mm_set1_epi8('"')) |
		    _mm_cmpeq_epi8(v, _mm_set1_epi8('\\'));

		mask |= (uint64_t)_mm_movemask_epi8(found) << i;
	}
	mask &= UINT64_MAX >> (BLOCK - len);
#else
	for (size_t i = 0; i < len; i++)
		if (p[i] < 0x20 || p[i] >= 0x80 || p[i] == '"' || p[i] == '\\')
			mask |= UINT64_C(1) << i;
#endif
	return (mask);
}

/* Write the escape for a control character, or U+FFFD for a byte of invalid
 * UTF-8. Return the end of the escape. */
static uint8_t *
write_escape(uint8_t *dest, uint8_t byte)
{
	static const uint8_t letters[32] = {['\b'] = 'b',
	    ['\t'] = 't',
	    ['\n'] = 'n',
	    ['\f'] = 'f',
	    ['\r'] = 'r'};
	static const uint8_t hex[] = "0123456789abcdef";
	unsigned code = byte < 0x20 ? byte : 0xfffd;

	*dest++ = '\\';
	if (byte < 0x20 && letters[byte] != 0) {
		*dest++ = letters[byte];
		return (dest);
	}
	*dest++ = 'u';
	for (int shift = 12; shift >= 0; shift -= 4)
		*dest++ = hex[code >> shift & 0xf];
	return (dest);
}

/* Escape the first block of the `left` bytes at p, with a UTF-8 sequence that
 * crosses its end, and advance *to. Two blocks must be readable at p. Clear
 * *valid for invalid UTF-8. Return the number of bytes consumed. */
static size_t
escape_block(const uint8_t *p, size_t left, uint8_t **to, bool *valid)
{
	size_t len = MIN(left, BLOCK), done = 0, i, n;
	uint64_t mask = special_bytes(p, len);
	uint8_t *dest = *to;

	for (; mask != 0; mask &= mask - 1) {
		i = (size_t)__builtin_ctzll(mask);
		if (p[i] >= 0x80 && (n = bk_utf8_length(p + i, left - i)) > 0) {
			/* The sequence is copied with the text around it. */
			mask &= ~(((UINT64_C(1) << n) - 2) << i);
			len = MAX(len, i + n);
			continue;
		}
		memcpy(dest, p + done, BLOCK);
		dest += i - done;
		if (p[i] == '"' || p[i] == '\\') {
			*dest++ = '\\';
			done = i;
			continue;
		}
		*valid = *valid && p[i] < 0x80;
		dest = write_escape(dest, p[i]);
		done = i + 1;
	}
	memcpy(dest, p + done, BLOCK);
	if (len > BLOCK)
		memcpy(dest + BLOCK - done, p + BLOCK, 4);
	*to = dest + len - done;
	return (len);
}

/* Append a quoted string, and set *valid to whether it is valid UTF-8. */
static int
put_string(struct bk_buf *out, struct bk_bytes text, bool *valid)
{
	uint8_t tail[4 * BLOCK];
	const uint8_t *p = text.data;
	size_t before = bk_buf_len(out), left = text.len, n;
	uint8_t *dest = bk_buf_reserve(out, left + 2 * BLOCK_SPACE), *end;
	bool in_tail = false;

	*valid = true;
	if (dest == NULL)
		return (-1);
	end = out->data + out->cap;
	*dest++ = '"';
	for (; left > 0; p += n, left -= n) {
		if (left < 2 * BLOCK && !in_tail) {
			p = memcpy(tail, p, left);
			in_tail = true;
		}
		if ((size_t)(end - dest) < BLOCK_SPACE) {
			out->end = (size_t)(dest - out->data);
			if ((dest = bk_buf_reserve(out, left + BLOCK_SPACE)) ==
			    NULL) {
				out->end = out->start + before;
				return (-1);
			}
			end = out->data + out->cap;
		}
		n = escape_block(p, left, &dest, valid);
	}
	*dest++ = '"';
	out->end = (size_t)(dest - out->data);
	return (0);
}

int
bk_json_string(struct bk_buf *out, struct bk_bytes text)
{
	bool valid;

	return (put_string(out, text, &valid));
}

/* Append the key in quotes, and a colon. */
static inline int
put_key(struct bk_buf *out, const char *key)
{
	uint8_t *dest = bk_buf_reserve(out, strlen(key) + 3);

	if (dest == NULL)
		return (-1);
	out->end = (size_t)(bk_json_write_key(dest, key) - out->data);
	return (0);
}

/* Append a member with a string value. */
static inline int
put_member(struct bk_buf *out, const char *key, struct bk_bytes text,
    bool *valid)
{
	return (put_key(out, key) == -1 ? -1 : put_string(out, text, valid));
}

int
bk_json_base64(struct bk_buf *out, struct bk_bytes bytes)
{
	if (bk_buf_put_u8(out, '"') == -1 || bk_put_base64(out, bytes) == -1)
		return (-1);
	return (bk_buf_put_u8(out, '"'));
}

static int
put_base64_member(struct bk_buf *out, const char *key, struct bk_bytes bytes)
{
	if (bk_buf_printf(out, "\"%s_b64\":", key) == -1)
		return (-1);
	return (bk_json_base64(out, bytes));
}

int
bk_json_name(struct bk_buf *out, const char *key, struct bk_bytes name)
{
	bool valid;

	if (put_member(out, key, name, &valid) == -1 ||
	    (!valid &&
		(bk_buf_put_u8(out, ',') == -1 ||
		    put_base64_member(out, key, name) == -1)))
		return (-1);
	return (bk_buf_put_u8(out, ','));
}

int
bk_json_payload(struct bk_buf *out, struct bk_bytes payload)
{
	size_t before = bk_buf_len(out);
	bool valid;

	if (put_member(out, "payload", payload, &valid) == -1)
		return (-1);
	if (valid)
		return (0);
	out->end = out->start + before;
	return (put_base64_member(out, "payload", payload));
}

int
bk_json_iso_time(struct bk_buf *out, const char *key, int64_t ms)
{
	if (put_key(out, key) == -1 || bk_buf_put_u8(out, '"') == -1 ||
	    bk_put_time(out, ms) == -1)
		return (-1);
	return (bk_buf_put(out, "\",", 2));
}

int
bk_json_time(struct bk_buf *out, int64_t ms)
{
	/* Consecutive entries often have the same time, so the text is kept. */
	static thread_local struct {
		int64_t ms;
		size_t len;
		uint8_t text[128];
	} last;
	size_t before = bk_buf_len(out);

	if (ms == 0)
		return (0);
	if (ms == last.ms)
		return (bk_buf_put(out, last.text, last.len));
	if (bk_json_number(out, "ts", ms) == -1 ||
	    bk_json_iso_time(out, "time", ms) == -1)
		return (-1);
	last.ms = ms;
	last.len = bk_buf_len(out) - before;
	assert(last.len <= sizeof(last.text));
	memcpy(last.text, bk_buf_head(out) + before, last.len);
	return (0);
}
