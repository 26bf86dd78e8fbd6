/* rights.c - checks the rights for a subcommand, and exits if one is missing. */
#include "bk-ledger/common/rights.h"

#include "bk-ledger/common/connection.h"
#include "connect/operand.h"
#include "connect/rights.h"

#include <stdlib.h>
#include <sysexits.h>

static void
exit_if_refused(int code)
{
	if (code != EX_OK)
		exit(finish_command(code));
}

void
rights_for_operands(struct bk_runtime *s, enum bk_intent intent,
    char *const *operands, int n)
{
	for (int i = 0; i < n; i++) {
		struct bk_operand t = bk_operand_require(operands[i]);

		exit_if_refused(t.is_name ?
			bk_require_log(s, intent, t.text) :
			bk_require_ledger(s, intent, t.ledger_id));
	}
}

void
rights_for_cluster(struct bk_runtime *s, enum bk_intent intent)
{
	exit_if_refused(bk_require_cluster(s, intent));
}
