/* operand.c - distinguishes ledger ids from log names on the command line. */
#include "bk-ledger/common/operand.h"

#include "meta/chain/chain.h"
#include "tool/opt/opt.h"

#include <ctype.h>

bool
operand_parse(const char *text, struct operand *t)
{
	*t = (struct operand){.text = text};
	if (isdigit((unsigned char)text[0]) &&
	    bk_parse_int(text, 0, INT64_MAX, &t->ledger_id) == 0)
		return (true);
	t->is_name = true;
	return (bk_named_log_valid(text));
}

struct operand
operand_require(const char *operand)
{
	struct operand t;

	if (!operand_parse(operand, &t))
		bk_usage("'%s' is not a valid ledger id or log name; a name "
			 "has at most %d bytes, and bk(7) lists its characters",
		    operand, BK_NAME_MAX);
	return (t);
}

void
operand_require_names(char **operands, int n)
{
	for (int i = 0; i < n; i++)
		if (!operand_require(operands[i]).is_name)
			bk_usage("'%s' is a ledger id; expected a log name",
			    operands[i]);
}
