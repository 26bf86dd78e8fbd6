/*
 * filter.c - parses and evaluates expressions such as "((A=1 OR A=2) AND B=3)".
 *
 * journalctl does not quote the values, and expands a pattern of units through an index.
 * It therefore gets a placeholder for each such value, with the number of its operand.
 */
#include "bk-add/journal/filter.h"

#include "base/array.h"
#include "base/log.h"
#include "bk-add/journal/members.h"

#include <fnmatch.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>

#define LABEL "Journal filter: "
#define PLACEHOLDER "bk-operand-"
#define DEPTH_MAX 16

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
is_pattern(const char *operand)
{
	return ((starts_with(operand, "--unit=") ||
		    starts_with(operand, "--user-unit=")) &&
	    strpbrk(operand, "*?[") != NULL);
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
	struct filter *f = arg;
	const char *label = memmem(line.data, line.len, LABEL, strlen(LABEL));

	if (label != NULL && f->text == NULL)
		f->text = strndup(label,
		    line.len - (size_t)(label - (const char *)line.data));
	return (true);
}

/* Return the operand `i` with its placeholder, from malloc(), or NULL. */
static char *
with_placeholder(const char *operand, size_t i)
{
	const char *value = replaced_value(operand);
	char *result;

	if (value == NULL)
		return (strdup(operand));
	/* A pattern can match slices, which journalctl looks for in more fields. */
	return (asprintf(&result, "%.*s" PLACEHOLDER "%zu.slice",
		    (int)(value - operand), operand, i) == -1 ?
		NULL :
		result);
}

static enum bk_status
query(struct filter *f, struct journalctl *c)
{
	const struct words *matches = &f->operands->matches;
	char **more = calloc(matches->n + 2, sizeof(*more)),
	     lines[] = "--lines=0";
	enum bk_status status = BK_OK;

	if (more == NULL)
		return (journalctl_out_of_memory(c));
	for (size_t i = 0; i < matches->n && status == BK_OK; i++)
		if ((more[i] = with_placeholder(matches->all[i], i)) == NULL)
			status = journalctl_out_of_memory(c);
	more[matches->n] = lines;
	if (status == BK_OK && matches->n > 0)
		status = journalctl_query(c, WITH_DEBUG,
		    (const char *const *)more, on_message, f);
	if (status == BK_OK)
		status = journalctl_query(c, WITH_FILTER,
		    (const char *const *)more, NULL, NULL);
	for (size_t i = 0; i < matches->n; i++)
		free(more[i]);
	free(more);
	return (status);
}

enum bk_status
filter_load(struct filter *f, struct journalctl *c)
{
	enum bk_status status;

	filter_fini(f);
	*f = (struct filter){.operands = c->operands, .value_size = PATH_MAX};
	if ((status = query(f, c)) != BK_OK || c->operands->matches.n == 0)
		return (status);
	if (f->text != NULL && strcmp(f->text, LABEL "none") == 0)
		return (BK_OK);
	if (f->text == NULL || !parse(f, f->text + strlen(LABEL))) {
		f->n = 0;
		bk_log(BK_LOG_WARNING,
		    "journalctl: cannot interpret the filter, so it depends on the "
		    "journal's indexes and may omit entries after a power cut");
	}
	return ((f->value = malloc(f->value_size)) != NULL ?
		BK_OK :
		journalctl_out_of_memory(c));
}

void
filter_fini(struct filter *f)
{
	free(f->terms);
	free(f->text);
	free(f->value);
}

/* The functions below apply the expression. */

/* On a single file, journalctl refuses a pattern that matches no unit, and it lacks the
 * option --user, which changes the meaning of --unit. */
bool
filter_uses_indexes(const struct filter *f, bool is_archived)
{
	if (f->n == 0)
		return (f->operands->matches.n > 0);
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
	uint64_t stack =
	    1; /* Each bit is a result, and the lowest is the newest. */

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
