/* printable.c - escapes or replaces control characters. */
#include "base/text/printable.h"

#include <ctype.h>
#include <stdlib.h>
#include <string.h>

#define ESCAPE_SIZE sizeof("\\xc2\\x80")

size_t
bk_control_length(struct bk_bytes text)
{
	const uint8_t *p = text.data;

	if (text.len >= 2 && p[0] == 0xc2 && p[1] >= 0x80 && p[1] < 0xa0)
		return (2);
	return (text.len > 0 && (p[0] < ' ' || p[0] == 0x7f));
}

/* Consume one control character, or else all bytes before the next one. Return what to
 * print for them, which may be stored in `escape`. */
static struct bk_bytes
next_piece(struct bk_bytes *text, char escape[ESCAPE_SIZE])
{
	const uint8_t *p = text->data;
	size_t n = bk_control_length(*text);

	if (n == 0) {
		for (; text->len > 0 && bk_control_length(*text) == 0;
		     text->len--)
			text->data++;
		return ((struct bk_bytes){p, (size_t)(text->data - p)});
	}
	text->data += n;
	text->len -= n;
	if (*p == '\t' || *p == '\n')
		return (bk_text_bytes(*p == '\t' ? "\\t" : "\\n"));
	(void)snprintf(escape, ESCAPE_SIZE, "%s\\x%02x", n == 2 ? "\\xc2" : "",
	    p[n - 1]);
	return (bk_text_bytes(escape));
}

int
bk_put_printable(struct bk_buf *out, struct bk_bytes text)
{
	char escape[ESCAPE_SIZE];

	while (text.len > 0) {
		struct bk_bytes piece = next_piece(&text, escape);

		if (bk_buf_put(out, piece.data, piece.len) == -1)
			return (-1);
	}
	return (0);
}

void
bk_print_printable(FILE *out, const char *text, const char *end)
{
	struct bk_bytes rest = bk_text_bytes(text);
	char escape[ESCAPE_SIZE];

	while (rest.len > 0) {
		struct bk_bytes piece = next_piece(&rest, escape);

		(void)fwrite(piece.data, 1, piece.len, out);
	}
	(void)fputs(end, out);
}

int
bk_put_shell_word(struct bk_buf *out, const char *word)
{
	const char *quote = word[0] != '\0' ? "" : "'", *control_end = word;
	int r;

	for (const char *p = word; *p != '\0'; p++)
		if (!isalnum((unsigned char)*p) &&
		    strchr("+,-./:@_", *p) == NULL)
			quote = "'";
	r = bk_buf_printf(out, "%s", quote);
	for (const char *p = word; r == 0 && *p != '\0'; p++) {
		if (p >= control_end)
			control_end = p + bk_control_length(bk_text_bytes(p));
		if (p < control_end)
			r = bk_buf_printf(out, "'$'\\%03o''",
			    (unsigned)(unsigned char)*p);
		else if (*p == '\'')
			r = bk_buf_printf(out, "'\\''");
		else
			r = bk_buf_put(out, p, 1);
	}
	return (r == 0 ? bk_buf_printf(out, "%s", quote) : -1);
}

void
bk_replace_controls(char *text)
{
	for (size_t left = strlen(text); left > 0; left--, text++)
		memset(text, '?',
		    bk_control_length(
			(struct bk_bytes){(uint8_t *)text, left}));
}

int
bk_put_shell_path(struct bk_buf *out, const char *path)
{
	bool is_relative = path[0] != '/' && path[0] != '\0';
	char *absolute = is_relative ? realpath(path, NULL) : NULL;
	int r = bk_put_shell_word(out, absolute != NULL ? absolute : path);

	free(absolute);
	return (r);
}
