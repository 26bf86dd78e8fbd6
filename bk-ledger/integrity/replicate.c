/*
 * replicate.c - "bk-ledger replicate": repairs under-replicated ledgers, once
 * or as a service, or raises their number of copies. It also shows, enables and
 * disables cluster-wide repair.
 */
#include "bk-ledger/common/bookie/repair_state.h"
#include "bk-ledger/common/command/command.h"
#include "bk-ledger/common/command/connection.h"
#include "bk-ledger/common/command/operand.h"
#include "bk-ledger/common/command/rights.h"
#include "bk-ledger/common/ledger/ledger.h"
#include "bk-ledger/integrity/check.h"
#include "bk-ledger/integrity/copies.h"
#include "bk-ledger/integrity/operand_ledgers.h"
#include "bk-ledger/integrity/repair_batch.h"
#include "bk-ledger/integrity/repair_service.h"

#include "config/opt/common.h"
#include "connect/protection.h"

#include <limits.h>
#include <stdlib.h>
#include <sysexits.h>

#define LOCK_WAIT (60 * BK_SECOND)

static struct {
	bool deep, dry_run, follow, spread, status, on;
	int64_t copies, jobs, rate, grace, wait, off, check_every, ready_fd;
	struct rows_style style;
} opt = {
    .jobs = 4,
    .grace = LEDGER_REPAIR_GRACE,
    .wait = LOCK_WAIT,
    .check_every = 7 * 86400 * BK_SECOND,
    .ready_fd = -1,
};

static void
init_batch_options(struct repair_batch_options *o)
{
	bool moves = !opt.follow && opt.copies == 0;

	*o = (struct repair_batch_options){
	    .replicate =
		{
		    .check = {.deep = opt.deep,
			.exhaustive = !opt.follow,
			.placement = moves ? PLACEMENT_RACKS : PLACEMENT_ANY},
		    .spreads = opt.spread,
		    .copies = (int)opt.copies,
		    .grace = opt.grace,
		    .lock_wait = opt.wait,
		    .rate = opt.rate,
		},
	    .jobs = (int)opt.jobs,
	    .target = "replicate",
	};
}

/* Repair the ledgers that are marked as under-replicated but are not in `ids`,
 * a sorted array of `n` ledger ids. Such a ledger has usually been deleted, and
 * its repair then only removes the leftover mark. */
static int
repair_unlisted(struct bk_runtime *s, const int64_t *ids, size_t n,
    const struct repair_batch_options *o)
{
	int64_t *marked;
	size_t nmarked, unlisted = 0;
	enum bk_status status = repair_state_list_marked(s, &marked, &nmarked);
	int code = EX_OK;

	for (size_t i = 0; i < nmarked; i++)
		if (n == 0 ||
		    bsearch(&marked[i], ids, n, sizeof(*ids),
			ledger_id_compare) == NULL)
			marked[unlisted++] = marked[i];
	if (status != BK_OK)
		code = bk_runtime_fail(status,
		    "cannot access the list of under-replicated ledgers");
	else if (unlisted > 0)
		code = repair_batch_run(s, marked, unlisted, o);
	free(marked);
	return (code);
}

static int
repair_all(struct bk_runtime *s, const struct repair_batch_options *o)
{
	int64_t *ids;
	size_t n;
	enum bk_status status = ledger_list_all(s, &ids, &n);
	int code, unlisted_code;

	if (status != BK_OK) {
		free(ids);
		return (bk_runtime_fail(status, "cannot list the ledgers"));
	}
	code = repair_batch_run(s, ids, n, o);
	unlisted_code = repair_unlisted(s, ids, n, o);
	free(ids);
	return (code != EX_OK ? code : unlisted_code);
}

/* All operands form one batch, so that the command waits for a faulty bookie only once. */
static int
repair_given(struct bk_runtime *s, char **operands, int noperands,
    const struct repair_batch_options *o)
{
	int64_t *ids;
	size_t n;
	int listed = operand_ledgers_list(s, operands, noperands, &ids, &n);
	int code = n > 0 ? repair_batch_run(s, ids, n, o) : EX_OK;

	free(ids);
	return (code != EX_OK ? code : listed);
}

