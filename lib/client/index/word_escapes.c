/* word_escapes.c - finds an escape at the start or at the end of a text. */
#include "client/index/word_escapes.h"

enum { LETTER_LEN = 2, OCTAL_LEN = 4, UNICODE_LEN = 6 };

static bool
is_hex(uint8_t c)
{
	return (
	    (c >= '0' && c <= '9') || ((c | 0x20) >= 'a' && (c | 0x20) <= 'f'));
}

static bool
is_parameter(uint8_t c)
{
	return ((c >= '0' && c <= '9') || c == ':' || c == ';');
}

/* Programs such as grep and gcc follow each colour with "K", which erases the line. */
static bool
ends_colour(uint8_t c)
{
	return (c == 'm' || c == 'K');
}

/* The next four functions read no further than the first byte that does not fit. */

static bool
is_letter_escape(const uint8_t *p)
{
	return (p[0] == '\\' && (p[1] == 'n' || p[1] == 'r' || p[1] == 't'));
}

static bool
is_octal_escape(const uint8_t *p)
{
	return (p[0] == '#' && p[1] == '0' && p[2] == '1' &&
	    (p[3] == '1' || p[3] == '2' || p[3] == '5'));
}

static bool
is_unicode_escape(const uint8_t *p)
{
	return (p[0] == '\\' && p[1] == 'u' && is_hex(p[2]) && is_hex(p[3]) &&
	    is_hex(p[4]) && is_hex(p[5]));
}

/* Return the length of the ESC character at `p`, in any spelling, or 0. */
static size_t
esc_length(const uint8_t *p)
{
	const char *text = (const char *)p;

	if (strncmp(text, "#033", OCTAL_LEN) == 0)
		return (OCTAL_LEN);
	if (strncmp(text, "\\u001", UNICODE_LEN - 1) == 0 &&
	    (p[5] | 0x20) == 'b')
		return (UNICODE_LEN);
	return (p[0] == BK_ESC);
}

size_t
bk_escape_length(const uint8_t *text)
{
	size_t n;

	if (is_letter_escape(text))
		return (LETTER_LEN);
	if (is_octal_escape(text))
		return (OCTAL_LEN);
	if ((n = esc_length(text)) > 0 && text[n++] == '[') {
		while (is_parameter(text[n]))
			n++;
		if (ends_colour(text[n]))
			return (n + 1);
	}
	return (is_unicode_escape(text) ? UNICODE_LEN : 0);
}

/* Return the length of the ESC character at the end of the `n` bytes at `p`, or 0. */
static size_t
final_esc_length(const uint8_t *p, size_t n)
{
	if (n >= OCTAL_LEN && p[n - OCTAL_LEN] == '#' &&
	    esc_length(p + n - OCTAL_LEN) == OCTAL_LEN)
		return (OCTAL_LEN);
	if (n >= UNICODE_LEN && p[n - UNICODE_LEN] == '\\' &&
	    esc_length(p + n - UNICODE_LEN) == UNICODE_LEN)
		return (UNICODE_LEN);
	return (n > 0 && p[n - 1] == BK_ESC);
}

struct bk_bytes
bk_find_colour(struct bk_bytes text)
{
	const uint8_t *p = text.data, *end = p + text.len;

	while ((p = memchr(p, '[', (size_t)(end - p))) != NULL) {
		size_t n = final_esc_length(text.data, (size_t)(p - text.data));
		const uint8_t *start = p++ - n;

		while (n > 0 && p < end && is_parameter(*p))
			p++;
		if (n > 0 && p < end && ends_colour(*p))
			return (
			    (struct bk_bytes){start, (size_t)(p + 1 - start)});
	}
	return ((struct bk_bytes){0});
}

static bool
ends_with_colour(struct bk_bytes text)
{
	const uint8_t *p = text.data;
	size_t n = text.len;

	if (n == 0 || !ends_colour(p[--n]))
		return (false);
	while (n > 0 && is_parameter(p[n - 1]))
		n--;
	return (n >= 2 && p[--n] == '[' && final_esc_length(p, n) > 0);
}

bool
bk_ends_with_escape(struct bk_bytes text)
{
	const uint8_t *end = text.data + text.len;

	return (
	    (text.len >= LETTER_LEN && is_letter_escape(end - LETTER_LEN)) ||
	    (text.len >= OCTAL_LEN && is_octal_escape(end - OCTAL_LEN)) ||
	    (text.len >= UNICODE_LEN && is_unicode_escape(end - UNICODE_LEN)) ||
	    ends_with_colour(text));
}
