/* revoke.c - "bk-ledger revoke": revokes all keys of a machine. */
#include "bk-ledger/admission/admission.h"
#include "bk-ledger/common/command/command.h"
#include "bk-ledger/common/command/connection.h"

#include "base/log/log.h"
#include "config/opt/common.h"

#include <sysexits.h>

#define CONFIRM_LIMIT (5 * BK_SECOND)

static enum bk_status
edit(void *name, struct bk_admitted *l)
{
	return (bk_admitted_revoke(l, name, NULL));
}

static bool
has_revocation(const struct bk_admitted *l, const char *name)
{
	for (size_t i = 0; i < l->nrevoked; i++)
		if (strcmp(l->revoked[i].name, name) == 0)
			return (true);
	return (false);
}

static int
await_daemons(struct bk_runtime *s, const char *name,
    const struct bk_admitted *l)
{
	struct bk_buf missing = {0};
	enum bk_status status =
	    admission_await(&s->tree, l, true, CONFIRM_LIMIT, &missing);
	bool is_confirmed = status == BK_OK && bk_buf_len(&missing) == 0;

	if (status != BK_OK)
		(void)bk_runtime_fail(status,
		    "%s: the revocation is stored, but its confirmations are unknown",
		    name);
	else if (!is_confirmed)
		bk_log(BK_LOG_ERROR,
		    "%s: the revocation is stored, but is not confirmed by %.*s; a daemon applies it when it reaches the metadata store; repeat the command to check",
		    name, (int)bk_buf_len(&missing), bk_buf_head(&missing));
	bk_buf_fini(&missing);
	return (is_confirmed ? EX_OK : EX_TEMPFAIL);
}

int
command_revoke(int argc, char **argv)
{
	static const char *const examples[] =
	    {"bk-ledger admit web7 $(bk-bookied --keygen web7.key)",
		"bk-ledger revoke web7", NULL};
	struct bk_opt opts[] = {BK_COMMON_OPTS, BK_OPT_END};
	struct bk_program program = {.name = "bk-ledger",
	    .command = "revoke",
	    .usage = "HOST",
	    .purpose = "revoke all keys of an admitted machine",
	    .examples = examples,
	    .opts = opts};
	int i = bk_opt_parse(&program, argc, argv), code = EX_NOINPUT;
	enum bk_status status;
	struct bk_runtime *s;
	struct bk_admitted l;

	if (argc - i != 1)
		bk_usage("expected exactly one operand, the name of a machine");
	admission_require_name(argv[i]);
	s = require_cluster(NEED_STORE, 1, argv + i);
	if ((status = admission_update(&s->tree, edit, argv[i], &l)) != BK_OK)
		code = bk_runtime_fail(status, "the list of admitted keys");
	else if (has_revocation(&l, argv[i]))
		code = await_daemons(s, argv[i], &l);
	else
		bk_log(BK_LOG_ERROR, "%s: no such machine is admitted",
		    argv[i]);
	bk_admitted_fini(&l);
	return (code);
}
