/*
 * opt_unit.c - detects sizes and times that the shell has split into words.
 *
 * In "--keep 7 days app", the word "days" may be a unit or the name of a
 * topic. Either reading could delete data, so the command is refused. There are
 * two exceptions:
 *
 * - If the command needs the word as its only operand, or the value is complete
 *   without it, quotes are suggested only if the command fails.
 * - A single letter is a plausible name, as in "--roll-size 4096 b input". It
 *   causes only a warning, unless the option is a retention limit.
 *
 * An optional value after a space, as in "--wait 30 app", is an operand too. It
 * causes a warning, or a refusal with BK_OPT_ATTACHED_TIME.
 */
#include "base/array.h"
#include "base/log/log.h"
#include "base/os/clock.h"
#include "config/opt/opt_impl.h"
#include "config/opt/opt_type.h"
#include "config/opt/value/timestamp.h"
#include "env/env.h"

#include <bsd/string.h>
#include <ctype.h>
#include <stdio.h>
#include <string.h>

/* The first option whose value continues in the arguments after it. */
static struct {
	const char *option; /* Its name, or NULL if there is none. */
	char value[128];    /* The value with those arguments. */
	const char *word;   /* The last of those arguments. */
	int nwords;         /* The number of those arguments. */
	/* True if the option's own argument is a number without a unit. */
	bool is_bare;
	/* True if the arguments remain operands, with a warning: the option has no
	 * argument of its own, as in "--raw 4k", or the unit is a plausible name. */
	bool only_warns;
} split;

/* The words that follow a number and may be meant as its unit, although the option
 * does not accept them, as in "--older 1 month" or "--count 7 days". */
static struct {
	const char *words[8];
	size_t n;
} after_number;

/* True if the command line gives a retention limit. */
static bool has_retention;

/* Return whether `text` is a size or time of the kind that the option's
 * type allows. In a list of limits, only the last one is examined. */
static bool
is_quantity(const struct bk_opt *o, const char *text)
{
	const char *comma = strrchr(text, ','), *why;
	const char *last = comma != NULL ? comma + 1 : text;
	int64_t n;

	if (bk_opt_type_has(o->arg, BK_TYPE_DATE))
		return (bk_parse_timestamp(text, bk_wall_ms(), &n, &why) == 0);
	if (bk_opt_type_has(o->arg, BK_TYPE_TIME) &&
	    bk_parse_time(last, &n, &why) == 0)
		return (true);
	return ((bk_opt_type_has(o->arg, BK_TYPE_SIZE) ||
		    (comma != NULL && bk_opt_type_has(o->arg, BK_TYPE_PAIR))) &&
	    bk_parse_size(last, &n, &why) == 0);
}

/* Return whether the last value of a list is a nonzero number without a unit. */
static bool
is_bare_number(const char *text)
{
	const char *comma = strrchr(text, ',');

	if (comma != NULL)
		text = comma + 1;
	return (text[strspn(text, "0123456789. ")] == '\0' &&
	    strpbrk(text, "123456789") != NULL);
}

/* Return whether `text` consists of numbers with optional units, such as "12",
 * "12hrs" and "1h30m". */
static bool
has_quantity_form(const char *text)
{
	while (isdigit((unsigned char)*text)) {
		text += strspn(text, "0123456789.");
		if (text[-1] == '.')
			return (false);
		while (isalpha((unsigned char)*text))
			text++;
		if (*text == '\0')
			return (true);
	}
	return (false);
}

/* Return whether `word` may be meant as the rest of the option's `value`. Any word may
 * be the unit of a size or time. A count has no unit, so only a known unit or another
 * quantity is suspect. */
static bool
may_continue(const struct bk_opt *o, const char *value, const char *word)
{
	if (!is_bare_number(value))
		return (false);
	if (bk_opt_type_has(o->arg, BK_TYPE_SIZE | BK_TYPE_TIME))
		return (true);
	return (o->kind == BK_OPT_INT &&
	    (bk_is_unit(word) || has_quantity_form(word)));
}

void
bk_opt_find_split(const struct bk_opt *o, const char *value, char *const *rest)
{
	char text[sizeof(split.value)] = "";

	if ((o->flags & BK_OPT_ATTACHED_TIME) != 0 && value == NULL &&
	    *rest != NULL && is_quantity(o, *rest))
		bk_usage("option --%s: '%s' is ambiguous; write --%s=%s, "
			 "or put -- before it if it is a name",
		    o->name, *rest, o->name, *rest);
	has_retention |= (o->flags & BK_OPT_RETENTION) != 0;
	if (value != NULL && *rest != NULL && may_continue(o, value, *rest) &&
	    after_number.n <
		sizeof(after_number.words) / sizeof(*after_number.words))
		after_number.words[after_number.n++] = *rest;
	if (o->arg == NULL || (split.is_bare && !split.only_warns))
		return;
	if (value != NULL)
		(void)strlcpy(text, value, sizeof(text));
	for (int n = 0; rest[n] != NULL && *rest[n] != '-'; n++) {
		bool is_bare = value != NULL && is_bare_number(value);

		if (*text != '\0')
			(void)strlcat(text, " ", sizeof(text));
		if (strlcat(text, rest[n], sizeof(text)) >= sizeof(text))
			return;
		if (*rest[n] == '\0' ||
		    (value != NULL && is_bare_number(text)) ||
		    !is_quantity(o, text) ||
		    (split.option != NULL && split.option != o->name &&
			!is_bare))
			continue;
		split.option = o->name;
		split.word = rest[n];
		split.nwords = n + 1;
		split.is_bare = is_bare;
		split.only_warns = value == NULL ||
		    (is_bare && n == 0 && rest[n][1] == '\0' &&
			!bk_opt_type_has(o->arg, BK_TYPE_RETENTION));
		(void)strlcpy(split.value, text, sizeof(split.value));
	}
}

static bool
is_split(void)
{
	return (split.option != NULL && (split.is_bare || !split.only_warns));
}

bool
bk_opt_may_be_value(const char *operand)
{
	return (is_split() || (has_retention && has_quantity_form(operand)) ||
	    bk_is_among(operand, after_number.words, after_number.n));
}

void
bk_opt_suggest_quotes(void)
{
	if (is_split())
		bk_log(BK_LOG_ERROR,
		    "a value that contains spaces needs quotes, as in --%s '%s'",
		    split.option, split.value);
}

/* Return whether an option has selected the logs or topics of the command. */
static bool
has_selection(const struct bk_program *p)
{
	for (const struct bk_opt *o = p->opts; o->name != NULL; o++)
		if (o->origin == BK_FROM_LINE &&
		    ((o->flags & BK_OPT_SELECTS) != 0 ||
			bk_opt_type_has(o->arg, BK_TYPE_SELECTS)))
			return (true);
	return (false);
}

void
bk_opt_check_split(const struct bk_program *p, int noperands)
{
	/* The first word alone may be meant as an optional value, as in "--wait 30 d". */
	int nwords = split.only_warns ? 1 : split.nwords;

	if (split.option == NULL || (noperands <= nwords && !has_selection(p)))
		return;
	if (split.only_warns)
		bk_log(BK_LOG_WARNING,
		    "'%s' is taken as an operand; to give it to the option, "
		    "write --%s='%s'",
		    split.word, split.option, split.value);
	else if (split.is_bare)
		bk_usage("option --%s: %s lacks quotes; if '%s' is an operand "
			 "and not a unit, put the operands before the option",
		    split.option, split.value, split.word);
}
