/* matcher.c - tests payloads for whole words and regular expressions. */
#include "bk-read/match/matcher.h"

#include "bk-read/journal/short.h"
#include "bk-read/match/expression.h"
#include "bk-read/match/literal.h"
#include "bk-read/match/words.h"

#include <stdlib.h>
#include <string.h>
#include <sys/param.h>

/* Bounds on the text that is searched for in whole batches. A shorter one would rule out
 * too few entries. */
#define REQUIRED_MIN 2
#define REQUIRED_MAX 64
#define NO_MEMORY "out of memory"

struct matcher {
	struct bk_bytes *texts; /* The texts of --find. */
	/* The longest part of each text that literal_find() can search for. */
	struct bk_bytes *parts;
	/* With --any and several texts, this equals `ntexts`. Otherwise it is 0. */
	size_t nalternatives;
	/* Every matching payload contains at least one of `parts`. */
	bool skips_by_parts;
	/* One for each --find, then for each --grep, and from `first_omit` on for each --omit.
	 * A text has no form if words_find() suffices. */
	struct expression *expressions;
	size_t ntexts, first_omit, nexpressions;
	bool ignore_case, journal;
	struct short_format short_format;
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
		expression_fini(&m->expressions[i]);
	free(m->expressions);
	free(m->texts);
	free(m->parts);
	short_fini(&m->short_format);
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
	m->short_format = (struct short_format){0};
	m->texts = calloc(m->ntexts + 1, sizeof(*m->texts));
	m->parts = calloc(m->ntexts + 1, sizeof(*m->parts));
	m->expressions = calloc(m->nexpressions + 1, sizeof(*m->expressions));
	if (m->texts == NULL || m->parts == NULL || m->expressions == NULL) {
		matcher_free(m);
		m = NULL;
	}
	return (m);
}

static void
require(struct matcher *m, const void *text, size_t len)
{
	/* The short format has text that is not in the payload. */
	if (m->journal || len < REQUIRED_MIN || len <= m->required_len)
		return;
	m->required_len = MIN(len, REQUIRED_MAX);
	memcpy(m->required, text, m->required_len);
}

static size_t
ascii_length(const char *text)
{
	size_t n = 0;

	while (text[n] != '\0' && (uint8_t)text[n] < 0x80)
		n++;
	return (n);
}

static struct bk_bytes
longest_ascii_part(const char *text)
{
	struct bk_bytes longest = {0};

	for (; *text != '\0'; text++)
		if (ascii_length(text) > longest.len)
			longest = (struct bk_bytes){(const uint8_t *)text,
			    ascii_length(text)};
	return (longest);
}

/* Returns false when out of memory. */
static bool
set_text(struct matcher *m, size_t i, const char *text)
{
	struct bk_bytes *part = &m->parts[i];
	bool folds = m->ignore_case && expression_is_unicode(text);

	*part = m->texts[i] = bk_text_bytes(text);
	if (folds)
		*part = longest_ascii_part(text);
	if (m->nalternatives == 0)
		require(m, part->data, part->len);
	m->skips_by_parts &= part->len >= REQUIRED_MIN;
	return (!folds || words_fold(&m->expressions[i], text));
}

static void
set_expression(struct matcher *m, size_t i, const char *pattern)
{
	uint8_t literal[REQUIRED_MAX] = "";

	expression_init(&m->expressions[i], i < m->first_omit ? "grep" : "omit",
	    pattern, m->ignore_case);
	if (i < m->first_omit)
		require(m, literal,
		    literal_of_regex(pattern,
			m->ignore_case && expression_is_unicode(pattern),
			literal, sizeof(literal)));
}

struct matcher *
matcher_new(struct bk_opt_list find, struct bk_opt_list grep,
    struct bk_opt_list omit, bool ignore_case, bool journal, bool any)
{
	size_t nalternatives = any && find.n > 1 ? find.n : 0;
	struct matcher *m = allocate(&(struct matcher){.ntexts = find.n,
	    .nalternatives = nalternatives,
	    .skips_by_parts = nalternatives > 0 && !journal,
	    .first_omit = find.n + grep.n,
	    .nexpressions = find.n + grep.n + omit.n,
	    .ignore_case = ignore_case,
	    .journal = journal,
	    .failure = NO_MEMORY});

	if (m == NULL)
		return (NULL);
	for (size_t i = 0; i < find.n; i++) {
		if (!set_text(m, i, find.values[i])) {
			matcher_free(m);
			return (NULL);
		}
	}
	for (size_t i = 0; i < grep.n; i++)
		set_expression(m, find.n + i, grep.values[i]);
	for (size_t i = 0; i < omit.n; i++)
		set_expression(m, m->first_omit + i, omit.values[i]);
	return (m);
}

