/*
 * folded_set.c - folds the texts and each payload to one case, and searches with a word set.
 *
 * Folding replaces a non-ASCII character with the case variant that has the lowest code point,
 * so a text never grows. The word set itself ignores the case of ASCII letters. PCRE2 supplies
 * the variants of each character in the texts, so the result is that of words_fold() in every
 * locale.
 */
#include "bk-read/match/folded_set.h"

#include "base/xalloc.h"
#include "bk-read/match/word_set.h"
#include "bk-read/match/words.h"
#include "format/format.h"

#include <assert.h>
#include <stdlib.h>

#define ASCII_END 0x80
#define SURROGATES 0xd800
#define PRIVATE_USE_END 0xf900
/* The higher planes have no letters with a case. */
#define CASES_END 0x20000
#define UTF8_MAX 4
/* Matches everything but caseless letters and unassigned code points. */
#define MAY_HAVE_CASE "[^\\p{Lo}\\p{Cn}]+"

struct folded_set {
	/* The folded form of each character that occurs in the texts in any case, or else 0. */
	uint32_t lowest[CASES_END];
	struct word_set *words;
	/* The folded texts, which point into `bytes`. */
	struct bk_bytes *texts;
	size_t n;
	struct bk_buf bytes;
};

/* Returns the length of the character at the offset `at`, or 1 for an invalid byte. */
static inline size_t
length_at(struct bk_bytes text, size_t at)
{
	size_t len = text.data[at] < ASCII_END ?
	    1 :
	    bk_utf8_length(text.data + at, text.len - at);

	return (len > 0 ? len : 1);
}

/* Returns the code point of `len` bytes, or 0 if folding never changes them. */
static inline uint32_t
decode(const uint8_t *p, size_t len)
{
	uint32_t c = p[0] & (0x7fU >> len);

	for (size_t i = 1; i < len; i++)
		c = c << 6 | (p[i] & 0x3fU);
	return (len > 1 && c < CASES_END ? c : 0);
}

/* Writes a non-ASCII character, and returns its length. */
static inline size_t
encode(uint32_t c, uint8_t *out)
{
	size_t len = c < 0x800 ? 2 : c < 0x10000 ? 3 : UTF8_MAX;

	for (size_t i = len - 1; i > 0; i--, c >>= 6)
		out[i] = (uint8_t)(0x80 | (c & 0x3f));
	out[0] = (uint8_t)(0xff00U >> len | c);
	return (len);
}

/* `out` must have space for text.len bytes. */
static struct bk_bytes
fold(const struct folded_set *s, struct bk_bytes text, uint8_t *out)
{
	size_t n = 0;

	for (size_t at = 0; at < text.len;) {
		size_t len = length_at(text, at);
		uint32_t lowest =
		    len > 1 ? s->lowest[decode(text.data + at, len)] : 0;

		if (lowest != 0) {
			n += encode(lowest, out + n);
			at += len;
		} else {
			while (len-- > 0)
				out[n++] = text.data[at++];
		}
	}
	assert(n <= text.len);
	return ((struct bk_bytes){out, n});
}

/* Puts the non-ASCII characters that may have a case into `out`, in ascending order. */
static bool
list_candidates(struct bk_buf *out)
{
	struct bk_regex *regex =
	    bk_regex_option("find", MAY_HAVE_CASE, BK_REGEX_UTF);
	uint8_t *all = xbuf_reserve(out, (size_t)CASES_END * UTF8_MAX);
	bool *marks = xcalloc(CASES_END, UTF8_MAX * sizeof(*marks));
	bool ok;
	size_t len = 0;

	for (uint32_t c = ASCII_END; c < CASES_END; c++)
		if (c < SURROGATES || c >= PRIVATE_USE_END)
			len += encode(c, all + len);
	ok =
	    bk_regex_scan(regex, (struct bk_bytes){all, len}, NULL, marks) == 1;
	for (size_t i = 0; ok && i < len; i++)
		if (marks[i])
			all[out->end++] = all[i];
	bk_regex_free(regex);
	free(marks);
	return (ok);
}

/* Records all cases of the character `c`. */
static bool
add_cases(struct folded_set *s, uint32_t c, struct bk_bytes candidates)
{
	char text[UTF8_MAX + 1] = "";
	size_t len = encode(c, (uint8_t *)text);
	struct bk_bytes match;
	struct expression e;
	uint32_t lowest = 0;
	int found;

	s->lowest[c] = c;
	if (memmem(candidates.data, candidates.len, text, len) == NULL)
		return (true);
	if (!words_fold(&e, text))
		return (false);
	for (size_t at = 0; (found = bk_regex_find(e.forms[FORM_MAIN],
				 candidates, at, &match)) == 1;
	     at = (size_t)(match.data - candidates.data) + match.len) {
		uint32_t other = decode(match.data, match.len);

		assert(other != 0);
		if (lowest == 0)
			lowest = other;
		s->lowest[other] = lowest;
	}
	expression_fini(&e);
	return (found == 0);
}

/* Fills s->lowest. */
static bool
find_cases(struct folded_set *s, const struct bk_bytes *texts)
{
	struct bk_buf candidates = {0};
	bool ok = list_candidates(&candidates);

	for (size_t i = 0; i < s->n; i++) {
		for (size_t at = 0, len; ok && at < texts[i].len; at += len) {
			uint32_t c;

			len = length_at(texts[i], at);
			c = decode(texts[i].data + at, len);
			if (c != 0 && s->lowest[c] == 0)
				ok = add_cases(s, c,
				    bk_buf_content(&candidates));
		}
	}
	bk_buf_fini(&candidates);
	return (ok);
}

struct folded_set *
folded_set_new(const struct bk_bytes *texts, size_t n)
{
	struct folded_set *s = xcalloc(1, sizeof(*s));
	uint8_t *out;
	size_t total = 0;

	s->n = n;
	for (size_t i = 0; i < n; i++)
		total += texts[i].len;
	s->texts = xcalloc(n + 1, sizeof(*s->texts));
	out = xbuf_reserve(&s->bytes, total);
	if (find_cases(s, texts)) {
		for (size_t i = 0; i < n; out += texts[i++].len)
			s->texts[i] = fold(s, texts[i], out);
		s->words = word_set_new(s->texts, n, true);
		return (s);
	}
	folded_set_free(s);
	return (NULL);
}

void
folded_set_free(struct folded_set *s)
{
	if (s == NULL)
		return;
	word_set_free(s->words);
	bk_buf_fini(&s->bytes);
	free(s->texts);
	free(s);
}

int
folded_set_test(const struct folded_set *s, struct bk_bytes payload,
    struct bk_buf *space)
{
	uint8_t *out;

	if (expression_is_ascii(payload))
		return (0);
	out = xbuf_reserve(space, payload.len);
	return (word_set_matches(s->words, fold(s, payload, out)));
}

void
folded_set_mark(const struct folded_set *s, struct bk_bytes payload,
    bool *marks)
{
	uint8_t *out = xmalloc(payload.len + 1);
	bool *folded_marks = xcalloc(payload.len + 1, sizeof(*folded_marks));

	struct bk_bytes folded = fold(s, payload, out);
	for (size_t i = 0; i < s->n; i++)
		words_mark(folded, s->texts[i], true, folded_marks);
	/* Both texts have the same number of characters. */
	for (size_t at = 0, from = 0, len; at < payload.len;
	     at += len, from += length_at(folded, from)) {
		len = length_at(payload, at);
		if (folded_marks[from])
			memset(marks + at, true, len);
	}
	free(folded_marks);
	free(out);
}
