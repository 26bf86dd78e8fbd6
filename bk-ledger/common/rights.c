/* rights.c - checks the rights for a subcommand, and exits if one is missing. */
#include "bk-ledger/common/rights.h"

#include "bk-ledger/common/connection.h"
#include "connect/operand.h"
#include "connect/overlap.h"
#include "connect/rights.h"

#include <stdlib.h>
#include <sysexits.h>

static void
exit_if_refused(int code)
{
	if (code != EX_OK)
		exit(finish_command(code));
}

struct request {
	struct bk_runtime *s;
	enum bk_intent intent;
	const char *const *operands;
};

static int
require_right(void *arg, int i)
{
	const struct request *r = arg;
	struct bk_operand t = bk_operand_require(r->operands[i]);

	return (t.is_name ? bk_require_log(r->s, r->intent, t.text) :
			    bk_require_ledger(r->s, r->intent, t.ledger_id));
}

/* The first operand is checked alone, because that check prepares the runtime for the others. */
void
rights_for_operands(struct bk_runtime *s, enum bk_intent intent,
    char *const *operands, int n)
{
	struct request r = {s, intent, (const char *const *)operands};

	if (s == NULL || n == 0)
		return;
	exit_if_refused(require_right(&r, 0));
	r.operands++;
	exit_if_refused(bk_overlap_until_failure(s->env, r.operands, n - 1,
	    require_right, &r));
}

void
rights_for_cluster(struct bk_runtime *s, enum bk_intent intent)
{
	exit_if_refused(bk_require_cluster(s, intent));
}
