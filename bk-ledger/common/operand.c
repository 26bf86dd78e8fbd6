/* operand.c - checks and confirms the operands of a subcommand. */
#include "bk-ledger/common/operand.h"

#include "config/opt/confirm.h"
#include "config/opt/opt.h"

#include <stdio.h>
#include <string.h>

/* A prompt names operands while they fit into this many bytes. */
#define PROMPT_NAMES 100

void
operand_require_all(char **operands, int n)
{
	for (int i = 0; i < n; i++)
		(void)bk_operand_require(operands[i]);
}

void
operand_require_names(char **operands, int n)
{
	for (int i = 0; i < n; i++)
		if (!bk_operand_require(operands[i]).is_name)
			bk_usage("'%s' is a ledger id; expected a log name",
			    operands[i]);
}

void
operand_confirm(const char *action, char **operands, int n, const char *amount)
{
	char names[PROMPT_NAMES + 1] = "", *end = names, more[32] = "";
	int i = 1;

	for (; i < n &&
	     (size_t)(end - names) + 2 + strlen(operands[i]) <= PROMPT_NAMES;
	     i++)
		end = stpcpy(stpcpy(end, ", "), operands[i]);
	if (i < n)
		(void)snprintf(more, sizeof(more), " and %d more", n - i);
	bk_confirm(false, "%s %s%s%s%s%s", action, operands[0], names, more,
	    amount != NULL ? ": " : "", amount != NULL ? amount : "");
}
