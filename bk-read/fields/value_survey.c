/*
 * value_survey.c - explains an empty result by the values of the keys.
 *
 * An empty result is the normal one for an alert, so a condition causes a warning only if
 * the sample has its key, and nothing in it suggests that the condition is meant literally.
 */
#include "bk-read/fields/value_survey.h"

#include "base/log/log.h"
#include "base/xalloc.h"
#include "bk-read/fields/spelling.h"
#include "bk-read/fields/value_forms.h"
#include "bk-read/match/string_table.h"

#include <inttypes.h>
#include <stdlib.h>
#include <sys/param.h>

#define LISTED_VALUES 5
#define VALUE_BYTES 40 /* A longer value is shortened. */

struct finding {
	struct condition *condition;
	/* See value_forms_suspected(). It becomes 0 once a value shows that the condition may be
	 * meant literally. */
	unsigned suspected;
	/* This is the key's first "=", and a later one contradicts it. */
	bool has_conflict;
	bool has_values;
	bool lists_values;
	struct string_table counts;
};

struct value_survey {
	size_t n;
	struct finding findings[];
};

static bool
has_same_key(const struct finding *a, const struct finding *b)
{
	return (strcmp(a->condition->key, b->condition->key) == 0);
}

/* Returns whether both conditions are "=" on one key, and no text meets both. */
static bool
contradict(const struct finding *a, const struct finding *b)
{
	const char *failure;

	return (has_same_key(a, b) && condition_is_equality(a->condition) &&
	    condition_is_equality(b->condition) &&
	    condition_test(a->condition, b->condition->value, &failure) ==
		BK_NO_MATCH);
}

struct value_survey *
value_survey_new(const struct where *w, bool lists_values)
{
	struct value_survey *s;
	size_t n;

	(void)where_keys(w, &n);
	s = xcalloc(1, sizeof(*s) + n * sizeof(*s->findings));
	for (; s->n < n; s->n++) {
		struct finding *f = &s->findings[s->n], *earlier = NULL;
		struct condition *c = where_condition(w, s->n);

		*f = (struct finding){c, .lists_values = lists_values};
		if (condition_is_equality(c) && !c->is_quoted)
			f->suspected = value_forms_suspected(c->value);
		for (struct finding *e = s->findings; e < f; e++) {
			f->lists_values &= !has_same_key(e, f);
			if (earlier == NULL && contradict(e, f))
				earlier = e;
		}
		if (earlier != NULL)
			earlier->has_conflict = true;
	}
	return (s);
}

void
value_survey_free(struct value_survey *s)
{
	for (size_t i = 0; s != NULL && i < s->n; i++)
		string_table_fini(&s->findings[i].counts);
	free(s);
}

bool
value_survey_is_complete(const struct value_survey *s)
{
	for (const struct finding *f = s->findings; f < s->findings + s->n; f++)
		if (f->suspected != 0 || f->has_conflict || f->lists_values)
			return (false);
	return (true);
}

static void
add_value(struct finding *f, struct bk_bytes value)
{
	bool is_array = value.len >= 2 && value.data[0] == '[' &&
	    value.data[value.len - 1] == ']';
	struct string_item *item;

	f->has_values = true;
	f->has_conflict &= !is_array;
	if (is_array || (value_forms_of(value) & f->suspected) != 0)
		f->suspected = 0;
	value.len = MIN(value.len, VALUE_BYTES + 1);
	if (f->lists_values &&
	    (item = string_table_add(&f->counts, value)) != NULL)
		item->count++;
}

void
value_survey_add(struct value_survey *s, const struct bk_bytes *values)
{
	for (size_t i = 0; i < s->n; i++)
		if (values[i].data != NULL)
			add_value(&s->findings[i], values[i]);
}

static void
warn_of_form(const struct condition *c)
{
	struct bk_buf b = {0};

	xbuf_printf(&b, "%s~", c->key);
	value_forms_put_pattern(&b, c->value);
	bk_log(BK_LOG_WARNING,
	    "no entries match, and '%s' compares literal text; for a pattern or a list, write %s, or put a text in double quotes",
	    c->text, spelling_quote(&b));
	bk_buf_fini(&b);
}

static void
warn_of_conflict(const struct finding *first, const struct finding *end)
{
	struct bk_buf b = {0};

	xbuf_printf(&b, "%s~^(", first->condition->key);
	value_forms_put_literal(&b, first->condition->value);
	for (const struct finding *f = first + 1; f < end; f++)
		if (contradict(first, f)) {
			xbuf_put_u8(&b, '|');
			value_forms_put_literal(&b, f->condition->value);
		}
	xbuf_printf(&b, ")$");
	bk_log(BK_LOG_WARNING,
	    "no entries match, because every --where must hold, and '%s' cannot have several values; for any of them, write %s",
	    first->condition->key, spelling_quote(&b));
	bk_buf_fini(&b);
}

/* Orders values by descending count, and then by their first occurrence. */
static int
compare_items(const void *first, const void *second)
{
	const struct string_item *a = first, *b = second;

	if (a->count != b->count)
		return (a->count > b->count ? -1 : 1);
	return ((a->offset > b->offset) - (a->offset < b->offset));
}

static void
list_values(struct finding *f)
{
	struct string_table *t = &f->counts;
	struct bk_buf b = {0};

	qsort(t->items, t->n, sizeof(*t->items), compare_items);
	for (size_t i = 0; i < MIN(t->n, LISTED_VALUES); i++) {
		struct bk_bytes value = string_of(t, &t->items[i]);

		xbuf_printf(&b, "%s '", i > 0 ? "," : "");
		xcheck(bk_put_escaped(&b,
		    (struct bk_bytes){value.data,
			MIN(value.len, VALUE_BYTES)}));
		xbuf_printf(&b, "%s' (%" PRId64 ")",
		    value.len > VALUE_BYTES ? "..." : "", t->items[i].count);
	}
	bk_log(BK_LOG_WARNING,
	    "no entries match; in a sample, the most frequent values of '%s' are%.*s",
	    f->condition->key, (int)b.end, b.data);
	bk_buf_fini(&b);
}

void
value_survey_report(struct value_survey *s)
{
	for (struct finding *f = s->findings; f < s->findings + s->n; f++) {
		if (f->has_values && f->suspected != 0)
			warn_of_form(f->condition);
		if (f->has_values && f->has_conflict)
			warn_of_conflict(f, s->findings + s->n);
		if (f->counts.n > 0)
			list_values(f);
	}
}
