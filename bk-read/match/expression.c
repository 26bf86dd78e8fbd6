/* expression.c - compiles the forms of a regular expression, and chooses among them. */
#include "bk-read/match/expression.h"

#include "base/xalloc.h"
#include "format/format.h"

#include <string.h>

bool
expression_is_ascii(struct bk_bytes text)
{
	uint8_t all = 0;

	for (size_t i = 0; i < text.len; i++)
		all |= text.data[i];
	return (all < 0x80);
}

/* Returns false, and compiles nothing, if the pattern is invalid for characters. */
static bool
compile_all_forms(struct expression *e, const char *pattern, int mode)
{
	e->forms[FORM_MAIN] =
	    bk_regex_option(NULL, pattern, mode | BK_REGEX_UNICODE);
	if (e->forms[FORM_MAIN] == NULL)
		return (false);
	e->forms[FORM_ASCII_CLASSES] =
	    bk_regex_option(NULL, pattern, mode | BK_REGEX_UTF);
	e->forms[FORM_BYTES] = bk_regex_option(NULL, pattern, mode);
	return (true);
}

void
expression_init(struct expression *e, const char *option, const char *pattern,
    bool ignore_case)
{
	int mode = ignore_case ? BK_REGEX_IGNORE_CASE : 0;
	bool sets_own_mode = strstr(pattern, "(*UTF)") == pattern;

	*e = (struct expression){0};
	if (!sets_own_mode && bk_regex_is_unicode(pattern))
		mode |= BK_REGEX_UNICODE;
	else if (!sets_own_mode && bk_regex_has_property(pattern) &&
	    compile_all_forms(e, pattern, mode))
		return;
	e->forms[FORM_MAIN] = bk_regex_option(option, pattern, mode);
}

void
expression_copy(struct expression *copy, const struct expression *e)
{
	copy->may_begin = e->may_begin;
	copy->defines_field = e->defines_field;
	for (size_t i = 0; i < NFORMS; i++)
		if (e->forms[i] != NULL)
			copy->forms[i] = xnonnull(bk_regex_copy(e->forms[i]));
}

void
expression_fini(struct expression *e)
{
	for (size_t i = 0; i < NFORMS; i++)
		bk_regex_free(e->forms[i]);
}

bool
expression_has_group(const struct expression *e, const char *name)
{
	return (bk_regex_has_group(e->forms[FORM_MAIN], name));
}

/* Stores the forms that apply to the text, and returns their number. */
static inline size_t
choose(const struct expression *e, struct bk_bytes text,
    struct bk_regex *chosen[2])
{
	bool has_choice = e->forms[FORM_BYTES] != NULL;
	struct bk_bytes match;

	/* All forms agree on an ASCII text, and the one for bytes is the fastest. */
	if (!has_choice || expression_is_ascii(text)) {
		chosen[0] = e->forms[has_choice ? FORM_BYTES : FORM_MAIN];
		return (1);
	}
	chosen[0] = e->forms[FORM_MAIN];
	if (!bk_utf8_valid(text))
		chosen[1] = e->forms[FORM_BYTES];
	else if (bk_regex_find(e->forms[FORM_BYTES], text, 0, &match) != 0)
		chosen[1] = e->forms[FORM_ASCII_CLASSES];
	else
		return (1);
	return (chosen[1] != NULL ? 2 : 1);
}

int
expression_test(struct expression *e, struct bk_bytes text,
    const char **failure)
{
	struct bk_regex *chosen[2];
	struct bk_bytes match;
	int result = 0;

	for (size_t i = 0, n = choose(e, text, chosen); i < n; i++) {
		int found = bk_regex_find(chosen[i], text, 0, &match);

		if (found == 1 && e->may_begin != NULL)
			found =
			    bk_regex_scan(chosen[i], text, e->may_begin, NULL);
		if (found == 1) {
			e->matched = chosen[i];
			return (1);
		}
		if (found < 0) {
			*failure = bk_regex_error(chosen[i]);
			result = -1;
		}
	}
	return (result);
}

void
expression_mark(struct expression *e, struct bk_bytes text, bool *marks)
{
	struct bk_regex *chosen[2];

	for (size_t i = 0, n = choose(e, text, chosen); i < n; i++)
		(void)bk_regex_scan(chosen[i], text, e->may_begin, marks);
}
