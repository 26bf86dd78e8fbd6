/* spelling.c - detects wrong operators, single quotes, and conditions joined by "or"
 * or "and". */
#include "bk-read/fields/spelling.h"

#include "base/text/printable.h"
#include "base/xalloc.h"
#include "bk-read/fields/number.h"
#include "bk-read/fields/span.h"
#include "bk-read/fields/value_forms.h"
#include "config/opt/opt.h"
#include "config/opt/value/operator.h"
#include "format/json_scan.h"

#include <ctype.h>
#include <strings.h>

#define BLANKS " \t"
#define OR_QUOTE "or put a text in double quotes"

enum { AND = 1, OR = 2 };

static const struct joiner {
	const char *text;
	unsigned meaning;
} joiners[] = {{" and ", AND}, {"&&", AND}, {" or ", OR}, {"||", OR}};

/* One of the conditions that a user may have joined. */
struct clause {
	struct bk_bytes text, key, value; /* They have no outer blanks. */
	bool is_equality;
	unsigned joined_by; /* AND, OR, or 0 for the last clause. */
};

static bool
is_enclosed(struct bk_bytes text, uint8_t quote)
{
	return (text.len >= 2 && text.data[0] == quote &&
	    text.data[text.len - 1] == quote);
}

static struct bk_bytes
unquote(struct bk_bytes text)
{
	return (is_enclosed(text, '"') || is_enclosed(text, '\'') ?
		bk_json_unquote(text) :
		text);
}

static size_t
operator_length(const char *p)
{
	if (*p != '\0' && strchr("!<>", *p) != NULL && p[1] == '=')
		return (2);
	if (*p == '!')
		return (p[1] == '~' ? 2 : 0);
	return (*p != '\0' && strchr("=~<>", *p) != NULL);
}

/* Returns whether a key and an operator follow. A number, as in "or 1=1", is not a key. */
static bool
begins_clause(const char *p)
{
	bool has_letter = false;

	for (p += strspn(p, BLANKS "("); *p != '\0'; p++) {
		if (isalpha((uint8_t)*p) || (uint8_t)*p >= 0x80)
			has_letter = true;
		else if (strchr("0123456789_.-@/", *p) == NULL)
			break;
	}
	return (has_letter && operator_length(p + strspn(p, BLANKS)) > 0);
}

static const struct joiner *
joiner_at(const char *p)
{
	for (size_t i = 0; i < sizeof(joiners) / sizeof(*joiners); i++) {
		size_t len = strlen(joiners[i].text);

		if (strncasecmp(p, joiners[i].text, len) == 0 &&
		    begins_clause(p + len))
			return (&joiners[i]);
	}
	return (NULL);
}

/* Returns where a joiner may begin in a value, which is after any quoted start. */
static const char *
skip_quoted(const char *value)
{
	const char *p = value + strspn(value, BLANKS), *end = p + strlen(p);

	if (*p == '"')
		return ((const char *)bk_json_string_end((const uint8_t *)p,
		    (const uint8_t *)end));
	end = *p == '\'' ? strchr(p + 1, '\'') : NULL;
	return (end != NULL ? end : value);
}

/* Removes the first clause and its joiner from *text, which must contain an operator. */
static struct clause
take_clause(const char **text)
{
	const char *start = *text, *sign = start, *value, *end;
	const struct joiner *joiner = NULL;

	while (operator_length(sign) == 0)
		sign++;
	value = sign + operator_length(sign);
	for (end = skip_quoted(value);
	     *end != '\0' && (joiner = joiner_at(end)) == NULL;)
		end++;
	*text = joiner != NULL ? end + strlen(joiner->text) : end;
	return ((struct clause){trim_blanks(start, end),
	    trim_blanks(start, sign), trim_blanks(value, end),
	    *sign == '=' && bk_wrong_operator_at(sign) == NULL,
	    joiner != NULL ? joiner->meaning : 0});
}

