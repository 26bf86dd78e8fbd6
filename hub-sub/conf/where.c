/* where.c - refuses the operators that a header filter does not have. */
#include "hub-sub/conf/where.h"

#include "base/log/log.h"
#include "config/opt/opt.h"
#include "config/opt/value/operator.h"

#include <assert.h>
#include <string.h>

#define ONLY_EQUALITY "hub-sub can only test whether a header equals a value"

/* Return whether the name or value begins or ends with a blank or a quote, or the value
 * looks like further NAME=VALUE pairs. Such a header is legal, so the caller only warns. */
static bool
looks_mistyped(const char *pair, const char *equals)
{
	const char *comma = strchr(equals, ',');
	const char edges[] = {pair[0], equals[-1], pair[strlen(pair) - 1],
	    equals[1], '\0'};

	return (strpbrk(edges, " \t\r\"'") != NULL ||
	    (comma != NULL && strchr(comma, '=') != NULL));
}

static void
check_operator(const char *pair, const char *equals)
{
	const char *sign = equals[-1] == '~' ? equals - 1 : equals;
	const struct bk_wrong_operator *wrong = bk_wrong_operator_at(sign);
	/* Values cannot be quoted, and from=<ann@example.org> is an ordinary one. */
	bool is_bracketed =
	    *sign == '=' && sign[1] == '<' && strchr(sign, '>') != NULL;

	if (wrong == NULL || is_bracketed)
		return;
	bk_usage("option --where: '%s': %s is not an operator; " ONLY_EQUALITY
		 ", as in '%.*s=%s'",
	    pair, wrong->text, (int)(sign - pair), pair,
	    sign + strlen(wrong->text));
}

void
where_check(const char *pair)
{
	const char *equals = strchr(pair, '=');

	assert(equals != NULL && equals > pair);
	if (strchr("<>!", equals[-1]) != NULL)
		bk_usage("option --where: '%s': " ONLY_EQUALITY
			 ", so NAME may not end in <, > or !",
		    pair);
	check_operator(pair, equals);
	if (looks_mistyped(pair, equals))
		bk_log(BK_LOG_WARNING,
		    "option --where: '%s' may be mistyped: it is "
		    "matched literally, with its blanks, quotes "
		    "and commas, so messages without exactly "
		    "this header are skipped",
		    pair);
}
