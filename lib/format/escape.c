/* escape.c - parses and writes backslash escapes. */
#include "format/format.h"

#include <string.h>

static int
hex_digit(char c)
{
	if (c >= '0' && c <= '9')
		return (c - '0');
	c |= 0x20;
	return (c >= 'a' && c <= 'f' ? c - 'a' + 10 : -1);
}

int
bk_escape_parse(const char **text)
{
	static const char letters[] = "ntr0\\", bytes[] = "\n\t\r\0\\";
	const char *t = *text, *found;
	int high, low;

	if (*t == 'x') {
		if ((high = hex_digit(t[1])) == -1 ||
		    (low = hex_digit(t[2])) == -1)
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
