/*
 * filter.c - parses and evaluates expressions such as "((A=1 OR A=2) AND B=3)".
 *
 * journalctl does not quote the values, and expands a pattern of units through an index.
 * It therefore gets a placeholder for each such value, with the number of its operand.
 */
#include "bk-add/journal/filter.h"

#include "base/array.h"
#include "bk-add/journal/members.h"

#include <fnmatch.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>

#define LABEL "Journal filter: "
#define PLACEHOLDER "bk-operand-"
#define DEPTH_MAX 16
/* journalctl cuts a message at 2 KiB, so it translates only this many units at a time. */
#define UNITS_MAX 3

struct term {
	enum term_kind {
		TERM_NONE,
		TERM_EQUALS,
		TERM_PATTERN,
		TERM_AND,
		TERM_OR
	} kind;
	const char *field, *value;
};

static bool
starts_with(const char *text, const char *prefix)
{
	return (strncmp(text, prefix, strlen(prefix)) == 0);
}

static bool
is_unit(const char *operand)
{
	return (starts_with(operand, "--unit=") ||
	    starts_with(operand, "--user-unit="));
}

static bool
is_pattern(const char *operand)
{
	return (is_unit(operand) && strpbrk(operand, "*?[") != NULL);
}

/* Return the value for which an operand needs a placeholder, or NULL. */
static const char *
replaced_value(const char *operand)
{
	const char *equals = strchr(operand, '=');

	if (equals == NULL || *operand == '/' ||
	    (*operand == '-' && !is_pattern(operand) &&
		!starts_with(operand, "--identifier=")))
		return (NULL);
	return (equals + 1);
}

/* The functions below parse the expression. They return false if they cannot. */

static bool
add_term(struct filter *f, struct term term)
{
	if (BK_ARRAY_GROW(f->terms, f->n) == -1)
		return (false);
	f->terms[f->n++] = term;
	return (true);
}

/* Decode the C escapes that the name of a unit or a path can need. */
static bool
unescape(char *text)
{
	char *to = text;

	for (; *text != '\0'; text++) {
		if (*text == '\\' && strspn(++text, "\\\"'") == 0)
			return (false);
		*to++ = *text;
	}
	*to = '\0';
	return (true);
}

static bool
add_match(struct filter *f, char *text)
{
	const struct words *matches = &f->operands->matches;
	struct term t = {.kind = TERM_EQUALS, .field = strsep(&text, "=")};

	if (text == NULL || !unescape(text))
		return (false);
	t.value = text;
	if (starts_with(text, PLACEHOLDER)) {
		size_t i = strtoul(text + strlen(PLACEHOLDER), NULL, 10);

		if (i >= matches->n ||
		    (t.value = replaced_value(matches->all[i])) == NULL)
			return (false);
		if (is_pattern(matches->all[i]))
			t.kind = TERM_PATTERN;
	}
	f->has_pattern |= t.kind == TERM_PATTERN;
	f->value_size += strlen(t.value);
	return (add_term(f, t));
}

static bool
parse(struct filter *f, char *text)
{
	/* The operator of each open parenthesis that awaits its right operand. */
	enum term_kind pending[DEPTH_MAX] = {TERM_NONE};
	size_t depth = 0;

	while (text != NULL) {
		char *word = strsep(&text, " "),
		     *end = word + strcspn(word, ")");
		size_t opens = strspn(word, "("), closes = strspn(end, ")");

		depth += opens;
		if (depth >= DEPTH_MAX || closes > depth || end[closes] != '\0')
			return (false);
		*end = '\0';
		if (!add_match(f, word + opens))
			return (false);
		for (size_t i = 0; i <= closes; i++) {
			struct term t = {.kind = pending[depth - i]};

			if (t.kind != TERM_NONE && !add_term(f, t))
				return (false);
			pending[depth - i] = TERM_NONE;
		}
		depth -= closes;
		if ((word = strsep(&text, " ")) == NULL)
			return (depth == 0);
		if (strcmp(word, "AND") != 0 && strcmp(word, "OR") != 0)
			return (false);
		pending[depth] = *word == 'A' ? TERM_AND : TERM_OR;
	}
	return (false);
}

/* The functions below query journalctl. */

static bool
on_message(void *arg, struct bk_bytes line)
{
	char **text = arg;
	const char *label = memmem(line.data, line.len, LABEL, strlen(LABEL));

	if (label != NULL && *text == NULL)
		*text = strndup(label,
		    line.len - (size_t)(label - (const char *)line.data));
	return (true);
}

/* Return the operand `i`, from malloc(), or NULL. A placeholder replaces `value`, unless
 * that is NULL. */
static char *
with_placeholder(const char *operand, const char *value, size_t i)
{
	char *result;

	if (value == NULL)
		return (strdup(operand));
	/* A pattern can match slices, which journalctl looks for in more fields. */
	return (asprintf(&result, "%.*s" PLACEHOLDER "%zu.slice",
		    (int)(value - operand), operand, i) == -1 ?
		NULL :
		result);
}

