/* words.c - applies the word boundaries and the case folding of --find. */
#include "bk-read/match/words.h"

#include "base/xalloc.h"
#include "bk-read/match/literal.h"
#include "client/index/word_escapes.h"
#include "format/format.h"

#include <string.h>

/* The only non-ASCII letters that Unicode folds to ASCII ones, namely to k and s. */
#define KELVIN_SIGN "\xe2\x84\xaa"
#define LONG_S "\xc5\xbf"

static bool
is_word_byte(uint8_t c)
{
	return ((c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z') ||
	    (c >= '0' && c <= '9') || c == '_');
}

bool
words_may_end(struct bk_bytes text, size_t at)
{
	return (at == 0 || at >= text.len || !is_word_byte(text.data[at - 1]) ||
	    !is_word_byte(text.data[at]));
}

bool
words_may_begin(struct bk_bytes text, size_t at)
{
	return (words_may_end(text, at) ||
	    bk_ends_with_escape((struct bk_bytes){text.data, at}));
}

size_t
words_find(struct bk_bytes text, size_t at, struct bk_bytes words,
    bool ignore_case)
{
	for (; at < text.len; at++) {
		at += literal_find((struct bk_bytes){text.data + at,
				       text.len - at},
		    words, ignore_case);
		if (at < text.len && words_may_end(text, at + words.len) &&
		    words_may_begin(text, at))
			return (at);
	}
	return (text.len);
}

void
words_mark(struct bk_bytes text, struct bk_bytes words, bool ignore_case,
    bool *marks)
{
	for (size_t at = 0;
	     (at = words_find(text, at, words, ignore_case)) < text.len;
	     at += words.len)
		memset(marks + at, true, words.len);
}

/* Appends the expression for the character of `len` bytes at `c`. */
static void
put_character(struct bk_buf *out, const char *c, size_t len)
{
	if (strchr("KkSs", *c) != NULL) {
		xbuf_printf(out, "(?-i:%c|%c)", *c, *c ^ ('a' - 'A'));
		return;
	}
	if (len == 1) {
		xbuf_printf(out, "\\x%02x", (unsigned)*c);
		return;
	}
	if (strncmp(c, KELVIN_SIGN, len) == 0 || strncmp(c, LONG_S, len) == 0) {
		xbuf_printf(out, "(?-i:%.*s)", (int)len, c);
		return;
	}
	xbuf_put(out, c, len);
}

/* Without (*UCP), the word characters of \b are those of is_word_byte(). */
static const char *
boundary(char edge)
{
	return (is_word_byte((uint8_t)edge) ? "\\b" : "");
}

bool
words_fold(struct expression *e, const char *words)
{
	struct bk_buf pattern = {0};
	struct bk_regex *regex = NULL;
	size_t len = strlen(words);

	xbuf_printf(&pattern, "(*UTF)");
	for (size_t i = 0, n; i < len; i += n) {
		n = bk_utf8_length((const uint8_t *)words + i, len - i);
		put_character(&pattern, words + i, n);
	}
	xbuf_printf(&pattern, "%s", boundary(words[len - 1]));
	xbuf_put_u8(&pattern, '\0');
	regex = bk_regex_option("find", (const char *)pattern.data,
	    BK_REGEX_IGNORE_CASE);
	bk_buf_fini(&pattern);
	*e = (struct expression){.forms[FORM_MAIN] = regex,
	    .may_begin = words_may_begin};
	return (regex != NULL);
}
