/* balance.c - "bk-ledger balance": moves closed ledgers from full disks to emptier ones. */
#include "bk-ledger/balance/report.h"
#include "bk-ledger/balance/run.h"
#include "bk-ledger/common/command/command.h"
#include "bk-ledger/common/command/connection.h"
#include "bk-ledger/common/command/rights.h"
#include "bk-ledger/common/command/rows.h"

#include "config/opt/common.h"

#include <sysexits.h>

static struct {
	bool dry_run;
	int64_t rate;
	struct rows_style style;
} opt;

static const struct rows_column columns[] = {
    {'l', "ledger", false, false},
    {'f', "from", false, false},
    {'t', "to", false, false},
    {'S', "bytes", true, false},
};

static void
print_moves(struct rows *o, const struct balance_view *w)
{
	for (size_t i = 0; i < w->plan.nmoves; i++) {
		const struct balance_move *m = &w->plan.moves[i];

		rows_int(o, 'l', w->survey.model.ledgers[m->ledger].id);
		rows_text(o, 'f', w->list.item[m->from].id);
		rows_text(o, 't', w->list.item[m->to].id);
		rows_int(o, 'S', m->bytes);
		rows_emit(o);
	}
}

static int
dry_run(struct bk_runtime *s)
{
	struct rows *o =
	    rows_open(columns, sizeof(columns) / sizeof(*columns), &opt.style);
	struct balance_view w;
	enum bk_status status = balance_view_read(s, &w);
	int code = EX_OK;

	if (status == BK_OK)
		print_moves(o, &w);
	else
		code = bk_runtime_fail(status, "cannot balance the disks");
	code = rows_close(o, code);
	if (status == BK_OK) {
		balance_report_exclusions(&w.survey);
		balance_report_plan(&w.survey, &w.plan, true);
		balance_report_rate(s, &w.survey, &w.plan, opt.rate);
	}
	balance_view_fini(&w);
	return (code);
}

int
command_balance(int argc, char **argv)
{
	static const char *const examples[] = {"bk-ledger balance -n",
	    "bk-ledger balance --rate 50M", NULL};
	struct bk_opt opts[] = {
	    {'n', "dry-run", BK_OPT_FLAG, .value = &opt.dry_run,
		.help = "only list the moves"},
	    {0, "rate", BK_OPT_SIZE, .value = &opt.rate, .arg = "SIZE",
		.help = "copy at most SIZE bytes per second in total"},
	    ROWS_OPTS(opt.style),
	    BK_COMMON_OPTS,
	    BK_OPT_END,
	};
	struct bk_program program = {.name = "bk-ledger",
	    .command = "balance",
	    .usage = "[OPTION...]",
	    .purpose = "move closed ledgers until the disks are about equally "
		       "full",
	    .examples = examples,
	    .opts = opts};
	int i = bk_opt_parse(&program, argc, argv);
	struct bk_runtime *s;

	if (i < argc)
		bk_usage("unexpected operand '%s'", argv[i]);
	if (!opt.dry_run)
		bk_opt_warn_ignored((const char *[]){"format", "json", "human",
					NULL},
		    "without --dry-run");
	s = require_cluster(opt.dry_run ? NEED_REGISTRY : NEED_ALL_BOOKIES, 0,
	    NULL);
	if (opt.dry_run)
		return (dry_run(s));
	rights_for_cluster(s, BK_INTENT_RECOVER);
	return (balance_run(s, opt.rate));
}
