/* matcher.c - tests payloads for whole words and regular expressions. */
#include "bk-read/match/matcher.h"

#include "base/xalloc.h"
#include "bk-read/journal/short.h"
#include "bk-read/match/envelope.h"
#include "bk-read/match/expression.h"
#include "bk-read/match/folded_set.h"
#include "bk-read/match/literal.h"
#include "bk-read/match/word_set.h"
#include "bk-read/match/words.h"

#include <assert.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>

/* Bounds on the text that is searched for in whole batches. A shorter one would rule out
 * too few entries. */
#define REQUIRED_MIN 2
#define REQUIRED_MAX 64
/* Fewer alternatives are found faster one by one. */
#define SET_MIN 4
#define NO_MEMORY "out of memory"

/* How an alternative is searched for. The alternatives are stored in this order. */
enum method { BY_WORD_SET, BY_FOLDED_SET, ONE_BY_ONE, NMETHODS };

struct matcher {
	/* A copy of the matcher borrows the texts, their parts and the sets. */
	bool is_copy;
	struct bk_bytes *texts; /* The texts of --find-from and --find. */
	/* For each text from `nset` on, the longest part that literal_find() can search for. */
	struct bk_bytes *parts;
	/* With `needs_alternative`, a match has one of the first `nalternatives` texts. */
	size_t nalternatives;
	bool needs_alternative;
	/* The sets hold the first `nset` alternatives, of which the word set has the first
	 * `nplain`. */
	struct word_set *set;
	struct folded_set *folded;
	size_t nplain, nset;
	struct bk_buf folded_payload;
	/* Every matching payload contains the part of at least one alternative. */
	bool skips_by_parts;
	/* One for each text from `nset` on, then for each --grep, and from `first_omit` on for each
	 * --omit; see expression_at(). A text has no form if words_find() suffices. */
	struct expression *expressions;
	size_t ntexts, first_omit, nexpressions;
	bool ignore_case, journal;
	struct short_format short_format;
	struct envelope envelope;
	/* The longest text that is known to occur in every matching payload. */
	uint8_t required[REQUIRED_MAX];
	size_t required_len;
	const struct bk_sieve_ops *further;
	void *further_state;
	/* In a copy of the matcher, this is further_state, which it must free. */
	void *own_state;
	const char *failure; /* The reason for the last BK_MATCH_FAILED. */
};

static inline struct expression *
expression_at(const struct matcher *m, size_t i)
{
	assert(i >= m->nset);
	return (&m->expressions[i - m->nset]);
}

void
matcher_free(struct matcher *m)
{
	if (m == NULL)
		return;
	for (size_t i = m->nset; m->expressions != NULL && i < m->nexpressions;
	     i++)
		expression_fini(expression_at(m, i));
	free(m->expressions);
	if (!m->is_copy) {
		word_set_free(m->set);
		folded_set_free(m->folded);
		free(m->texts);
		free(m->parts);
	}
	bk_buf_fini(&m->folded_payload);
	if (m->own_state != NULL)
		m->further->free(m->own_state);
	short_fini(&m->short_format);
	envelope_fini(&m->envelope);
	free(m);
}

/* Returns a copy of `model` without expressions. */
static struct matcher *
allocate(const struct matcher *model)
{
	struct matcher *m = xmalloc(sizeof(*m));

	*m = *model;
	m->expressions = NULL;
	m->folded_payload = (struct bk_buf){0};
	m->own_state = NULL;
	m->short_format = (struct short_format){0};
	m->envelope = (struct envelope){0};
	return (m);
}

