/* format_scan.c - parses input lines according to a format string. */
#include "format/format_impl.h"

#include "base/text/text.h"

#include <sodium.h>
#include <stdio.h>
#include <string.h>
#include <sys/types.h>

static thread_local char problem[128];

static struct bk_bytes
literal(const struct bk_format *f, const struct bk_piece *p)
{
	struct bk_bytes text = {NULL, p->len};

	if (p->len > 0)
		text.data = f->literals.data + p->from;
	return (text);
}

bool
bk_format_is_scannable(const struct bk_format *f, const char **why)
{
	const struct bk_piece *end = f->pieces + f->npieces;

	for (const struct bk_piece *p = f->pieces; p < end; p++) {
		if (p->letter == '\0')
			continue;
		*why = "an input format supports only the encodings {hex} "
		       "and {b64}";
		if (p->encoding > BK_BASE64)
			return (false);
		*why = "an input format may contain each token (such as %s) "
		       "only once";
		for (const struct bk_piece *q = f->pieces; q < p; q++)
			if (q->letter == p->letter)
				return (false);
		*why = "an input format needs a separator between tokens, "
		       "such as the space in '%t %s'";
		if (p > f->pieces && p->len == 0)
			return (false);
	}
	return (true);
}

/* Decode the hex or base64 text *v and point *v at the result, which is
 * appended to `scratch`. The caller must have reserved the space. Returns -1 if
 * the text is invalid. */
static int
decode(enum bk_encoding encoding, struct bk_buf *scratch, struct bk_bytes *v)
{
	uint8_t *out = scratch->data + scratch->end;
	const char *text = (const char *)v->data;
	size_t capacity = scratch->cap - scratch->end, len = 0;

	if (encoding == BK_PLAIN || v->len == 0)
		return (0);
	if (encoding == BK_HEX &&
	    sodium_hex2bin(out, capacity, text, v->len, NULL, &len, NULL) != 0)
		return (-1);
	if (encoding == BK_BASE64 &&
	    sodium_base642bin(out, capacity, text, v->len, NULL, &len, NULL,
		sodium_base64_VARIANT_ORIGINAL) != 0)
		return (-1);
	bk_buf_commit(scratch, len);
	*v = (struct bk_bytes){out, len};
	return (0);
}

/* Return the length of the first field of `line`, which ends at the first
 * occurrence of the separator. Returns -1 if the separator is missing. */
static ssize_t
find_end(struct bk_bytes line, struct bk_bytes separator)
{
	const uint8_t *found;

	if (separator.len == 0)
		return ((ssize_t)line.len);
	if (line.len < separator.len)
		return (-1);
	found = memmem(line.data, line.len, separator.data, separator.len);
	return (found == NULL ? -1 : found - line.data);
}

static int
mismatch(const char *what, const struct bk_piece *p)
{
	(void)snprintf(problem, sizeof(problem), "%s %%%c", what, p->letter);
	return (-1);
}

/* Consume from the input line the value for one format token, such as %s, and
 * the separator after it. */
static int
scan_token(const struct bk_format *f, const struct bk_piece *p,
    struct bk_bytes *line, struct bk_buf *scratch, struct bk_bytes *value)
{
	struct bk_bytes separator = literal(f, p + 1);
	ssize_t end = find_end(*line, separator);

	if (end == -1)
		return (mismatch(
		    "input does not match the format: missing separator "
		    "after",
		    p));
	*value = (struct bk_bytes){line->data, (size_t)end};
	line->data += value->len + separator.len;
	line->len -= value->len + separator.len;
	if (decode(p->encoding, scratch, value) == -1)
		return (
		    mismatch("input does not match the format: invalid hex or "
			     "base64 value for",
			p));
	return (0);
}

void
bk_skip_prefix(struct bk_bytes *text, const char *prefix)
{
	size_t n = strlen(prefix);

	if (text->len >= n && memcmp(text->data, prefix, n) == 0) {
		text->data += n;
		text->len -= n;
	}
}

void
bk_skip_suffix(struct bk_bytes *text, const char *suffix)
{
	size_t n = strlen(suffix);

	if (text->len >= n &&
	    memcmp(text->data + text->len - n, suffix, n) == 0)
		text->len -= n;
}

static bool
is_plain_body(const struct bk_piece *p)
{
	return (p->letter == 's' && p->encoding == BK_PLAIN);
}

/* Remove a byte order mark from the start of a line and a carriage return from
 * its end, unless they are part of a message body or of the format's text. */
static void
trim_line(const struct bk_format *f, struct bk_bytes *line)
{
	const struct bk_piece *first = f->pieces, *end = first + f->npieces - 1;

	if (first->len > 0 ? literal(f, first).data[0] != (uint8_t)BK_BOM[0] :
			     !is_plain_body(first))
		bk_skip_prefix(line, BK_BOM);
	if (end->len > 0 ? literal(f, end).data[end->len - 1] != '\r' :
			   end == first || !is_plain_body(end - 1))
		bk_skip_suffix(line, "\r");
}

int
bk_format_scan(const struct bk_format *f, struct bk_bytes line,
    bk_scan_fn *value, void *arg, struct bk_buf *scratch, const char **why)
{
	struct bk_bytes begin = literal(f, f->pieces), v;

	*why = problem;
	scratch->start = scratch->end = 0;
	if (bk_buf_reserve(scratch, line.len + 1) == NULL) {
		(void)snprintf(problem, sizeof(problem), "out of memory");
		return (-1);
	}
	trim_line(f, &line);
	if (line.len < begin.len ||
	    (begin.len > 0 && memcmp(line.data, begin.data, begin.len) != 0)) {
		(void)snprintf(problem, sizeof(problem),
		    "input does not match the format: missing the literal "
		    "text before the format's first token");
		return (-1);
	}
	line.data += begin.len;
	line.len -= begin.len;
	for (const struct bk_piece *p = f->pieces; p->letter != '\0'; p++) {
		if (scan_token(f, p, &line, scratch, &v) == -1)
			return (-1);
		value(arg, p->letter, v);
	}
	if (line.len == 0)
		return (0);
	(void)snprintf(problem, sizeof(problem),
	    "input does not match the format: unexpected text at the end");
	return (-1);
}
