/* expression.h - decides whether a regular expression matches bytes or characters. */
#ifndef READ_EXPRESSION_H
#define READ_EXPRESSION_H

#include "format/split/regex.h"

enum expression_form {
	FORM_MAIN,
	/* An ASCII pattern with \p matches characters in its main form. It also has the next two
	 * forms, if they are valid, so that the rest of the pattern loses no match. */
	/* It matches characters, but \b and \w know only ASCII. Its \W thus matches other
	 * letters, so it counts only if FORM_BYTES matches too. */
	FORM_ASCII_CLASSES,
	FORM_BYTES, /* It serves the entries that are ASCII or invalid UTF-8. */
	NFORMS
};

struct expression {
	struct bk_regex *forms[NFORMS];
	bk_regex_start_fn
	    *may_begin;           /* Limits where a match begins, or is NULL. */
	struct bk_regex *matched; /* The form with which a test last matched. */
	bool defines_field;       /* One of its groups is used as a key. */
};

bool expression_is_ascii(struct bk_bytes text);
/* Compiles the value of the long option `option`, or exits with a usage error. */
void expression_init(struct expression *e, const char *option,
    const char *pattern, bool ignore_case);
/* Fills the zeroed `copy` for another thread. */
void expression_copy(struct expression *copy, const struct expression *e);
void expression_fini(struct expression *e);
/* Returns whether the expression has a group with this name. */
bool expression_has_group(const struct expression *e, const char *name);
/* Returns 1 for a match, 0 for none, or -1 with the reason for a failure in *failure. */
int expression_test(struct expression *e, struct bk_bytes text,
    const char **failure);
/* Sets marks[i] for each byte i of the text that is part of a match. */
void expression_mark(struct expression *e, struct bk_bytes text, bool *marks);

#endif
