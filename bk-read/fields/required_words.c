/*
 * required_words.c - rules out entries by the words of the values of --where.
 *
 * The words of a value after "=" occur in every entry that matches, so both a scan and the
 * index can rule out entries without parsing them. These are the exceptions:
 *
 * - A word may follow an escape, such as \x22, that the index takes as a part of the word.
 * - A container runtime may have cut a long line, and with it a word, in two.
 * - JSON may spell a dot as \u002e, which hides a triple of words from the index.
 * - JSON may spell a letter or digit as an escape, and a colour code may divide a word or a
 *   triple. If that hides one, the entry is rejected even without an index, so that an index
 *   never changes the result.
 */
#include "bk-read/fields/required_words.h"

#include "base/text/prefix.h"
#include "base/xalloc.h"
#include "bk-read/fields/span.h"
#include "bk-read/match/literal.h"
#include "client/index/word_escapes.h"
#include "format/json_scan.h"
#include "format/split/container_line.h"

#include <ctype.h>
#include <stdlib.h>

#define ESCAPED_DOT "u002e"

void
required_words_fini(struct required_words *w)
{
	for (size_t i = 0; i <= w->ndots; i++)
		bk_buf_fini(&w->spellings[i]);
	free(w->words);
	free(w->triples);
}

static bool
is_in_word(uint8_t c)
{
	return (c < 0x80 && isalnum(c));
}

/* Adds the triple that the last three words form. */
static void
add_triple(struct required_words *w)
{
	struct bk_bytes last = w->words[w->nwords - 1];

	XARRAY_GROW(w->triples, w->ntriples);
	w->triples[w->ntriples++] =
	    between(w->words[w->nwords - 3].data, last.data + last.len);
}

/* With `joins`, the word follows the previous one and a dot. */
static void
add_word(struct required_words *w, struct bk_bytes word, bool joins)
{
	int len = (int)word.len;

	XARRAY_GROW(w->words, w->nwords);
	w->words[w->nwords++] = word;
	if (word.len > w->longest.len)
		w->longest = word;
	xbuf_printf(&w->spellings[0], "%c%.*s", joins ? '.' : ' ', len,
	    word.data);
	if (!joins)
		return;
	w->ndots++;
	xbuf_printf(&w->spellings[w->ndots], ESCAPED_DOT "%.*s", len,
	    word.data);
}

void
required_words_add(struct required_words *w, struct bk_bytes value)
{
	const uint8_t *p = value.data, *end = p + value.len;
	size_t njoined = 0;

	for (bool follows_number = false; p < end; p++) {
		struct bk_bytes word = {p, 0};
		bool is_usable =
		    p == value.data || !bk_json_has_hex_escape(p[-1]);
		/* Only three or more numbers with dots between them form a triple. */
		bool joins = follows_number && p[-1] == '.' && isdigit(*p) &&
		    w->ndots < DOTS_MAX;

		for (; is_in_word(*p); p++)
			word.len++;
		if (is_usable && word.len > 0)
			add_word(w, word, joins);
		njoined = joins ? njoined + 1 : 1;
		if (njoined >= 3)
			add_triple(w);
		follows_number = is_usable && isdigit(*word.data);
	}
	for (size_t i = 0; i <= w->ndots; i++)
		w->alternatives[i] = bk_buf_content(&w->spellings[i]);
}

/* Skips to the longest word, or to a newline, because a container runtime may have cut that
 * word in two. */
size_t
required_words_skip(const struct required_words *w, struct bk_bytes text)
{
	const struct bk_bytes wanted[] = {w->longest, bk_text_bytes("\n")};

	return (w->longest.len < 2 ?
		0 :
		literal_find_any(text, wanted, 2, w->ignore_case));
}

/* Returns whether the text contains `word` as a whole word, by the rules of the index. */
static bool
has_word(struct bk_bytes text, struct bk_bytes word, bool ignore_case)
{
	for (size_t at = 0, end; at < text.len; at++) {
		at += literal_find((struct bk_bytes){text.data + at,
				       text.len - at},
		    word, ignore_case);
		end = at + word.len;
		if (at < text.len &&
		    (end == text.len || !is_in_word(text.data[end])) &&
		    (at == 0 || !is_in_word(text.data[at - 1]) ||
			bk_ends_with_escape((struct bk_bytes){text.data, at})))
			return (true);
	}
	return (false);
}

bool
required_words_occur(const struct required_words *w, struct bk_bytes text)
{
	for (size_t i = 0; i < w->nwords; i++)
		if (!has_word(text, w->words[i], w->ignore_case))
			return (false);
	return (true);
}

/* Returns whether the index finds the triples in a text, or an escaped dot in their
 * place. */
static bool
has_triples(const struct required_words *w, struct bk_bytes text)
{
	bool has_all = true;

	for (size_t i = 0; has_all && i < w->ntriples; i++)
		has_all = has_word(text, w->triples[i], true);
	for (size_t i = 1; !has_all && i <= w->ndots; i++)
		if (has_word(text, w->alternatives[i], true))
			return (true);
	return (has_all);
}

bool
required_words_are_hidden(const struct required_words *w,
    struct bk_bytes payload, bool is_suspect)
{
	struct bk_time_context times = {0};
	const uint8_t *newline;

	if (w->nwords == 0)
		return (false);
	if (!is_suspect &&
	    (memchr(payload.data, '\\', payload.len) == NULL ||
		!bk_contains(payload, "\\u00")))
		return (false);
	if ((newline = memchr(payload.data, '\n', payload.len)) != NULL) {
		struct bk_bytes line = {payload.data,
		    (size_t)(newline - payload.data)};

		if (bk_container_line_locate(line, &times).is_partial)
			return (false);
	}
	return (!required_words_occur(w, payload) || !has_triples(w, payload));
}

void
required_words_narrow(const struct required_words *w, struct index_query *query)
{
	/* CRI marks a cut line with P. Docker has no mark, but has the key "stream". */
	static const char *const cut_lines[] = {"stdout stderr", "p stream",
	    NULL};

	query->also = w->alternatives;
	query->nalso = w->nwords > 0 ? 1 + w->ndots : 0;
	query->exempt = cut_lines;
}
