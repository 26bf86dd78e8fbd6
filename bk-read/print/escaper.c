/* escaper.c - replaces the end of a buffer with its escaped form. */
#include "bk-read/print/escaper.h"

#include "base/text/printable.h"
#include "base/xalloc.h"
#include "format/format.h"

/* The loop has no early exit, so that the compiler can vectorize it. */
static bool
is_plain(struct bk_bytes text)
{
	uint8_t needs_escape = 0;

	for (size_t i = 0; i < text.len; i++)
		needs_escape |= (text.data[i] < ' ') | (text.data[i] > '~') |
		    (text.data[i] == '\\');
	return (needs_escape == 0);
}

/* Escapes the control characters other than tabs. */
static void
put_literal(struct bk_buf *out, struct bk_bytes text)
{
	const uint8_t *tab;

	while ((tab = memchr(text.data, '\t', text.len)) != NULL) {
		size_t len = (size_t)(tab - text.data);

		xcheck(
		    bk_put_printable(out, (struct bk_bytes){text.data, len}));
		xbuf_put_u8(out, '\t');
		text = (struct bk_bytes){tab + 1, text.len - len - 1};
	}
	xcheck(bk_put_printable(out, text));
}

void
escaper_rewrite(struct escaper *e, char letter, struct bk_buf *out, size_t len)
{
	struct bk_bytes part = {out->data + out->end - len, len};

	e->ends_line = part.data[len - 1] == '\n';
	if ((e->scope != ESCAPES_ROW && letter != '{') || is_plain(part))
		return;
	e->part.end = 0;
	xbuf_put(&e->part, part.data, len);
	part = bk_buf_content(&e->part);
	out->end -= len;
	if (letter == '\0') {
		put_literal(out, part);
		return;
	}
	/* In 8-bit encodings, the bytes from 0x80 to 0x9f are control characters. */
	if (e->scope == ESCAPES_ROW || !bk_utf8_valid(part)) {
		xcheck(bk_put_escaped(out, part));
		return;
	}
	xcheck(bk_put_printable(out, part));
}

void
escaper_end_row(struct escaper *e, struct bk_buf *out)
{
	if (e->ends_line)
		out->end -= strlen("\\n");
	e->ends_line = false;
}

void
escaper_fini(struct escaper *e)
{
	bk_buf_fini(&e->part);
}
