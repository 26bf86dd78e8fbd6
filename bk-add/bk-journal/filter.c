/*
 * filter.c - evaluates expressions such as "((A=1 OR A=2) AND B=3)".
 *
 * journalctl does not quote the values, and expands a pattern of units through an index.
 * It therefore gets a placeholder for each such value, with the number of its operand.
 */
#include "bk-add/bk-journal/filter.h"

#include "base/xalloc.h"
#include "format/journal_json.h"

#include <bsd/string.h>
#include <fnmatch.h>
#include <stdlib.h>

#define LABEL "Journal filter: "
#define PLACEHOLDER "bk-operand-"
#define DEPTH_MAX 16
/* journalctl cuts a message at this size, so it translates few units at a time. */
#define MESSAGE_SIZE 2048
#define UNITS_MAX 3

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

/* The next two functions return 1 if the entry matches, 0 if it does not, and -1 if the
 * text is malformed. */

static int
evaluate_match(struct filter *f, char *text, struct bk_bytes entry)
{
	struct bk_bytes list = bk_journal_get(entry, strsep(&text, "=")),
			value = list;
	const char *wanted = text;
	bool is_pattern = false, is_list = bk_journal_is_list(list);

	if (text == NULL || !unescape(text))
		return (-1);
	if (strncmp(text, PLACEHOLDER, strlen(PLACEHOLDER)) == 0) {
		size_t i = strtoul(text + strlen(PLACEHOLDER), NULL, 10);

		if (i >= f->matches->n ||
		    (wanted = journal_match_text(f->matches->all[i])) == NULL)
			return (-1);
		is_pattern = journal_match_is_pattern(f->matches->all[i]);
	}
	for (bool first = true;
	     is_list ? bk_journal_next(&list, &value) : first; first = false)
		if (bk_journal_decode(value, f->value, f->value_size) &&
		    (is_pattern ? fnmatch(wanted, f->value, FNM_NOESCAPE) :
				  strcmp(wanted, f->value)) == 0)
			return (1);
	return (0);
}

static int
evaluate(struct filter *f, const char *expression, struct bk_bytes entry)
{
	/* In each open parenthesis, a result r becomes (r | set) & ~clear. */
	int set[DEPTH_MAX] = {0}, clear[DEPTH_MAX] = {0}, result;
	char copy[MESSAGE_SIZE], *text = copy;

	(void)strlcpy(copy, expression, sizeof(copy));
	for (size_t depth = 0; text != NULL;) {
		char *word = strsep(&text, " "),
		     *end = word + strcspn(word, ")");
		size_t opens = strspn(word, "("), closes = strspn(end, ")");

		depth += opens;
		if (depth >= DEPTH_MAX || closes > depth || end[closes] != '\0')
			return (-1);
		*end = '\0';
		if ((result = evaluate_match(f, word + opens, entry)) == -1)
			return (-1);
		for (size_t i = 0; i <= closes; i++) {
			result = (result | set[depth - i]) & ~clear[depth - i];
			set[depth - i] = clear[depth - i] = 0;
		}
		depth -= closes;
		if ((word = strsep(&text, " ")) == NULL)
			return (depth == 0 ? result : -1);
		if (strcmp(word, "OR") == 0)
			set[depth] = result;
		else if (strcmp(word, "AND") == 0)
			clear[depth] = !result;
		else
			break;
	}
	return (-1);
}

bool
filter_matches(struct filter *f, struct bk_bytes entry)
{
	for (size_t i = 0; i < f->texts.n; i++)
		if (evaluate(f, f->texts.all[i], entry) == 1)
			return (true);
	return (f->texts.n == 0);
}

/* The functions below query journalctl. */

static bool
until_expression(void *arg, struct bk_bytes line)
{
	struct filter *f = arg;
	const uint8_t *at = memmem(line.data, line.len, LABEL, strlen(LABEL));

	if (at == NULL)
		return (true);
	at += strlen(LABEL);
	line = (struct bk_bytes){at, line.len - (size_t)(at - line.data)};
	if (!bk_bytes_equal(line, bk_text_bytes("none")))
		words_add(&f->texts, "%.*s", (int)line.len, (const char *)at);
	f->translated++;
	return (false);
}

/* Get the expression for one group of units and all other matches. */
static enum bk_status
translate(struct filter *f, struct journalctl *c, size_t group)
{
	struct words more = {0};
	enum bk_status status;

	words_add(&more, "--lines=0");
	for (size_t i = 0, units = 0; i < f->matches->n; i++) {
		const char *match = f->matches->all[i];
		const char *text = journal_match_text(match);

		if (journal_match_is_unit(match) &&
		    units++ / UNITS_MAX != group)
			continue;
		/* A pattern can match slices, which journalctl looks for in more fields. */
		if (text != NULL)
			words_add(&more, "%.*s" PLACEHOLDER "%zu.slice",
			    (int)(text - match), match, i);
		else
			words_add(&more, "%s", match);
	}
	words_add(&more, "--boot=all"); /* --dmesg implies the running boot. */
	status = journalctl_query(c, WITH_DEBUG, (const char *const *)more.all,
	    until_expression, f);
	words_fini(&more);
	return (status);
}

enum bk_status
filter_load(struct filter *f, struct journalctl *c)
{
	enum bk_status status = journalctl_query(c, WITH_FILTER | WITH_MATCHES,
	    (const char *[]){"--lines=0", NULL}, NULL, NULL);
	size_t units = 0, groups = 0;

	filter_fini(f);
	*f = (struct filter){.matches = &c->operands->matches,
	    .value_size = MESSAGE_SIZE};
	for (size_t i = 0; i < f->matches->n; i++) {
		f->value_size += strlen(f->matches->all[i]);
		units += journal_match_is_unit(f->matches->all[i]);
		if (status == BK_OK && (i == 0 || units > groups * UNITS_MAX))
			status = translate(f, c, groups++);
	}
	/* bk_journal_decode() needs space for the encoded value. */
	f->value_size *= BK_JOURNAL_EXPANSION;
	f->value = xmalloc(f->value_size);
	f->is_unknown = f->lacks_message = f->translated < groups;
	for (size_t i = 0; i < f->texts.n; i++)
		f->is_unknown |=
		    evaluate(f, f->texts.all[i], bk_text_bytes("{}")) == -1;
	return (status);
}

void
filter_fini(struct filter *f)
{
	words_fini(&f->texts);
	free(f->value);
}
