/* rule_text.c - decodes the pieces of a text, and masks them in their encoded form. */
#include "bk-add/writer/rules/rule_text.h"

#include "base/log/log.h"
#include "base/xalloc.h"
#include "bk-add/writer/rules/line_rules.h"
#include "format/format.h"
#include "format/json_scan.h"

#include <assert.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>
#include <sysexits.h>

void
rule_text_add(struct rule_text *t, struct bk_bytes encoded,
    enum spelling spelling)
{
	if (t->n == t->capacity) {
		t->capacity = 2 * t->capacity + 1;
		t->pieces =
		    xreallocarray(t->pieces, t->capacity, sizeof(*t->pieces));
	}
	t->pieces[t->n++] = (struct text_piece){encoded, spelling};
}

static bool
is_literal(const struct text_piece *p)
{
	return (p->spelling == SPELLING_PLAIN || p->encoded.len == 0 ||
	    (p->spelling == SPELLING_JSON &&
		memchr(p->encoded.data, '\\', p->encoded.len) == NULL));
}

static size_t
decode_piece(const struct text_piece *p, uint8_t *out)
{
	if (is_literal(p)) {
		memcpy(out, p->encoded.data, p->encoded.len);
		return (p->encoded.len);
	}
	if (p->spelling == SPELLING_JSON)
		return (bk_json_unescape(p->encoded, out));
	*out = 0;
	for (size_t i = 0; i < p->encoded.len; i++)
		*out = (uint8_t)(10 * *out + p->encoded.data[i] - '0');
	return (1);
}

struct bk_bytes
rule_text_decode(struct rule_text *t)
{
	if (t->n == 1 && is_literal(t->pieces))
		return (t->pieces->encoded);
	t->decoded.end = 0;
	for (const struct text_piece *p = t->pieces; p < t->pieces + t->n; p++)
		bk_buf_commit(&t->decoded,
		    decode_piece(p,
			xbuf_reserve(&t->decoded, p->encoded.len + 1)));
	return (bk_buf_content(&t->decoded));
}

/* The hide_*() functions return the marks of the next piece. */

static const bool *
hide_plain(uint8_t *at, size_t len, const bool *marks)
{
	const bool *end = marks + len;

	for (const bool *m = marks;
	     (m = memchr(m, 1, (size_t)(end - m))) != NULL;)
		for (; m < end && *m; m++)
			at[m - marks] = MASK_BYTE;
	return (end);
}

static const bool *
hide_json(uint8_t *at, size_t len, const bool *marks)
{
	for (size_t n, size; len > 0; at += n, len -= n, marks += size) {
		n = size = *at < 0x80 ? 1 : MAX(1, bk_utf8_length(at, len));
		if (*at == '\\')
			n = bk_json_escape_length((struct bk_bytes){at, len},
			    &size);
		if (*marks || (size > 1 && memchr(marks, 1, size) != NULL))
			memset(at, MASK_BYTE, n);
	}
	return (marks);
}

/* One digit has no space for the code of MASK_BYTE. */
static const bool *
hide_number(uint8_t *at, size_t len, const bool *marks)
{
	static const char *const codes[] = {"0", "42", " 42"};

	assert(len >= 1 && len <= 3);
	if (*marks)
		memcpy(at, codes[len - 1], len);
	return (marks + 1);
}

void
rule_text_hide(const struct rule_text *t, const bool *marks)
{
	static typeof(hide_plain) *const hide[] = {[SPELLING_PLAIN] =
						       hide_plain,
	    [SPELLING_JSON] = hide_json,
	    [SPELLING_NUMBER] = hide_number};

	for (const struct text_piece *p = t->pieces; p < t->pieces + t->n; p++)
		marks = hide[p->spelling]((uint8_t *)p->encoded.data,
		    p->encoded.len, marks);
}
