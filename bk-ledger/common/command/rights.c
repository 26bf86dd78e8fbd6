/* rights.c - checks the rights for a subcommand, and exits if one is missing. */
#include "bk-ledger/common/command/rights.h"

#include "base/log/log.h"
#include "bk-ledger/common/command/connection.h"
#include "connect/operand.h"
#include "connect/overlap.h"
#include "connect/rights.h"
#include "meta/chain/chain.h"

#include <stdio.h>
#include <stdlib.h>
#include <sysexits.h>

static void
exit_if_refused(int code)
{
	if (code != EX_OK)
		exit(finish_command(code));
}

void
rights_beyond_appending(const struct bk_runtime *s, bool adds, const char *name)
{
	char limit[BK_NAME_MAX + 2] = "", add[sizeof(limit) + 8] = "";

	if (s == NULL || !s->meta->append_only)
		return;
	if (name != NULL)
		(void)snprintf(limit, sizeof(limit), "=%s", name);
	if (adds)
		(void)snprintf(add, sizeof(add), ", 'add%s'", limit);
	bk_log(BK_LOG_ERROR,
	    "%s: permission denied; run this command on a server, or give this "
	    "machine the rights 'admin'%s and 'read%s'",
	    name != NULL ? name : "cluster", add, limit);
	exit_if_refused(EX_NOPERM);
}

void
rights_to_administer(struct bk_runtime *s)
{
	if (!s->meta->append_only)
		return;
	bk_log(BK_LOG_ERROR,
	    "cluster: permission denied; run this command on a server, or give this "
	    "machine the right 'admin'");
	exit_if_refused(EX_NOPERM);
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
	if (intent == BK_INTENT_RECOVER)
		rights_beyond_appending(s, true,
		    n == 1 && bk_operand_require(*operands).is_name ?
			*operands :
			NULL);
	exit_if_refused(require_right(&r, 0));
	r.operands++;
	exit_if_refused(bk_overlap_until_failure(s->env, r.operands, n - 1,
	    require_right, &r));
}

void
rights_for_cluster(struct bk_runtime *s, enum bk_intent intent)
{
	if (intent == BK_INTENT_RECOVER)
		rights_beyond_appending(s, true, NULL);
	exit_if_refused(bk_require_cluster(s, intent));
}
