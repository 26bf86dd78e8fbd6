/*
 * literal_regex.c - finds a fixed text that each match of an expression contains.
 *
 * An expression cannot run over a whole batch, because its anchors would not see where
 * the entries end. Its longest run of plain characters outside any group can. Only common
 * syntax is understood here. With any other, the expression runs on every entry.
 */
#include "bk-read/match/literal.h"

#include <string.h>
#include <sys/param.h>

#define PUNCTUATION " !\"#$%&'()*+,-./:;<=>?@[\\]^_`{|}~"
/* The escapes that consist of one letter, and do not affect what follows. */
#define SIMPLE_ESCAPES "AbBdDhnrsStwWzZ"

static bool
is_in(char c, const char *set)
{
	return (c != '\0' && strchr(set, c) != NULL);
}

/* These functions return the end of the syntax at `p`, or NULL if it is not understood. */

static const char *
skip_character(const char *p)
{
	if (*p == '\\')
		return (is_in(p[1], PUNCTUATION SIMPLE_ESCAPES) ? p + 2 : NULL);
	return (*p != '\0' ? p + 1 : NULL);
}

static const char *
skip_class(const char *p)
{
	p += p[1] == '^' ? 2 : 1;
	do
		p = *p == '[' ? NULL : skip_character(p);
	while (p != NULL && *p != ']');
	return (p != NULL ? p + 1 : NULL);
}

static const char *
skip_token(const char *p)
{
	switch (*p) {
	case '[':
		return (skip_class(p));
	case '{':
		p += 1 + strspn(p + 1, "0123456789,");
		return (*p == '}' ? p + 1 : NULL);
	case '(':
		return (
		    p[1] == '*' || (p[1] == '?' && p[2] != ':') ? NULL : p + 1);
	default:
		return (skip_character(p));
	}
}

static bool
is_plain(const char *p, bool folds)
{
	/* The letters k and s also match the Kelvin sign and the long s. */
	if (folds && ((uint8_t)*p >= 0x80 || is_in(*p, "KkSs")))
		return (false);
	return (
	    *p == '\\' ? is_in(p[1], PUNCTUATION) : !is_in(*p, "^$.[|()?*+{"));
}

/* A quantifier may apply to all bytes of a UTF-8 character. */
static bool
quantifier_follows(const char *p)
{
	while (((uint8_t)*p & 0xc0) == 0x80)
		p++;
	return (is_in(*p, "?*+{"));
}

size_t
literal_of_regex(const char *pattern, bool folds, uint8_t *out, size_t size)
{
	const char *run = pattern, *best = pattern, *next;
	size_t len = 0, best_len = 0;
	int depth = 0;

	for (const char *p = pattern; *p != '\0'; p = next) {
		if ((next = skip_token(p)) == NULL || (*p == '|' && depth == 0))
			return (0);
		depth += (*p == '(') - (*p == ')');
		if (depth > 0 || !is_plain(p, folds) ||
		    quantifier_follows(next)) {
			run = next;
			len = 0;
		} else if (++len > best_len) {
			best = run;
			best_len = len;
		}
	}
	best_len = MIN(best_len, size);
	for (size_t i = 0; i < best_len; i++) {
		best += *best == '\\';
		out[i] = (uint8_t)*best++;
	}
	return (best_len);
}
