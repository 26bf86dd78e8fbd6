/* condition.c - parses a condition of --where, and applies it to a value. */
#include "bk-read/fields/condition.h"

#include "base/xalloc.h"
#include "bk-read/fields/span.h"
#include "bk-read/fields/spelling.h"
#include "bk-read/match/literal.h"
#include "bk-read/match/words.h"
#include "config/opt/opt.h"
#include "format/json_scan.h"

#include <stdlib.h>

enum { LESS = 1, EQUAL = 2, GREATER = 4, UNEQUAL = LESS | GREATER };

/* The first match wins, so "<=" must precede "<". */
static const struct sign {
	const char *text;
	enum comparison kind;
	unsigned accepts;
} signs[] = {
    {"=", COMPARES_TEXT, .accepts = EQUAL},
    {"!=", COMPARES_TEXT, .accepts = UNEQUAL},
    {"~", COMPARES_PATTERN, .accepts = EQUAL},
    {"!~", COMPARES_PATTERN, .accepts = UNEQUAL},
    {"<=", COMPARES_NUMBER, .accepts = LESS | EQUAL},
    {"<", COMPARES_NUMBER, .accepts = LESS},
    {">=", COMPARES_NUMBER, .accepts = GREATER | EQUAL},
    {">", COMPARES_NUMBER, .accepts = GREATER},
};

/* Returns the first operator of a condition, and its offset in *at. */
static const struct sign *
find_sign(const char *option, const char *text, size_t *at)
{
	for (*at = 0; text[*at] != '\0'; ++*at)
		for (size_t i = 0; i < sizeof(signs) / sizeof(*signs); i++)
			if (strncmp(text + *at, signs[i].text,
				strlen(signs[i].text)) == 0)
				return (&signs[i]);
	bk_opt_invalid(option, text,
	    "has no operator; expected KEY=VALUE, or one of != < <= > >= ~ !~");
}

/* In a pattern, only \\ is decoded. PCRE2 reads the other escapes, and its \b is a word
 * boundary. */
static size_t
unescape_pattern(struct bk_bytes text, uint8_t *out)
{
	size_t n = 0;

	for (size_t i = 0; i < text.len; i++) {
		out[n++] = text.data[i];
		i += text.data[i] == '\\' && text.data[i + 1] == '\\';
	}
	return (n);
}

static void
set_value(struct condition *c, const char *text)
{
	struct bk_bytes value = trim_blanks(text, text + strlen(text));
	const uint8_t *end = value.data + value.len;
	uint8_t *out = xcalloc(value.len + 1, 1);

	c->value.data = out;
	c->is_quoted = *value.data == '"';
	if (!c->is_quoted) {
		memcpy(out, value.data, value.len);
		c->value.len = value.len;
		return;
	}
	if (bk_json_string_end(value.data, end) != end - 1)
		bk_opt_invalid(c->option, c->text,
		    "has a value that does not end with its closing quote; inside quotes, write a quote as \\\"");
	value = bk_json_unquote(value);
	if (c->kind == COMPARES_PATTERN)
		c->value.len = unescape_pattern(value, out);
	else
		c->value.len = bk_logfmt_unescape(value, out);
}

bool
condition_init(struct condition *c, const char *option, const char *text,
    bool ignore_case)
{
	size_t at;
	const struct sign *sign = find_sign(option, text, &at);
	struct bk_bytes key = trim_blanks(text, text + at);
	const char *value = text + at + strlen(sign->text);

	if (key.len == 0)
		bk_opt_invalid(option, text, "has no key before its operator");
	spelling_check(option, text, at);
	*c = (struct condition){option, text,
	    xstrndup((const char *)key.data, key.len), sign->kind,
	    sign->accepts, .ignore_case = ignore_case};
	set_value(c, value);
	value = (const char *)c->value.data;
	if (c->kind == COMPARES_NUMBER &&
	    amount_parse(c->value, &c->limit) == AMOUNT_NONE)
		bk_usage(
		    "option --%s: '%s': %s needs a number or a duration on its right, such as 500, 0.25 or 250ms",
		    option, text, sign->text);
	if (c->kind == COMPARES_PATTERN)
		expression_init(&c->expression, option, value, ignore_case);
	else if (ignore_case && strlen(value) == c->value.len &&
	    bk_regex_is_unicode(value))
		return (words_fold(&c->expression, value));
	return (true);
}

void
condition_fini(struct condition *c)
{
	expression_fini(&c->expression);
	free((void *)c->value.data);
	free(c->key);
}

bool
condition_is_equality(const struct condition *c)
{
	return (c->kind == COMPARES_TEXT && c->accepts == EQUAL);
}

bool
condition_is_negation(const struct condition *c)
{
	return (c->accepts == UNEQUAL);
}

static bool
is_same_text(struct condition *c, struct bk_bytes value)
{
	struct bk_regex *folded = c->expression.forms[FORM_MAIN];
	struct bk_bytes match;

	if (folded != NULL)
		return (bk_regex_find(folded, value, 0, &match) == 1 &&
		    match.len == value.len);
	if (!c->ignore_case || value.len != c->value.len || value.len == 0)
		return (bk_bytes_equal(value, c->value));
	return (literal_find(value, c->value, true) == 0);
}

enum bk_match
condition_test(struct condition *c, struct bk_bytes value, const char **failure)
{
	struct amount amount;
	unsigned outcome;
	int order, found;

	if (c->kind == COMPARES_NUMBER) {
		if (amount_parse(value, &amount) != c->limit.kind)
			return (BK_MATCH_NOTED);
		order = number_compare(&amount.number, &c->limit.number);
		outcome = order < 0 ? LESS : order > 0 ? GREATER : EQUAL;
	} else {
		found = c->kind == COMPARES_TEXT ?
		    is_same_text(c, value) :
		    expression_test(&c->expression, value, failure);
		if (found < 0)
			return (BK_MATCH_FAILED);
		outcome = found ? EQUAL : UNEQUAL;
	}
	return ((outcome & c->accepts) != 0 ? BK_MATCH : BK_NO_MATCH);
}
