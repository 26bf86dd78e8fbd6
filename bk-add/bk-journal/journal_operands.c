/*
 * journal_operands.c - parses the options of journalctl in systemd 252 to 257. An
 * unknown option counts as a filter, so journalctl itself accepts or refuses it.
 */
#include "bk-add/bk-journal/journal_operands.h"

#include "base/log/log.h"
#include "base/xalloc.h"
#include "config/opt/opt.h"

#include <errno.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sysexits.h>

#define DIGITS "0123456789"
#define BOOT_ID_DIGITS 32

enum effect {
	/* These options select a journal. */
	SOURCE,
	FILES,
	MERGE,
	OTHER_ROOT,
	/* These options filter the entries. */
	MATCH,
	FILTER,
	GREP,
	UNTIL,
	/* These options select a start. */
	START,
	CURSOR,
	BOOT,
	LINES,
	/* These options are never passed on. */
	FIELDS,
	OUTPUT,
	FOLLOW,
	NOTHING,
	EXCLUDE,
	REFUSED,
};

static const struct journal_option {
	const char *name;
	char letter;
	enum { NO_VALUE, VALUE, OPTIONAL } value;
	enum effect effect;
} table[] = {
    {"directory", 'D', VALUE, FILES},
    {"file", 'i', VALUE, FILES},
    {"image", 0, VALUE, OTHER_ROOT},
    {"image-policy", 0, VALUE, SOURCE},
    {"machine", 'M', VALUE, OTHER_ROOT},
    {"merge", 'm', NO_VALUE, MERGE},
    {"namespace", 0, VALUE, SOURCE},
    {"root", 0, VALUE, SOURCE},
    {"system", 0, NO_VALUE, SOURCE},
    {"user", 0, NO_VALUE, SOURCE},

    {"case-sensitive", 0, OPTIONAL, FILTER},
    {"dmesg", 'k', NO_VALUE, MATCH},
    {"exclude-identifier", 'T', VALUE, EXCLUDE},
    {"facility", 0, VALUE, MATCH},
    {"grep", 'g', VALUE, GREP},
    {"identifier", 't', VALUE, MATCH},
    {"output-fields", 0, VALUE, FIELDS},
    {"priority", 'p', VALUE, MATCH},
    {"truncate-newline", 0, NO_VALUE, FILTER},
    {"unit", 'u', VALUE, MATCH},
    {"until", 'U', VALUE, UNTIL},
    {"user-unit", 0, VALUE, MATCH},

    {"after-cursor", 0, VALUE, CURSOR},
    {"boot", 'b', OPTIONAL, BOOT},
    {"cursor", 'c', VALUE, CURSOR},
    {"lines", 'n', OPTIONAL, LINES},
    {"since", 'S', VALUE, START},
    {"this-boot", 0, NO_VALUE, START},

    {"all", 'a', NO_VALUE, NOTHING},
    {"catalog", 'x', NO_VALUE, NOTHING},
    {"follow", 'f', NO_VALUE, FOLLOW},
    {"full", 'l', NO_VALUE, NOTHING},
    {"no-full", 0, NO_VALUE, NOTHING},
    {"no-hostname", 0, NO_VALUE, NOTHING},
    {"no-pager", 0, NO_VALUE, NOTHING},
    {"no-tail", 0, NO_VALUE, NOTHING},
    {"output", 'o', VALUE, OUTPUT},
    {"quiet", 'q', NO_VALUE, NOTHING},
    {"utc", 0, NO_VALUE, NOTHING},

    {"cursor-file", 0, VALUE, REFUSED},
    {"disk-usage", 0, NO_VALUE, REFUSED},
    {"dump-catalog", 0, NO_VALUE, REFUSED},
    {"field", 'F', VALUE, REFUSED},
    {"fields", 'N', NO_VALUE, REFUSED},
    {"flush", 0, NO_VALUE, REFUSED},
    {"force", 0, NO_VALUE, REFUSED},
    {"header", 0, NO_VALUE, REFUSED},
    {"help", 'h', NO_VALUE, REFUSED},
    {"interval", 0, VALUE, REFUSED},
    {"invocation", 'I', OPTIONAL, REFUSED},
    {"list-boots", 0, NO_VALUE, REFUSED},
    {"list-catalog", 0, NO_VALUE, REFUSED},
    {"list-invocations", 0, NO_VALUE, REFUSED},
    {"list-namespaces", 0, NO_VALUE, REFUSED},
    {"new-id128", 0, NO_VALUE, REFUSED},
    {"pager-end", 'e', NO_VALUE, REFUSED},
    {"relinquish-var", 0, NO_VALUE, REFUSED},
    {"reverse", 'r', NO_VALUE, REFUSED},
    {"rotate", 0, NO_VALUE, REFUSED},
    {"setup-keys", 0, NO_VALUE, REFUSED},
    {"show-cursor", 0, NO_VALUE, REFUSED},
    {"smart-relinquish-var", 0, NO_VALUE, REFUSED},
    {"sync", 0, NO_VALUE, REFUSED},
    {"update-catalog", 0, NO_VALUE, REFUSED},
    {"vacuum-files", 0, VALUE, REFUSED},
    {"vacuum-size", 0, VALUE, REFUSED},
    {"vacuum-time", 0, VALUE, REFUSED},
    {"verify", 0, NO_VALUE, REFUSED},
    {"verify-key", 0, VALUE, REFUSED},
    {"version", 0, NO_VALUE, REFUSED},
};