static int
repair_operands(struct bk_runtime *s, char **operands, int n)
{
	struct repair_batch_options o;
	int status, code;

	init_batch_options(&o);
	status = n == 0 ? repair_all(s, &o) : repair_given(s, operands, n, &o);
	code = bk_close_stdout();
	return (code != EX_OK ? code : status);
}

static int
plan_repair(struct bk_runtime *s, char **operands, int n)
{
	struct rate_plan plan = {.runtime = s,
	    .rate = opt.rate,
	    .jobs = (size_t)opt.jobs,
	    .spreads = opt.spread};
	int status =
	    check_operands(s, operands, n, opt.deep, &opt.style, &plan);

	rate_plan_report(&plan);
	return (status);
}

static int
raise_operands(struct bk_runtime *s, char **operands, int n)
{
	int status = bk_operands_check(s, operands, n, bk_operand_exists);
	struct repair_batch_options o;

	if (status != EX_OK)
		return (status);
	init_batch_options(&o);
	return (
	    copies_raise(s, operands, n, &o, opt.dry_run ? &opt.style : NULL));
}

static int
run_service(struct bk_runtime *s)
{
	struct repair_batch_options o;
	struct repair_service_options f = {
	    .jobs = (int)opt.jobs,
	    .check_interval = opt.check_every,
	    .ready_fd = (int)opt.ready_fd,
	};

	init_batch_options(&o);
	f.replicate = o.replicate;
	return (repair_service_run(s, &f));
}

/* Run the modes without operands: --follow, --status, --on and --off. */
static int
run_cluster_wide(struct bk_runtime *s)
{
	int status, code;

	if (opt.follow) {
		bk_protection_warn(&s->tree);
		return (run_service(s));
	}
	if (opt.status)
		status = repair_state_print(s, opt.style.json);
	else
		status = opt.dry_run ?
		    EX_OK :
		    repair_state_switch(s, opt.on ? 0 : opt.off);
	code = bk_close_stdout();
	return (code != EX_OK ? code : status);
}

static void
warn_ignored_options(void)
{
	bool switches = opt.on || opt.off > 0;

	if (opt.follow) {
		bk_opt_warn_ignored((const char *[]){"wait", "json", NULL},
		    "with --follow");
		return;
	}
	bk_opt_warn_ignored((const char *[]){"check-every", "ready-fd", NULL},
	    "without --follow");
	if (opt.status || switches)
		bk_opt_warn_ignored((const char *[]){"jobs", "deep", "grace",
					"rate", "wait", NULL},
		    "with --status, --on or --off");
	if (switches || (!opt.status && !opt.dry_run))
		bk_opt_warn_ignored((const char *[]){"json", NULL},
		    "except with --status or the dry run of a repair");
}

