/* where.c - applies the conditions of --where to the fields of an entry. */
#include "bk-read/fields/where.h"

#include "base/log/log.h"
#include "base/xalloc.h"
#include "bk-read/fields/condition.h"
#include "bk-read/fields/priority.h"
#include "bk-read/fields/required_words.h"
#include "bk-read/fields/skipped_values.h"

#include <stdlib.h>

struct where {
	const char *option;
	struct bk_opt_list texts;
	const struct field_options *o;
	struct condition *conditions;
	const char **keys;
	struct skipped_values *non_numbers;
	struct fields *fields;
	const char *failure;
	/* The words that the index and the scan can use, and those of each "=" condition. */
	struct required_words words, *own_words;
	/* The number of entries that have a key beyond a flaw, and the first such key. */
	int64_t nunread;
	const char *unread_key;
};

static void
where_free(void *state)
{
	struct where *w = state;

	for (size_t i = 0; i < w->texts.n; i++) {
		condition_fini(&w->conditions[i]);
		skipped_values_fini(&w->non_numbers[i]);
		required_words_fini(&w->own_words[i]);
	}
	required_words_fini(&w->words);
	fields_free(w->fields);
	free(w->conditions);
	free(w->keys);
	free(w->non_numbers);
	free(w->own_words);
	free(w);
}

static void
add_words(struct where *w, size_t i)
{
	struct bk_bytes value = w->conditions[i].value;
	/* A group may be a part of a word, and the journal and syslog store some values as
	 * numbers. */
	bool is_spelled_out = !w->o->journal &&
	    !fields_is_group(w->fields, i) &&
	    priority_value(0, w->keys[i]) == NULL;

	w->own_words[i].ignore_case = w->o->ignore_case;
	required_words_add(&w->own_words[i], value);
	if (is_spelled_out)
		required_words_add(&w->words, value);
}

struct where *
where_new(const char *option, struct bk_opt_list conditions,
    const struct field_options *o)
{
	struct where *w = xmalloc(sizeof(*w));
	size_t n = conditions.n;
	bool ok = true;

	*w = (struct where){option, conditions, o,
	    xcalloc(n, sizeof(*w->conditions)), xcalloc(n, sizeof(*w->keys)),
	    .non_numbers = xcalloc(n, sizeof(*w->non_numbers)),
	    .own_words = xcalloc(n, sizeof(*w->own_words)),
	    .words.ignore_case = o->ignore_case};
	for (size_t i = 0; ok && i < n; i++) {
		ok = condition_init(&w->conditions[i], option,
		    conditions.values[i], o->ignore_case);
		w->keys[i] = w->conditions[i].key;
	}
	if (ok)
		w->fields = fields_new(o, w->keys, n);
	for (size_t i = 0; ok && i < n; i++)
		if (condition_is_equality(&w->conditions[i]))
			add_words(w, i);
	if (ok)
		return (w);
	where_free(w);
	return (NULL);
}

static void *
copy(const void *state)
{
	const struct where *w = state;

	return (where_new(w->option, w->texts, w->o));
}

static size_t
skip(void *state, struct bk_bytes text)
{
	const struct where *w = state;

	return (required_words_skip(&w->words, text));
}

/* Returns whether a condition lacks its value only because of a flaw in the entry's
 * JSON. */
static inline bool
is_unread(const struct where *w, size_t i)
{
	struct bk_bytes line = fields_unread_line(w->fields, i);

	return (
	    line.data != NULL && required_words_occur(&w->own_words[i], line));
}

/* Tests a value, and the members of an array. One match decides: "=" and "~" hold, and their
 * negations fail. */
static inline enum bk_match
test_value(struct where *w, size_t i, struct bk_bytes value)
{
	struct condition *c = &w->conditions[i];
	enum bk_match result = condition_test(c, value, &w->failure), decisive;

	if (c->kind == COMPARES_NUMBER)
		return (result);
	decisive = condition_is_negation(c) ? BK_NO_MATCH : BK_MATCH;
	while (result != decisive &&
	    (value = fields_next_member(w->fields, i)).data != NULL) {
		enum bk_match one = condition_test(c, value, &w->failure);

		if (one == decisive || one == BK_MATCH_FAILED)
			result = one;
	}
	return (result);
}

static enum bk_match
test(void *state, struct bk_bytes payload)
{
	struct where *w = state;
	const struct bk_bytes *values =
	    fields_read(w->fields, payload, &w->failure);
	enum bk_match result = values != NULL ? BK_MATCH : BK_MATCH_FAILED;

	for (size_t i = 0; values != NULL && i < w->texts.n; i++) {
		enum bk_match one = values[i].data != NULL ?
		    test_value(w, i, values[i]) :
		    is_unread(w, i) ? BK_MATCH_NOTED :
				      BK_NO_MATCH;

		if (one == BK_NO_MATCH)
			return (one);
		if (one != BK_MATCH && result != BK_MATCH_NOTED)
			result = one;
	}
	return (required_words_are_hidden(&w->words, payload,
		    result == BK_MATCH_NOTED || fields_had_colours(w->fields)) ?
		BK_NO_MATCH :
		result);
}

const struct bk_sieve_ops where_ops = {copy, where_free, skip, test};

const char *const *
where_keys(const struct where *w, size_t *n)
{
	*n = w->texts.n;
	return (w->keys);
}

struct fields *
where_fields(const struct where *w)
{
	return (w->fields);
}

struct condition *
where_condition(const struct where *w, size_t i)
{
	return (&w->conditions[i]);
}

const char *
where_explain(struct where *w, struct bk_bytes payload)
{
	return (test(w, payload) == BK_MATCH_FAILED ? w->failure : NULL);
}

void
where_narrow(const struct where *w, struct index_query *query)
{
	required_words_narrow(&w->words, query);
}

bool
where_uses_index(const struct where *w)
{
	return (w->words.nwords > 0);
}

static void
warn_of_non_numbers(const struct where *w, size_t i, bool is_final)
{
	skipped_values_warn(&w->non_numbers[i], "where", w->texts.values[i],
	    w->conditions[i].limit.kind, is_final);
}

static void
count_unread(struct where *w, const char *key, bool warns)
{
	if (w->nunread++ > 0)
		return;
	w->unread_key = key;
	if (warns)
		bk_log(BK_LOG_WARNING,
		    "--where: cannot judge the entries whose JSON is malformed, cut off or nested too deeply at or before the key '%s'",
		    key);
}

void
where_count(struct where *w, struct bk_bytes payload, bool warns)
{
	const struct bk_bytes *values =
	    fields_read(w->fields, payload, &w->failure);
	const char *unread_key = NULL;

	for (size_t i = 0; values != NULL && i < w->texts.n; i++) {
		if (values[i].data == NULL)
			unread_key = w->keys[i];
		else if (condition_test(&w->conditions[i], values[i],
			     &w->failure) == BK_MATCH_NOTED &&
		    skipped_values_add(&w->non_numbers[i], values[i]) && warns)
			warn_of_non_numbers(w, i, false);
	}
	if (unread_key != NULL)
		count_unread(w, unread_key, warns);
}

bool
where_report(const struct where *w)
{
	for (size_t i = 0; i < w->texts.n; i++)
		warn_of_non_numbers(w, i, true);
	skipped_values_warn_unread("where", w->nunread, w->unread_key);
	return (w->nunread > 0);
}
