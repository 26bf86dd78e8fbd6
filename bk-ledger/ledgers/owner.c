/* owner.c - "bk-ledger owner": prints the named log or shard using a ledger. */
#include "bk-ledger/common/command/command.h"
#include "bk-ledger/common/command/connection.h"
#include "bk-ledger/common/command/operand.h"
#include "bk-ledger/common/ledger/ownership.h"

#include "bk-ledger/common/command/rows.h"
#include "config/opt/common.h"

#include <stdlib.h>
#include <sysexits.h>

static struct {
	struct rows_style style;
} opt;

static const struct rows_column columns[] = {
    {'l', "ledger", false, false},
    {'n', "owner", false, false},
};

/* Print the row of one ledger. Return exit status 1 if it has no owner. */
static int
put_owner(struct bk_runtime *s, struct rows *o, int64_t id)
{
	const char *owner;
	enum bk_status status = ownership_find(s, id, &owner);

	if (status != BK_OK)
		return (bk_runtime_fail(status, "ledger %lld", (long long)id));
	rows_int(o, 'l', id);
	if (owner != NULL)
		rows_text(o, 'n', owner);
	rows_emit(o);
	return (owner != NULL ? EX_OK : EXIT_FAILURE);
}

int
command_owner(int argc, char **argv)
{
	static const char *const examples[] = {"seq 1 9 | bk-add numbers",
	    "bk-ledger owner $(bk-ledger list -o '%l\\n' numbers)",
	    "bk-ledger list --open -o '%l\\n' | xargs -r bk-ledger owner -o '%n\\n'",
	    NULL};
	struct bk_opt opts[] = {ROWS_OPTS(opt.style), BK_COMMON_OPTS,
	    BK_OPT_END};
	struct bk_program program = {.name = "bk-ledger",
	    .command = "owner",
	    .usage = "[OPTION...] LEDGER...",
	    .purpose =
		"show the named log or hub shard that owns a ledger; exit 1 "
		"if none does",
	    .examples = examples,
	    .opts = opts};
	int i = bk_opt_parse(&program, argc, argv), k, status = EX_OK, code;
	struct bk_runtime *s;
	struct rows *o;

	if (i == argc)
		bk_usage("missing ledger id");
	for (k = i; k < argc; k++)
		if (bk_operand_require(argv[k]).is_name)
			bk_usage("'%s' is not a ledger id", argv[k]);
	s = require_cluster(NEED_STORE, argc - i, argv + i);
	o = rows_open(columns, sizeof(columns) / sizeof(*columns), &opt.style);
	for (k = i; k < argc; k++) {
		code = put_owner(s, o, bk_operand_require(argv[k]).ledger_id);
		status = code > status ? code : status;
	}
	return (rows_close(o, status));
}