const struct bk_bytes *
matcher_texts(const struct matcher *m, size_t *n)
{
	*n = m->ntexts;
	return (m->texts);
}

bool
matcher_accepts_any(const struct matcher *m)
{
	return (m->nalternatives > 0);
}

static inline bool
is_plain_text(const struct matcher *m, size_t i)
{
	return (m->expressions[i].forms[FORM_MAIN] == NULL);
}

/* Searches for the text or expression `i`. The result is that of expression_test(). */
static inline int
search(struct matcher *m, size_t i, struct bk_bytes payload)
{
	if (!is_plain_text(m, i))
		return (
		    expression_test(&m->expressions[i], payload, &m->failure));
	return (
	    words_find(payload, 0, m->texts[i], m->ignore_case) < payload.len);
}

/* Sets *printed to the text that is printed for a payload. */
static inline enum short_result
convert(struct matcher *m, struct bk_bytes payload, struct bk_bytes *printed)
{
	*printed = payload;
	return (m->journal ? short_convert(&m->short_format, payload, printed) :
			     SHORT_FOREIGN);
}

/* Like search(), in both the stored and the printed form of an entry. */
static inline int
search_entry(struct matcher *m, size_t i, struct bk_bytes payload,
    struct bk_bytes printed)
{
	int found = search(m, i, printed), stored;

	if (found == 1 || printed.data == payload.data)
		return (found);
	stored = search(m, i, payload);
	return (stored != 0 ? stored : found);
}

static size_t
skip(void *state, struct bk_bytes text)
{
	const struct matcher *m = state;

	if (m->skips_by_parts)
		return (literal_find_any(text, m->parts, m->ntexts,
		    m->ignore_case));
	if (m->required_len == 0)
		return (0);
	return (literal_find(text,
	    (struct bk_bytes){m->required, m->required_len}, m->ignore_case));
}

/* The failure of an alternative does not matter if another one matches. */
static enum bk_match
test_alternatives(struct matcher *m, struct bk_bytes payload,
    struct bk_bytes printed)
{
	enum bk_match result = BK_NO_MATCH;

	for (size_t i = 0; i < m->nalternatives; i++) {
		int found = search_entry(m, i, payload, printed);

		if (found == 1)
			return (BK_MATCH);
		if (found < 0)
			result = BK_MATCH_FAILED;
	}
	return (result);
}

/* The failure of an expression does not matter if anything else rules the payload out. */
static enum bk_match
test(void *state, struct bk_bytes payload)
{
	struct matcher *m = state;
	enum bk_match result = BK_MATCH;
	struct bk_bytes printed;
	enum short_result form = convert(m, payload, &printed);

	if (form == SHORT_HIDDEN)
		return (BK_NO_MATCH);
	if (form == SHORT_NO_MEMORY) {
		m->failure = NO_MEMORY;
		return (BK_MATCH_FAILED);
	}
	if (m->nalternatives > 0 &&
	    (result = test_alternatives(m, payload, printed)) == BK_NO_MATCH)
		return (BK_NO_MATCH);
	for (size_t i = m->nalternatives; i < m->nexpressions; i++) {
		int found = search_entry(m, i, payload, printed);

		if (found == (i < m->first_omit ? 0 : 1) ||
		    (found < 0 && m->required_len > 0 &&
			skip(m, payload) == payload.len))
			return (BK_NO_MATCH);
		if (found < 0)
			result = BK_MATCH_FAILED;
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
	memcpy(m->parts, model->parts, m->ntexts * sizeof(*m->parts));
	for (size_t i = 0; i < m->nexpressions; i++) {
		if (!expression_copy(&m->expressions[i],
			&model->expressions[i])) {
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

bool
matcher_omits(struct matcher *m, struct bk_bytes payload)
{
	struct bk_bytes printed;

	(void)convert(m, payload, &printed);
	for (size_t i = m->first_omit; i < m->nexpressions; i++)
		if (search_entry(m, i, payload, printed) == 1)
			return (true);
	return (false);
}

const char *
matcher_explain(struct matcher *m, struct bk_bytes payload)
{
	(void)test(m, payload);
	return (m->failure);
}

static void
mark_text(const struct matcher *m, struct bk_bytes text,
    struct bk_bytes payload, bool *marks)
{
	for (size_t at = 0;
	     (at = words_find(payload, at, text, m->ignore_case)) < payload.len;
	     at += text.len)
		memset(marks + at, true, text.len);
}

void
matcher_mark(struct matcher *m, struct bk_bytes payload, bool *marks)
{
	for (size_t i = 0; i < m->first_omit; i++) {
		if (is_plain_text(m, i))
			mark_text(m, m->texts[i], payload, marks);
		else
			expression_mark(&m->expressions[i], payload, marks);
	}
}