#define TABLE_END (table + sizeof(table) / sizeof(*table))

struct parser {
	struct journal_operands *j;
	const char *const *next; /* The next operand. */
	bool follow, has_cursor;
};

void
words_add(struct words *w, const char *format, ...)
{
	char **all = xreallocarray(w->all, w->n + 2, sizeof(*all));
	va_list arguments;

	va_start(arguments, format);
	xcheck(vasprintf(&all[w->n], format, arguments) == -1);
	va_end(arguments);
	all[++w->n] = NULL;
	w->all = all;
}

static bool
starts_with(const char *text, const char *prefix)
{
	return (strncmp(text, prefix, strlen(prefix)) == 0);
}

bool
journal_match_is_unit(const char *match)
{
	return (starts_with(match, "--unit=") ||
	    starts_with(match, "--user-unit="));
}

bool
journal_match_is_pattern(const char *match)
{
	return (journal_match_is_unit(match) && strpbrk(match, "*?[") != NULL);
}

const char *
journal_match_text(const char *match)
{
	const char *equals = strchr(match, '=');

	if (equals == NULL || *match == '/' ||
	    (*match == '-' && !journal_match_is_pattern(match) &&
		!starts_with(match, "--identifier=")))
		return (NULL);
	return (equals + 1);
}

/* Return whether journalctl takes the next operand as an optional value. */
static bool
is_optional_value(enum effect effect, const char *word)
{
	if (word == NULL || (effect != BOOT && effect != LINES))
		return (false);
	if (strcmp(word, "all") == 0 ||
	    (effect == BOOT &&
		strspn(word, DIGITS "abcdefABCDEF") >= BOOT_ID_DIGITS))
		return (true);
	word += *word == '+' || (effect == BOOT && *word == '-');
	return (*word != '\0' && word[strspn(word, DIGITS)] == '\0');
}

/* Return why an option cannot work, or NULL. */
static const char *
objection(const struct parser *p, enum effect effect, const char *value)
{
	switch (effect) {
	case REFUSED:
		return ("an operand may only select a journal, filter its "
			"entries or choose the first one");
	case EXCLUDE:
		return (
		    "journalctl ignores it for JSON, so the excluded entries would be stored; "
		    "select the wanted ones with -t or -u");
	case OUTPUT:
		return (strcmp(value, "json") != 0 ?
			"entries are always stored as JSON" :
			NULL);
	case FOLLOW:
		return (p->follow ? NULL : "give -F before the log name");
	case UNTIL:
		return (p->follow ? "-F has no end; omit it" : NULL);
	case LINES:
		return (*value == '+' ?
			"the number must count back from the end" :
			NULL);
	case FILES:
		return (strcmp(value, "-") == 0 ?
			"standard input cannot be read again" :
			NULL);
	default:
		return (NULL);
	}
}

/* Return the list to which an option belongs, or NULL if it is not passed on. */
static struct words *
words_of(struct journal_operands *j, enum effect effect, const char *value)
{
	switch (effect) {
	case SOURCE:
	case FILES:
	case MERGE:
	case OTHER_ROOT:
		return (&j->source);
	case MATCH:
		return (&j->matches);
	case FILTER:
	case GREP:
	case UNTIL:
		return (&j->filter);
	case START:
	case CURSOR:
		return (&j->start);
	case BOOT:
	case LINES:
		return (value != NULL && strcmp(value, "all") == 0 ? NULL :
								     &j->start);
	default:
		return (NULL);
	}
}