static void
allocate_expressions(struct matcher *m)
{
	m->expressions =
	    xcalloc(m->nexpressions - m->nset + 1, sizeof(*m->expressions));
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

static bool
needs_folding(const struct matcher *m, const char *text)
{
	return (m->ignore_case && bk_regex_is_unicode(text));
}

/* Returns false when out of memory. */
static bool
set_text(struct matcher *m, size_t i, const char *text)
{
	struct bk_bytes *part;
	bool folds;

	m->texts[i] = bk_text_bytes(text);
	if (i < m->nset)
		return (true);
	folds = needs_folding(m, text);
	part = &m->parts[i - m->nset];
	*part = folds ? longest_ascii_part(text) : m->texts[i];
	if (i >= m->nalternatives)
		require(m, part->data, part->len);
	else
		m->skips_by_parts &= part->len >= REQUIRED_MIN;
	return (!folds || words_fold(expression_at(m, i), text));
}

static void
set_grep(struct matcher *m, struct expression *e, const char *pattern,
    struct bk_opt_list keys)
{
	uint8_t literal[REQUIRED_MAX] = "";

	expression_init(e, "grep", pattern, m->ignore_case);
	for (size_t i = 0; i < keys.n; i++)
		e->defines_field |= expression_has_group(e, keys.values[i]);
	/* An envelope may escape the literal, or cut it in two. */
	if (!e->defines_field)
		require(m, literal,
		    literal_of_regex(pattern, needs_folding(m, pattern),
			literal, sizeof(literal)));
}

static enum method
best_method(const struct matcher *m, const char *text)
{
	return (needs_folding(m, text) ? BY_FOLDED_SET : BY_WORD_SET);
}

static const char *
alternative(const struct matcher_spec *spec, size_t i)
{
	return (i < spec->list.n ? spec->list.values[i] :
				   spec->find.values[i - spec->list.n]);
}

/* Sets the alternatives, and builds their sets. Returns false when out of memory. */
static bool
set_alternatives(struct matcher *m, const struct matcher_spec *spec)
{
	size_t counts[NMETHODS] = {0}, next[NMETHODS] = {0};

	for (size_t i = 0; i < m->nalternatives; i++)
		counts[best_method(m, alternative(spec, i))]++;
	for (size_t i = 0; i < ONE_BY_ONE; i++)
		next[i + 1] = next[i] + (counts[i] >= SET_MIN ? counts[i] : 0);
	m->nplain = next[BY_FOLDED_SET];
	m->nset = next[ONE_BY_ONE];
	m->skips_by_parts &= m->nset == 0;
	m->texts = xcalloc(m->ntexts + 1, sizeof(*m->texts));
	m->parts = xcalloc(m->ntexts - m->nset + 1, sizeof(*m->parts));
	allocate_expressions(m);
	for (size_t i = 0; i < m->nalternatives; i++) {
		const char *text = alternative(spec, i);
		enum method method = best_method(m, text);

		if (counts[method] < SET_MIN)
			method = ONE_BY_ONE;
		if (!set_text(m, next[method]++, text))
			return (false);
	}
	if (m->nplain > 0)
		m->set = word_set_new(m->texts, m->nplain, m->ignore_case);
	if (m->nset == m->nplain)
		return (true);
	m->folded = folded_set_new(m->texts + m->nplain, m->nset - m->nplain);
	return (m->folded != NULL);
}

struct matcher *
matcher_new(const struct matcher_spec *spec)
{
	struct bk_opt_list find = spec->find, grep = spec->grep;
	size_t ntexts = spec->list.n + find.n;
	size_t nalternatives = spec->any ? ntexts : spec->list.n;
	struct matcher *m = allocate(&(struct matcher){.ntexts = ntexts,
	    .nalternatives = nalternatives,
	    .needs_alternative = spec->has_list || nalternatives > 0,
	    .skips_by_parts = nalternatives > 0 && !spec->journal,
	    .first_omit = ntexts + grep.n,
	    .nexpressions = ntexts + grep.n + spec->omit.n,
	    .ignore_case = spec->ignore_case,
	    .journal = spec->journal,
	    .further = spec->further,
	    .further_state = spec->further_state,
	    .failure = NO_MEMORY});
	bool ok = set_alternatives(m, spec);

	for (size_t i = nalternatives; ok && i < ntexts; i++)
		ok = set_text(m, i, find.values[i - spec->list.n]);
	if (!ok) {
		matcher_free(m);
		return (NULL);
	}
	for (size_t i = 0; i < grep.n; i++)
		set_grep(m, expression_at(m, ntexts + i), grep.values[i],
		    spec->keys);
	for (size_t i = 0; i < spec->omit.n; i++)
		expression_init(expression_at(m, m->first_omit + i), "omit",
		    spec->omit.values[i], m->ignore_case);
	return (m);
}

void *
matcher_further_state(const struct matcher *m)
{
	return (m->further_state);
}

const struct bk_bytes *
matcher_texts(const struct matcher *m, size_t *n)
{
	*n = m->nalternatives > 0 ? m->nalternatives : m->ntexts;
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
	return (expression_at(m, i)->forms[FORM_MAIN] == NULL);
}

/* Searches for the text or expression `i`. The result is that of expression_test(). */
static inline int
search(struct matcher *m, size_t i, struct bk_bytes payload)
{
	if (!is_plain_text(m, i))
		return (
		    expression_test(expression_at(m, i), payload, &m->failure));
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

/* Like search(), in the payload and in another form of it. */
static inline int
search_entry(struct matcher *m, size_t i, struct bk_bytes payload,
    struct bk_bytes other)
{
	int found = search(m, i, other), stored;

	if (found == 1 ||
	    (other.data == payload.data && other.len == payload.len))
		return (found);
	stored = search(m, i, payload);
	return (stored != 0 ? stored : found);
}

/* Like search(), in the payload and in the text that the fields come from. */
static int
search_unwrapped(struct matcher *m, size_t i, struct bk_bytes payload)
{
	struct bk_bytes text = envelope_remove(&m->envelope, payload);

	text = envelope_remove_crs(&m->envelope, text);
	return (search_entry(m, i, payload, text));
}

static size_t
skip_by_texts(const struct matcher *m, struct bk_bytes text)
{
	if (m->skips_by_parts)
		return (literal_find_any(text, m->parts, m->nalternatives,
		    m->ignore_case));
	if (m->required_len == 0)
		return (0);
	return (literal_find(text,
	    (struct bk_bytes){m->required, m->required_len}, m->ignore_case));
}

static size_t
skip(void *state, struct bk_bytes text)
{
	const struct matcher *m = state;
	size_t own = skip_by_texts(m, text), further = 0;

	if (m->further != NULL && own < text.len)
		further = m->further->skip(m->further_state, text);
	return (MAX(own, further));
}

/* Like search(), for the texts of both sets. */
static inline int
search_sets(struct matcher *m, struct bk_bytes payload)
{
	int found = m->set != NULL && word_set_matches(m->set, payload);

	if (found == 0 && m->folded != NULL)
		found = folded_set_test(m->folded, payload, &m->folded_payload);
	if (found < 0)
		m->failure = NO_MEMORY;
	return (found);
}

/* The failure of an alternative does not matter if another one matches. */
static enum bk_match
test_alternatives(struct matcher *m, struct bk_bytes payload,
    struct bk_bytes printed)
{
	int stored = search_sets(m, payload);
	int shown = stored != 1 && printed.data != payload.data ?
	    search_sets(m, printed) :
	    0;
	enum bk_match result =
	    stored < 0 || shown < 0 ? BK_MATCH_FAILED : BK_NO_MATCH;

	if (stored == 1 || shown == 1)
		return (BK_MATCH);
	for (size_t i = m->nset; i < m->nalternatives; i++) {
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
test_texts(struct matcher *m, struct bk_bytes payload)
{
	enum bk_match result = BK_MATCH;
	struct bk_bytes printed;
	enum short_result form = convert(m, payload, &printed);

	if (form == SHORT_HIDDEN)
		return (BK_NO_MATCH);
	if (m->needs_alternative &&
	    (result = test_alternatives(m, payload, printed)) == BK_NO_MATCH)
		return (BK_NO_MATCH);
	for (size_t i = m->nalternatives; i < m->nexpressions; i++) {
		bool unwraps =
		    expression_at(m, i)->defines_field && form == SHORT_FOREIGN;
		int found = unwraps ? search_unwrapped(m, i, payload) :
				      search_entry(m, i, payload, printed);

		if (found == (i < m->first_omit ? 0 : 1) ||
		    (found < 0 && m->required_len > 0 &&
			skip_by_texts(m, payload) == payload.len))
			return (BK_NO_MATCH);
		if (found < 0)
			result = BK_MATCH_FAILED;
	}
	return (result);
}

/* BK_NO_MATCH of either test wins. Otherwise the further test decides, unless it
 * matches. */
static enum bk_match
test(void *state, struct bk_bytes payload)
{
	struct matcher *m = state;
	enum bk_match further = m->further != NULL ?
	    m->further->test(m->further_state, payload) :
	    BK_MATCH;
	enum bk_match own =
	    further != BK_NO_MATCH ? test_texts(m, payload) : BK_NO_MATCH;

	return (own == BK_NO_MATCH || further == BK_MATCH ? own : further);
}

static void *
copy_state(const void *state)
{
	const struct matcher *model = state;
	struct matcher *m = allocate(model);

	m->is_copy = true;
	allocate_expressions(m);
	if ((m->further != NULL &&
		(m->further_state = m->own_state =
			m->further->copy(model->further_state)) == NULL)) {
		matcher_free(m);
		return (NULL);
	}
	for (size_t i = m->nset; i < m->nexpressions; i++)
		expression_copy(expression_at(m, i), expression_at(model, i));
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

void
matcher_mark(struct matcher *m, struct bk_bytes payload, bool *marks)
{
	if (m->folded != NULL)
		folded_set_mark(m->folded, payload, marks);
	for (size_t i = 0; i < m->first_omit; i++) {
		bool is_folded = i >= m->nplain && i < m->nset;

		if (i >= m->nset && !is_plain_text(m, i))
			expression_mark(expression_at(m, i), payload, marks);
		else if (!is_folded)
			words_mark(payload, m->texts[i], m->ignore_case, marks);
	}
}
