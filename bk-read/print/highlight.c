/* highlight.c - encloses matches in the escape sequences of a terminal. */
#include "bk-read/print/highlight.h"

#include "base/xalloc.h"
#include "format/format.h"

#include <stdlib.h>

#define BOLD_RED "\033[01;31m"
#define NORMAL "\033[m"

static bool
continues_character(uint8_t c)
{
	return ((c & 0xc0) == 0x80);
}

/* Keeps the marks from splitting the payload's own colours and line ends, which would
 * then be escaped. */
static void
unmark_controls(struct bk_bytes payload, bool *marks)
{
	for (size_t i = 0, end = 0; i < payload.len; i++) {
		const uint8_t *p = payload.data + i;

		if (i >= end)
			end = i + bk_colour_length(p, payload.len - i);
		if (i < end || *p == '\r' ||
		    (*p == '\n' && i > 0 && p[-1] == '\r'))
			marks[i] = false;
	}
}

void
highlight(struct matcher *m, struct bk_bytes payload, struct bk_buf *out)
{
	bool *marks = xcalloc(payload.len + 1, sizeof(*marks));

	out->start = out->end = 0;
	matcher_mark(m, payload, marks);
	unmark_controls(payload, marks);
	for (size_t at = 0, end; at < payload.len; at = end) {
		/* An escape sequence must not split a character of UTF-8. */
		end = at + 1;
		while (end < payload.len &&
		    (marks[end] == marks[at] ||
			continues_character(payload.data[end])))
			end++;
		if (marks[at])
			xbuf_put(out, BOLD_RED, sizeof(BOLD_RED) - 1);
		xbuf_put(out, payload.data + at, end - at);
		if (marks[at])
			xbuf_put(out, NORMAL, sizeof(NORMAL) - 1);
	}
	free(marks);
}
