/* matcher.c - tests payloads for whole words and regular expressions. */
#include "bk-read/match/matcher.h"

#include "bk-read/match/literal.h"
#include "format/split/regex.h"

#include <stdlib.h>
#include <string.h>
#include <sys/param.h>

/* Bounds on the text that is searched for in whole batches. A shorter one would rule out
 * too few entries. */
#define REQUIRED_MIN 2
#define REQUIRED_MAX 64

struct matcher {
	struct bk_bytes *texts;
	struct bk_regex **expressions;
	size_t ntexts, nexpressions;
	bool ignore_case;
	/* The longest text that is known to occur in every matching payload. */
	uint8_t required[REQUIRED_MAX];
	size_t required_len;
	const char *failure; /* The reason for the last BK_MATCH_FAILED. */
};

void
matcher_free(struct matcher *m)
{
	if (m == NULL)
		return;
	for (size_t i = 0; m->expressions != NULL && i < m->nexpressions; i++)
		bk_regex_free(m->expressions[i]);
	free(m->expressions);
	free(m->texts);
	free(m);
}

/* Returns a copy of `model` whose texts and expressions are still to be set. */
static struct matcher *
allocate(const struct matcher *model)
{
	struct matcher *m = malloc(sizeof(*m));

	if (m == NULL)
		return (NULL);
	*m = *model;
	m->texts = calloc(m->ntexts + 1, sizeof(*m->texts));
	m->expressions = calloc(m->nexpressions + 1, sizeof(struct bk_regex *));
	if (m->texts == NULL || m->expressions == NULL) {
		matcher_free(m);
		m = NULL;
	}
	return (m);
}

static void
require(struct matcher *m, const void *text, size_t len)
{
	if (len < REQUIRED_MIN || len <= m->required_len)
		return;
	m->required_len = MIN(len, REQUIRED_MAX);
	memcpy(m->required, text, m->required_len);
}

struct matcher *
matcher_new(struct bk_opt_list texts, struct bk_opt_list expressions,
    bool ignore_case)
{
	struct matcher *m = allocate(&(struct matcher){.ntexts = texts.n,
	    .nexpressions = expressions.n,
	    .ignore_case = ignore_case,
	    .failure = "out of memory"});
	uint8_t literal[REQUIRED_MAX];

	for (size_t i = 0; m != NULL && i < texts.n; i++) {
		const char *text = texts.values[i];

		m->texts[i] =
		    (struct bk_bytes){(const uint8_t *)text, strlen(text)};
		require(m, text, m->texts[i].len);
	}
	for (size_t i = 0; m != NULL && i < expressions.n; i++) {
		const char *pattern = expressions.values[i];

		m->expressions[i] =
		    bk_regex_option("grep", pattern, ignore_case);
		require(m, literal,
		    literal_of_regex(pattern, literal, sizeof(literal)));
	}
	return (m);
}

const struct bk_bytes *
matcher_texts(const struct matcher *m, size_t *n)
{
	*n = m->ntexts;
	return (m->texts);
}

static bool
is_word_byte(uint8_t c)
{
	return ((c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z') ||
	    (c >= '0' && c <= '9') || c == '_');
}

/* Returns the first offset from `at` on where `word` occurs with no word character on
 * either side, or text.len. */
static size_t
find_word(const struct matcher *m, struct bk_bytes text, size_t at,
    struct bk_bytes word)
{
	for (; at < text.len; at++) {
		at += literal_find((struct bk_bytes){text.data + at,
				       text.len - at},
		    word, m->ignore_case);
		if (at < text.len &&
		    (at == 0 || !is_word_byte(text.data[at - 1])) &&
		    (at + word.len == text.len ||
			!is_word_byte(text.data[at + word.len])))
			return (at);
	}
	return (text.len);
}

static size_t
skip(void *state, struct bk_bytes text)
{
	const struct matcher *m = state;

	if (m->required_len == 0)
		return (0);
	return (literal_find(text,
	    (struct bk_bytes){m->required, m->required_len}, m->ignore_case));
}

/* The failure of an expression does not matter if anything else rules the payload out. */
static enum bk_match
test(void *state, struct bk_bytes payload)
{
	struct matcher *m = state;
	enum bk_match result = BK_MATCH;
	struct bk_bytes match;

	for (size_t i = 0; i < m->ntexts; i++)
		if (find_word(m, payload, 0, m->texts[i]) == payload.len)
			return (BK_NO_MATCH);
	for (size_t i = 0; i < m->nexpressions; i++) {
		int found =
		    bk_regex_find(m->expressions[i], payload, 0, &match);

		if (found == 0 ||
		    (found < 0 && m->required_len > 0 &&
			skip(m, payload) == payload.len))
			return (BK_NO_MATCH);
		if (found < 0) {
			m->failure = bk_regex_error(m->expressions[i]);
			result = BK_MATCH_FAILED;
		}
	}
	return (result);
}

static void *
copy_state(const void *state)
{
	const struct matcher *model = state;
	struct matcher *m = allocate(model);

	if (m == NULL)
		return (NULL);
	memcpy(m->texts, model->texts, m->ntexts * sizeof(*m->texts));
	for (size_t i = 0; i < m->nexpressions; i++) {
		if ((m->expressions[i] =
			    bk_regex_copy(model->expressions[i])) == NULL) {
			matcher_free(m);
			return (NULL);
		}
	}
	return (m);
}

static void
free_state(void *state)
{
	matcher_free(state);
}

const struct bk_sieve_ops matcher_ops = {copy_state, free_state, skip, test};

const char *
matcher_explain(struct matcher *m, struct bk_bytes payload)
{
	(void)test(m, payload);
	return (m->failure);
}

void
matcher_mark(struct matcher *m, struct bk_bytes payload, bool *marks)
{
	struct bk_bytes match;

	for (size_t i = 0; i < m->ntexts; i++)
		for (size_t at = 0; (at = find_word(m, payload, at,
					 m->texts[i])) < payload.len;
		     at += m->texts[i].len)
			memset(marks + at, true, m->texts[i].len);
	for (size_t i = 0; i < m->nexpressions; i++) {
		size_t from = 0;

		while (from < payload.len &&
		    bk_regex_find(m->expressions[i], payload, from, &match) ==
			1) {
			size_t at = (size_t)(match.data - payload.data);

			memset(marks + at, true, match.len);
			from = MAX(at + match.len, from + 1);
		}
	}
}