int
command_replicate(int argc, char **argv)
{
	static const char *const examples[] = {"seq 1 9 | bk-add numbers",
	    "bk-ledger replicate numbers", "bk-ledger replicate --copies 3",
	    "bk-ledger replicate --follow --rate 50M",
	    "bk-ledger replicate --off=2h", NULL};
	struct bk_opt opts[] = {
	    {'n', "dry-run", BK_OPT_FLAG, .value = &opt.dry_run,
		.help = "only list what lacks copies"},
	    {0, "copies", BK_OPT_INT, .value = &opt.copies, .arg = "N",
		.help = "raise the ledgers that have fewer copies to N",
		.min = 1, .max = BK_ENSEMBLE_MAX},
	    {0, "spread", BK_OPT_FLAG, .value = &opt.spread,
		.help = "also move copies that are all on one machine"},
	    {'j', "jobs", BK_OPT_INT, .value = &opt.jobs, .arg = "N",
		.help = "repair N ledgers at a time (default 4)", .min = 1,
		.max = RATE_PLAN_JOBS_MAX},
	    {0, "deep", BK_OPT_FLAG, .value = &opt.deep,
		.help = "read and verify every replica of every entry"},
	    {0, "grace", BK_OPT_TIME, .value = &opt.grace, .arg = "TIME",
		.help = "wait TIME for a writer or bookie (default 30s)"},
	    {0, "rate", BK_OPT_SIZE, .value = &opt.rate, .arg = "SIZE",
		.help = "limit each job to SIZE bytes per second"},
	    {0, "wait", BK_OPT_TIME, .value = &opt.wait, .arg = "TIME",
		.help = "wait TIME for another repair's lock (default 60s)"},
	    {0, "follow", BK_OPT_FLAG, .value = &opt.follow,
		.help = "run as a service that finds and repairs losses"},
	    {0, "check-every", BK_OPT_TIME, BK_OPT_HIDDEN, &opt.check_every,
		.arg = "TIME",
		.help = "with --follow: full check interval (default 7d)"},
	    {0, "ready-fd", BK_OPT_INT, BK_OPT_HIDDEN, &opt.ready_fd,
		.arg = "FD",
		.help = "with --follow: write a newline to FD when ready",
		.min = 0, .max = INT_MAX},
	    {0, "status", BK_OPT_FLAG, .value = &opt.status,
		.help = "show the auditor and the ledgers awaiting repair"},
	    {0, "on", BK_OPT_FLAG, .value = &opt.on,
		.help = "enable automatic repair in the whole cluster"},
	    {0, "off", BK_OPT_TIME, .value = &opt.off, .arg = "TIME",
		.help = "disable automatic repair for TIME", .min = BK_SECOND,
		.max = 365 * 86400 * BK_SECOND},
	    {'J', "json", BK_OPT_FLAG, BK_OPT_HIDDEN, &opt.style.json,
		.help = "with --status or -n: print JSON"},
	    BK_COMMON_OPTS,
	    BK_OPT_END,
	};
	struct bk_program program = {.name = "bk-ledger",
	    .command = "replicate",
	    .usage = "[OPTION...] [LEDGER|NAME...]",
	    .purpose =
		"repair under-replicated ledgers by copying their missing "
		"replicas",
	    .examples = examples,
	    .opts = opts};
	int i = bk_opt_parse(&program, argc, argv), status;
	bool cluster_wide = opt.follow || opt.status || opt.on || opt.off > 0;
	struct bk_runtime *s;

	if (opt.follow + opt.status + opt.on + (opt.off > 0) > 1)
		bk_usage("use only one of --follow, --status, --on and --off");
	if (cluster_wide && opt.copies > 0)
		bk_usage(
		    "--copies cannot be used with --follow, --status, --on or --off");
	if (opt.spread && (cluster_wide || opt.copies > 0))
		bk_usage(
		    "--spread cannot be used with --copies, --follow, --status, --on or --off");
	if (cluster_wide && i < argc)
		bk_usage("--follow, --status, --on and --off take no operands");
	if (opt.follow && opt.dry_run)
		bk_usage("--follow has no dry run; use -n without --follow to "
			 "list what needs repair");
	warn_ignored_options();
	operand_require_all(argv + i, argc - i);
	if (opt.off > 0)
		s = require_cluster_for_setting();
	else
		s = require_cluster(cluster_wide ? NEED_REGISTRY :
						   NEED_ALL_BOOKIES,
		    argc - i, argv + i);
	if (!opt.dry_run && !opt.status && i == argc)
		rights_for_cluster(s,
		    opt.on || opt.off > 0 ? BK_INTENT_MANAGE :
					    BK_INTENT_RECOVER);
	if (!opt.dry_run)
		rights_for_operands(s, BK_INTENT_RECOVER, argv + i, argc - i);
	if (cluster_wide)
		status = run_cluster_wide(s);
	else if (opt.copies > 0)
		status = raise_operands(s, argv + i, argc - i);
	else if (opt.dry_run)
		status = plan_repair(s, argv + i, argc - i);
	else if ((status = bk_operands_check(s, argv + i, argc - i,
		      bk_operand_exists)) == EX_OK)
		status = repair_operands(s, argv + i, argc - i);
	return (status);
}
