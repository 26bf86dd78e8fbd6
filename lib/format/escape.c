/* escape.c - parses and writes backslash escapes. */
#include "format/format.h"

#include "base/text/hex_digit.h"
#include "base/text/printable.h"

#include <string.h>

int
bk_escape_parse(const char **text)
{
	static const char letters[] = "ntr0\\", bytes[] = "\n\t\r\0\\";
	const char *t = *text, *found;
	int high, low;

	if (*t == 'x') {
		if ((high = bk_hex_digit((uint8_t)t[1])) == -1 ||
		    (low = bk_hex_digit((uint8_t)t[2])) == -1)
			return (-1);
		*text = t + 3;
		return (high << 4 | low);
	}
	if (*t == '\0' || (found = strchr(letters, *t)) == NULL)
		return (-1);
	*text = t + 1;
	return (bytes[found - letters]);
}

int
bk_put_escaped(struct bk_buf *out, struct bk_bytes name)
{
	bool is_utf8 = bk_utf8_valid(name);
	int r = 0;

	for (size_t i = 0; i < name.len && r != -1; i++) {
		const uint8_t *p = name.data + i;

		if (*p == '\\' || *p == '\t' || *p == '\n') {
			r = bk_buf_printf(out, "\\%c",
			    *p == '\t'     ? 't' :
				*p == '\n' ? 'n' :
					     '\\');
		} else if (*p < ' ' || *p == 0x7f || (*p > 0x7f && !is_utf8)) {
			r = bk_buf_printf(out, "\\x%02x", *p);
		} else if (*p == 0xc2 && p[1] < 0xa0) {
			/* Also escape the control characters U+0080 to U+009F,
			 * which UTF-8 encodes as C2 80 to C2 9F. */
			r = bk_buf_printf(out, "\\xc2\\x%02x", p[1]);
			i++;
		} else {
			r = bk_buf_put(out, p, 1);
		}
	}
	return (r);
}

static size_t
prefix_length(const uint8_t *p, size_t left, const char *prefix)
{
	size_t n = strlen(prefix);

	return (left >= n && memcmp(p, prefix, n) == 0 ? n : 0);
}

/* tput selects ASCII before it resets the colours, and grep and gcc extend each colour over
 * the empty rest of the line. Both sequences count as a part of the colour. */
size_t
bk_colour_length(const uint8_t *p, size_t left)
{
	size_t n = prefix_length(p, left, "\033[") +
	    prefix_length(p, left, "\033(B\033[");

	if (n == 0)
		return (0);
	while (n < left &&
	    ((p[n] >= '0' && p[n] <= '9') || p[n] == ':' || p[n] == ';'))
		n++;
	if (n == left || p[n++] != 'm')
		return (0);
	return (n + prefix_length(p + n, left - n, "\033[K"));
}

/* Return the length of the character or colour at p, or 0 if *p must be escaped. */
static size_t
harmless_length(const uint8_t *p, size_t left)
{
	size_t n = bk_utf8_length(p, left);

	if (*p == '\t' || *p == '\n' ||
	    (*p == '\r' && (left == 1 || p[1] == '\n')))
		return (1);
	if (bk_control_length((struct bk_bytes){p, left}) > 0)
		return (bk_colour_length(p, left));
	/* In 8-bit encodings, the bytes from 0x80 to 0x9f are control characters. */
	return (n == 0 && *p >= 0xa0 ? 1 : n);
}

/* Return whether the text has colours, and the last is not a plain reset. Such a colour could
 * make all later output invisible. */
static bool
leaves_colour(struct bk_bytes text)
{
	for (size_t left = 1; left <= text.len; left++) {
		const uint8_t *p = text.data + text.len - left;

		if (*p != '\033' || bk_colour_length(p, left) == 0)
			continue;
		p += strlen("\033[");
		while (*p == '0')
			p++;
		return (*p != 'm');
	}
	return (false);
}

int
bk_put_terminal_line(struct bk_buf *out, struct bk_bytes text)
{
	for (size_t at = 0, end, n; at < text.len; at = end + 1) {
		end = at;
		while (end < text.len &&
		    (n = harmless_length(text.data + end, text.len - end)) > 0)
			end += n;
		if ((end > at &&
			bk_buf_put(out, text.data + at, end - at) == -1) ||
		    (end < text.len &&
			bk_buf_printf(out, "\\x%02x", text.data[end]) == -1))
			return (-1);
	}
	if (leaves_colour(text) && bk_buf_printf(out, "\033[m") == -1)
		return (-1);
	return (bk_buf_put_u8(out, '\n'));
}
