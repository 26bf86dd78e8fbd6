/* where.c - applies the conditions of --where to the fields of an entry. */
#include "bk-read/fields/where.h"

#include "bk-read/fields/condition.h"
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
	struct required_words words;
};

static void
where_free(void *state)
{
	struct where *w = state;

	for (size_t i = 0; i < w->texts.n; i++) {
		condition_fini(&w->conditions[i]);
		skipped_values_fini(&w->non_numbers[i]);
	}
	required_words_fini(&w->words);
	fields_free(w->fields);
	free(w->conditions);
	free(w->keys);
	free(w->non_numbers);
	free(w);
}

struct where *
where_new(const char *option, struct bk_opt_list conditions,
    const struct field_options *o)
{
	struct where *w = malloc(sizeof(*w));
	size_t n = conditions.n;
	bool ok;

	if (w == NULL)
		return (NULL);
	*w = (struct where){option, conditions, o,
	    calloc(n, sizeof(*w->conditions)), calloc(n, sizeof(*w->keys)),
	    .non_numbers = calloc(n, sizeof(*w->non_numbers)),
	    .words.ignore_case = o->ignore_case};
	ok = w->conditions != NULL && w->keys != NULL && w->non_numbers != NULL;
	/* where_free() must not touch the items of a missing array. */
	if (!ok)
		w->texts.n = 0;
	for (size_t i = 0; ok && i < n; i++) {
		ok = condition_init(&w->conditions[i], option,
		    conditions.values[i], o->ignore_case);
		w->keys[i] = w->conditions[i].key;
	}
	ok = ok && (w->fields = fields_new(o, w->keys, n)) != NULL;
	/* A group may be a part of a word, and the journal stores some values as numbers. */
	for (size_t i = 0; ok && i < n && !o->journal; i++)
		if (condition_is_equality(&w->conditions[i]) &&
		    !fields_is_group(w->fields, i))
			ok = required_words_add(&w->words,
			    w->conditions[i].value);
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

static enum bk_match
test(void *state, struct bk_bytes payload)
{
	struct where *w = state;
	const struct bk_bytes *values =
	    fields_read(w->fields, payload, &w->failure);
	enum bk_match result = values != NULL ? BK_MATCH : BK_MATCH_FAILED;

	for (size_t i = 0; values != NULL && i < w->texts.n; i++) {
		enum bk_match one = values[i].data == NULL ?
		    BK_NO_MATCH :
		    condition_test(&w->conditions[i], values[i], &w->failure);

		if (one == BK_NO_MATCH)
			return (one);
		if (one != BK_MATCH && result != BK_MATCH_NOTED)
			result = one;
	}
	return (required_words_are_hidden(&w->words, payload) ? BK_NO_MATCH :
								result);
}

const struct bk_sieve_ops where_ops = {copy, where_free, skip, test};

const char *const *
where_keys(const struct where *w, size_t *n)
{
	*n = w->texts.n;
	return (w->keys);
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
where_narrow(const struct where *w, struct bk_index_query *query)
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

void
where_count(struct where *w, struct bk_bytes payload, bool warns)
{
	const struct bk_bytes *values =
	    fields_read(w->fields, payload, &w->failure);

	for (size_t i = 0; values != NULL && i < w->texts.n; i++)
		if (condition_test(&w->conditions[i], values[i], &w->failure) ==
			BK_MATCH_NOTED &&
		    skipped_values_add(&w->non_numbers[i], values[i]) && warns)
			warn_of_non_numbers(w, i, false);
}

void
where_report(const struct where *w)
{
	for (size_t i = 0; i < w->texts.n; i++)
		warn_of_non_numbers(w, i, true);
}