const char *
spelling_quote(struct bk_buf *b)
{
	struct bk_buf word = {0};

	xbuf_put_u8(b, '\0');
	xcheck(bk_put_shell_word(&word, (const char *)bk_buf_head(b)));
	xbuf_put_u8(&word, '\0');
	bk_buf_fini(b);
	*b = word;
	return ((const char *)bk_buf_head(b));
}

/* Returns whether the text after "=<" or "=>" is something that can be compared. */
static bool
is_limit(const char *text)
{
	struct bk_bytes limit = unquote(trim_blanks(text, text + strlen(text)));
	struct amount amount;

	return (limit.len > 0 && amount_parse(limit, &amount) != AMOUNT_NONE);
}

static void
check_operator(const char *option, const char *text, size_t at)
{
	const struct bk_wrong_operator *wrong = bk_wrong_operator_at(text + at);
	const char *value, *correction;
	struct bk_buf b = {0};
	bool may_be_text;

	if (wrong == NULL)
		return;
	value = text + at + strlen(wrong->text);
	correction = wrong->correction;
	may_be_text = strchr("<>", *correction) != NULL;
	if (may_be_text && !is_limit(value)) {
		/* These are values, as in error=<nil> and prompt=>. */
		if (*correction == '<' || value[strspn(value, BLANKS)] == '\0')
			return;
		correction = "=";
	}
	xbuf_printf(&b, "%.*s%s%s", (int)at, text, correction, value);
	bk_usage("option --%s: '%s': the operator is %s, not %s; write %s, %s",
	    option, text, correction, wrong->text, spelling_quote(&b),
	    OR_QUOTE);
}

[[noreturn]] static void
refuse_joined(const char *option, const char *text)
{
	/* This is what the repetition of the option means. */
	unsigned repetition = strcmp(option, "where") == 0 ? AND : OR, used = 0;
	struct bk_buf options = {0}, pattern = {0}, word = {0};
	const char *rest = text, *advice;
	struct bk_bytes key = take_clause(&(const char *){text}).key;
	bool lists_values = true;

	xbuf_printf(&pattern, "%.*s~^(", (int)key.len, key.data);
	while (*rest != '\0') {
		struct clause c = take_clause(&rest);

		used |= c.joined_by;
		lists_values &= c.is_equality && bk_bytes_equal(c.key, key);
		value_forms_put_literal(&pattern, unquote(c.value));
		xbuf_printf(&pattern, c.joined_by != 0 ? "|" : ")$");
		xbuf_put(&word, c.text.data, c.text.len);
		xbuf_printf(&options, " --%s %s", option,
		    spelling_quote(&word));
		bk_buf_fini(&word);
	}
	if (used != repetition && used == OR && lists_values) {
		options.end = 0;
		xbuf_printf(&options, " %s", spelling_quote(&pattern));
	} else if (used != repetition) {
		advice = repetition == AND ?
		    "for alternatives, use ~ or --grep" :
		    "for a combination, use --omit";
		bk_usage("option --%s: '%s' has several conditions; %s, %s",
		    option, text, advice, OR_QUOTE);
	}
	bk_usage("option --%s: '%s' has several conditions; write%.*s, %s",
	    option, text, (int)options.end, options.data, OR_QUOTE);
}

[[noreturn]] static void
refuse_single_quotes(const char *option, const char *text,
    struct bk_bytes value)
{
	struct bk_buf b = {0};

	xbuf_printf(&b, "%.*s\"", (int)((const char *)value.data - text), text);
	for (size_t i = 1; i + 1 < value.len; i++)
		xbuf_printf(&b, "%s%c",
		    strchr("\"\\", value.data[i]) != NULL ? "\\" : "",
		    value.data[i]);
	xbuf_put_u8(&b, '"');
	bk_usage(
	    "option --%s: %s: a value needs double quotes, not single ones; write %s",
	    option, text, spelling_quote(&b));
}

void
spelling_check(const char *option, const char *text, size_t at)
{
	struct clause first = take_clause(&(const char *){text});

	check_operator(option, text, at);
	if (first.joined_by != 0)
		refuse_joined(option, text);
	if (is_enclosed(first.value, '\''))
		refuse_single_quotes(option, text, first.value);
}