/* Get the expression for one group of units and all other matches. If `text` is NULL,
 * only let journalctl check all operands. */
static enum bk_status
query(struct journalctl *c, size_t group, char **text)
{
	const struct words *matches = &c->operands->matches;
	char **more = calloc(matches->n + 2, sizeof(*more)),
	     lines[] = "--lines=0";
	enum bk_status status = BK_OK;
	size_t n = 0, units = 0;

	if (more == NULL)
		return (journalctl_out_of_memory(c));
	for (size_t i = 0; i < matches->n && status == BK_OK; i++) {
		const char *operand = matches->all[i];
		const char *value = text != NULL || is_pattern(operand) ?
		    replaced_value(operand) :
		    NULL;

		if (text != NULL && is_unit(operand) &&
		    units++ / UNITS_MAX != group)
			continue;
		if ((more[n++] = with_placeholder(operand, value, i)) == NULL)
			status = journalctl_out_of_memory(c);
	}
	more[n] = lines;
	if (status == BK_OK)
		status =
		    journalctl_query(c, text != NULL ? WITH_DEBUG : WITH_FILTER,
			(const char *const *)more,
			text != NULL ? on_message : NULL, text);
	while (n > 0)
		free(more[--n]);
	free(more);
	return (status);
}

/* An entry must belong to any of the units, so the groups are alternatives. */
static enum bk_status
translate(struct filter *f, struct journalctl *c, size_t groups)
{
	if ((f->texts.all = calloc(groups, sizeof(*f->texts.all))) == NULL)
		return (journalctl_out_of_memory(c));
	f->texts.n = groups;
	for (size_t i = 0; i < groups; i++) {
		char **text = &f->texts.all[i];
		enum bk_status status = query(c, i, text);

		if (status != BK_OK || *text == NULL ||
		    !parse(f, *text + strlen(LABEL)) ||
		    (i > 0 && !add_term(f, (struct term){.kind = TERM_OR}))) {
			f->n = 0;
			f->is_unknown =
			    *text == NULL || strcmp(*text, LABEL "none") != 0;
			return (status);
		}
	}
	return ((f->value = malloc(f->value_size)) != NULL ?
		BK_OK :
		journalctl_out_of_memory(c));
}

enum bk_status
filter_load(struct filter *f, struct journalctl *c)
{
	const struct words *matches = &c->operands->matches;
	enum bk_status status;
	size_t units = 0;

	filter_fini(f);
	*f = (struct filter){.operands = c->operands, .value_size = PATH_MAX};
	if ((status = query(c, 0, NULL)) != BK_OK || matches->n == 0)
		return (status);
	for (size_t i = 0; i < matches->n; i++)
		units += is_unit(matches->all[i]);
	return (translate(f, c, units == 0 ? 1 : (units - 1) / UNITS_MAX + 1));
}

void
filter_fini(struct filter *f)
{
	free(f->terms);
	words_fini(&f->texts);
	free(f->value);
}

/* The functions below apply the expression. */

/* On a single file, journalctl refuses a pattern that matches no unit, and it lacks the
 * option --user, which changes the meaning of --unit. */
bool
filter_uses_indexes(const struct filter *f, bool is_archived)
{
	if (f->n == 0)
		return (f->is_unknown);
	return (is_archived && !f->has_pattern &&
	    !bk_is_among("--user", (const char *const *)f->operands->source.all,
		f->operands->source.n));
}

static bool
matches_value(struct filter *f, const struct term *t, struct bk_bytes value)
{
	return (members_decode(value, f->value, f->value_size) &&
	    (t->kind == TERM_PATTERN ?
		    fnmatch(t->value, f->value, FNM_NOESCAPE) :
		    strcmp(t->value, f->value)) == 0);
}

static bool
matches_field(struct filter *f, const struct term *t, struct bk_bytes entry)
{
	struct bk_bytes value = members_get(entry, t->field), element;

	if (!members_is_list(value))
		return (matches_value(f, t, value));
	while (members_next(&value, &element))
		if (matches_value(f, t, element))
			return (true);
	return (false);
}

bool
filter_matches(struct filter *f, struct bk_bytes entry)
{
	/* Each bit is a result, and the lowest is the newest. */
	uint64_t stack = 1;

	for (size_t i = 0; i < f->n; i++) {
		const struct term *t = &f->terms[i];

		if (t->kind == TERM_AND)
			stack = (stack >> 1) & (stack | ~UINT64_C(1));
		else if (t->kind == TERM_OR)
			stack = (stack >> 1) | (stack & 1);
		else
			stack =
			    stack << 1 | (matches_field(f, t, entry) ? 1 : 0);
	}
	return ((stack & 1) != 0);
}