/* Handle an option. `value` is NULL unless it is in the same operand. */
static void
take(struct parser *p, const struct journal_option *option, const char *value)
{
	struct journal_operands *j = p->j;
	enum effect effect = option->effect;
	struct words *words;
	const char *why;

	if (value == NULL &&
	    (option->value == VALUE || is_optional_value(effect, *p->next)) &&
	    (value = *p->next++) == NULL && effect != REFUSED)
		bk_usage("journalctl's option --%s needs a value",
		    option->name);
	if ((why = objection(p, effect, value != NULL ? value : "")) != NULL)
		bk_usage(
		    "journalctl's option --%s cannot be used with bk-journal: %s",
		    option->name, why);
	if (effect == FIELDS && value != NULL &&
	    value[strspn(value, ",")] != '\0')
		words_add(&j->fields, "%s", value);
	if ((words = words_of(j, effect, value)) == NULL)
		return;
	words_add(words, "--%s%s%s", option->name, value != NULL ? "=" : "",
	    value != NULL ? value : "");
	/* --user without --system changes the meaning of --unit. */
	if (effect == SOURCE && option->value == NO_VALUE)
		words_add(&j->context, "--%s", option->name);
	/* journalctl fails if all units are patterns that match nothing in its files. */
	if (journal_match_is_pattern(words->all[words->n - 1]))
		words_add(&j->context, "--%s=bk-no-such-unit.service",
		    option->name);
	j->names_files |= effect == FILES;
	j->merges |= effect == MERGE;
	j->has_other_root |= effect == OTHER_ROOT;
	j->has_end |= effect == UNTIL;
	j->greps |= effect == GREP;
	j->counts_back |= effect == LINES;
	p->has_cursor |= effect == CURSOR;
}

/* Handle "--NAME[=VALUE]", whose name may be abbreviated. */
static void
parse_long(struct parser *p, const char *name)
{
	size_t len = strcspn(name, "="), matches = 0;
	const struct journal_option *found = NULL;

	for (const struct journal_option *o = table; o < TABLE_END; o++) {
		if (strncmp(o->name, name, len) != 0)
			continue;
		found = o;
		matches = o->name[len] == '\0' ? 1 : matches + 1;
		if (o->name[len] == '\0')
			break;
	}
	if (matches > 1)
		bk_usage("journalctl's option --%.*s is ambiguous", (int)len,
		    name);
	if (found != NULL)
		take(p, found, name[len] == '=' ? name + len + 1 : NULL);
	else
		words_add(&p->j->filter, "--%s", name);
}

static void
parse_letters(struct parser *p, const char *letters)
{
	for (; *letters != '\0'; letters++) {
		const struct journal_option *o = table;

		while (o < TABLE_END && o->letter != *letters)
			o++;
		if (o == TABLE_END) {
			words_add(&p->j->filter, "-%s", letters);
			return;
		}
		take(p, o,
		    o->value != NO_VALUE && letters[1] != '\0' ? letters + 1 :
								 NULL);
		if (o->value != NO_VALUE)
			return;
	}
}

void
journal_operands_parse(struct journal_operands *j, const char *const *operands,
    bool follow)
{
	struct parser p = {.j = j, .next = operands, .follow = follow};

	*j = (struct journal_operands){0};
	while (*p.next != NULL) {
		const char *word = *p.next++;

		/* No match starts with a hyphen, so "--" has no effect. */
		if (word[0] != '-' || word[1] == '\0')
			words_add(&j->matches, "%s", word);
		else if (word[1] != '-')
			parse_letters(&p, word + 1);
		else if (word[2] != '\0')
			parse_long(&p, word + 2);
	}
	if (j->counts_back && p.has_cursor)
		bk_usage(
		    "journalctl's option --lines cannot be combined with a cursor in bk-journal");
}

void
words_fini(struct words *w)
{
	while (w->n > 0)
		free(w->all[--w->n]);
	free(w->all);
}

void
journal_operands_fini(struct journal_operands *j)
{
	words_fini(&j->source);
	words_fini(&j->matches);
	words_fini(&j->context);
	words_fini(&j->filter);
	words_fini(&j->fields);
	words_fini(&j->start);
}
