/* operator.c - the table of corrections for the --where of bk-read and hub-sub. */
#include "config/opt/value/operator.h"

#include <string.h>

/* The first match wins, so "===" must precede "==". */
static const struct bk_wrong_operator operators[] = {
    {"===", "="},
    {"==", "="},
    {"=~", "~"},
    {"~=", "~"},
    {"=>", ">="},
    {"=<", "<="},
    {"<>", "!="},
    {"!==", "!="},
    {"!=~", "!~"},
    {"!~=", "!~"},
};

const struct bk_wrong_operator *
bk_wrong_operator_at(const char *text)
{
	for (size_t i = 0; i < sizeof(operators) / sizeof(*operators); i++)
		if (strncmp(text, operators[i].text,
			strlen(operators[i].text)) == 0)
			return (&operators[i]);
	return (NULL);
}
