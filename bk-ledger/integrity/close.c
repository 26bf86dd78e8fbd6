/*
 * close.c - "bk-ledger close" and "bk-ledger recover".
 *
 * Both commands fence a ledger, find its last entry and close it. Given a named
 * log, they act on its last ledger. A closed ledger is left unchanged. Only
 * "recover" has --lose-entries, which accepts data loss.
 */
#include "bk-ledger/common/command/command.h"
#include "bk-ledger/common/command/connection.h"
#include "bk-ledger/common/command/operand.h"
#include "bk-ledger/common/command/rights.h"
#include "bk-ledger/common/ledger/ledger.h"
#include "bk-ledger/common/ledger/named_log.h"
#include "bk-ledger/common/ledger/ownership.h"
#include "bk-ledger/integrity/accept_loss.h"
#include "bk-ledger/integrity/check.h"

#include "base/log/log.h"
#include "base/xalloc.h"
#include "client/ledger/recovery/recover.h"
#include "client/name/lock/writer_lock.h"
#include "config/keys/password.h"
#include "config/opt/common.h"
#include "config/opt/confirm.h"
#include "connect/rights.h"
#include "tool/progress.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <sysexits.h>

static struct {
	bool dry_run, fence, lose, yes;
	const char *password_file;
	struct bk_password password;
	bool has_password;
	struct rows_style style;
	/* The progress display. Hide it before printing to standard output. */
	struct bk_progress *progress;
} opt;

static int
close_ledger(struct bk_runtime *s, int64_t id)
{
	struct bk_ledger_meta m;
	enum bk_status status;
	int64_t last = -1, length = 0;

	if (opt.dry_run) {
		if ((status = ledger_read(s, id, &m, NULL)) != BK_OK)
			return (bk_runtime_fail(status, "ledger %lld",
			    (long long)id));
		(void)printf("%" PRId64 "\t%s\n", id,
		    bk_ledger_state_name(m.state));
		bk_ledger_meta_fini(&m);
		return (EX_OK);
	}
	status = bk_recover_and_stop(&s->client, id,
	    opt.has_password ? &opt.password : NULL, &last, &length);
	if (status != BK_OK)
		return (bk_runtime_fail(status, "ledger %lld", (long long)id));
	bk_progress_hide(opt.progress);
	(void)printf("%" PRId64 "\tCLOSED\t%" PRId64 "\t%" PRId64 "\n", id,
	    last, length);
	return (EX_OK);
}

static int
accept_loss_in_log(struct bk_runtime *s, const char *name)
{
	int64_t *ids;
	size_t n;
	enum bk_status status = named_log_ledger_ids(s, name, &ids, &n);
	int code = EX_OK;

	if (status != BK_OK)
		return (bk_runtime_fail(status, "%s", name));
	for (size_t i = 0; i < n; i++) {
		int one = accept_loss(s, ids[i], true);

		code = one != EX_OK ? one : code;
	}
	free(ids);
	return (code);
}

static int
close_locked_log(struct bk_runtime *s, struct bk_writer_lock *lock,
    const char *name)
{
	int64_t last = bk_chain_last_ledger(bk_writer_lock_chain(lock));
	enum bk_status status;
	int code = EX_OK;

	if (opt.lose)
		code = accept_loss_in_log(s, name);
	else if (last != -1)
		code = close_ledger(s, last);
	status = bk_writer_lock_release(lock, code == EX_OK);
	if (status != BK_OK && code == EX_OK)
		code = bk_runtime_fail(status, "%s", name);
	return (code);
}

static int
close_named_log(struct bk_runtime *s, const char *name)
{
	char owner[BK_LOCK_OWNER_SIZE];
	struct bk_chain chain;
	const struct bk_lock_request request = {.name = name,
	    .settings = &chain,
	    .fence = opt.fence};
	struct bk_writer_lock *lock;
	enum bk_status status;
	int code;

	if ((status = named_log_chain(s, name, &chain)) != BK_OK)
		return (bk_runtime_fail(status, "%s", name));
	if (opt.dry_run) {
		(void)printf("%s\t%s\n", name, named_log_state(&chain));
		return (EX_OK);
	}
	if (opt.lose)
		bk_confirm(opt.yes,
		    "permanently give up the entries of %s that have no "
		    "replica left",
		    name);
	/* Take the writer lock, so that no new writer can start while this
	 * command closes the named log. */
	status = bk_writer_lock_acquire(&s->client, &request, owner, &lock);
	if (status == BK_OK)
		code = close_locked_log(s, lock, name);
	else if (status == BK_EHELD && owner[0] != '\0')
		code = named_log_report_locked(name, owner);
	else
		code = bk_runtime_fail(status, "%s", name);
	bk_writer_lock_free(lock);
	return (code);
}

static int
accept_loss_in_ledger(struct bk_runtime *s, const char *operand)
{
	struct bk_operand t = bk_operand_require(operand);
	struct bk_ledger_meta m;
	enum bk_status status;

	status = ledger_read(s, t.ledger_id, &m, NULL);
	if (status != BK_OK)
		return (bk_runtime_fail(status, "ledger %s", operand));
	if (ownership_find_shard(s, t.ledger_id, &m) != NULL)
		bk_log(BK_LOG_WARNING,
		    "ledger %s: belongs to a hub, so losing its entries may "
		    "delete subscriptions; before publishing resumes, "
		    "recreate each subscription with 'hub-sub -s NAME -c 0 "
		    "TOPIC'",
		    operand);
	bk_ledger_meta_fini(&m);
	bk_confirm(opt.yes,
	    "permanently give up the entries of ledger %s that have no "
	    "replica left",
	    operand);
	return (accept_loss(s, t.ledger_id, false));
}

static void
read_password(void)
{
	enum bk_status status = bk_password_read(opt.password_file,
	    &opt.password, &opt.has_password);

	if (status != BK_OK)
		exit(bk_status_exit(status));
}

static int
close_operand(struct bk_runtime *s, const char *operand)
{
	struct bk_operand t = bk_operand_require(operand);

	if (opt.lose && !t.is_name)
		return (accept_loss_in_ledger(s, operand));
	return (t.is_name ? close_named_log(s, t.text) :
			    close_ledger(s, t.ledger_id));
}

/* Check the password, and that enough bookies would let the recovery begin. */
static int
check_ledger(struct bk_runtime *s, int64_t id)
{
	enum bk_status status = bk_recover_check(&s->client, id,
	    opt.has_password ? &opt.password : NULL, nullptr);

	return (status == BK_OK ?
		EX_OK :
		bk_runtime_fail(status, "ledger %lld", (long long)id));
}

/* A refusal must be known before the log's writer loses its lock. */
static int
check_named_log(struct bk_runtime *s, const char *name)
{
	int64_t *ids;
	size_t n;
	enum bk_status status = named_log_ledger_ids(s, name, &ids, &n);
	int code;

	if (status != BK_OK)
		return (bk_runtime_fail(status, "%s", name));
	code = n > 0 ? check_ledger(s, ids[n - 1]) : EX_OK;
	free(ids);
	return (code != EX_OK ? code : bk_require_log_state(s, name));
}

static int
check_operand(struct bk_runtime *s, const struct bk_operand *t)
{
	int code = t->is_name && !opt.fence && !opt.dry_run ?
	    named_log_check_unlocked(s, t->text) :
	    bk_operand_exists(s, t);

	if (code != EX_OK || opt.dry_run || opt.lose)
		return (code);
	return (t->is_name ? check_named_log(s, t->text) :
			     check_ledger(s, t->ledger_id));
}

static int
close_operands(struct bk_runtime *s, char **operands, int n)
{
	struct bk_progress_state now = {.total = (uint64_t)n};
	const struct bk_progress_work work = {
	    .target = "recover",
	    .what = "ledgers closed",
	    .look = bk_progress_copy,
	    .arg = &now,
	};
	int status, code;
	bool refused;

	/* With --lose-entries, the repair displays its own progress, so do not
	 * start a second display. */
	if (!opt.lose && !opt.dry_run)
		opt.progress = xnonnull(bk_progress_new(s->loop, &work));
	status = bk_operands_check(s, operands, n, check_operand);
	refused = status != EX_OK;
	for (int i = 0; i < n && !refused; i++, now.n++) {
		code = close_operand(s, operands[i]);
		status = code != EX_OK ? code : status;
	}
	bk_progress_free(opt.progress);
	return (status);
}

static int
run(const struct bk_program *program, int argc, char **argv)
{
	int i = bk_opt_parse(program, argc, argv);
	struct bk_runtime *s;

	if (i == argc)
		bk_usage("missing ledger id or log name");
	operand_require_all(argv + i, argc - i);
	read_password();
	s = require_cluster(NEED_ALL_BOOKIES, argc - i, argv + i);
	if (opt.lose && opt.dry_run)
		return (check_operands(s, argv + i, argc - i, true, &opt.style,
		    NULL));
	if (opt.lose)
		rights_for_operands(s, BK_INTENT_RECOVER, argv + i, argc - i);
	return (close_operands(s, argv + i, argc - i));
}

static struct bk_opt options[] = {
    {'n', "dry-run", BK_OPT_FLAG, .value = &opt.dry_run,
	.help = "show the current state, but change nothing"},
    {0, "fence", BK_OPT_FLAG, .value = &opt.fence,
	.help = "close a named log even if its writer is running"},
    BK_PASSWORD_OPT(opt.password_file),
    BK_COMMON_OPTS,
    BK_OPT_END,
};

int
command_close(int argc, char **argv)
{
	static const char *const examples[] = {"seq 1 9 | bk-add numbers",
	    "bk-ledger close numbers", "bk-ledger close --fence numbers",
	    "bk-ledger close $(bk-ledger create)", NULL};
	struct bk_program program = {.name = "bk-ledger",
	    .command = "close",
	    .usage = "[OPTION...] LEDGER|NAME...",
	    .purpose = "close a ledger or named log whose writer has stopped",
	    .examples = examples,
	    .opts = options};

	return (run(&program, argc, argv));
}

int
command_recover(int argc, char **argv)
{
	struct bk_opt opts[] = {
	    {'n', "dry-run", BK_OPT_FLAG, .value = &opt.dry_run,
		.help = "show the current state, but change nothing"},
	    {0, "fence", BK_OPT_FLAG, .value = &opt.fence,
		.help = "close a named log even if its writer is running"},
	    {0, "lose-entries", BK_OPT_FLAG, .value = &opt.lose,
		.help = "permanently give up entries with no replica left"},
	    {'y', "yes", BK_OPT_FLAG, .value = &opt.yes,
		.help = "do not ask for confirmation"},
	    BK_PASSWORD_OPT(opt.password_file),
	    BK_COMMON_OPTS,
	    BK_OPT_END,
	};
	static const char *const examples[] = {"seq 1 9 | bk-add numbers",
	    "bk-ledger recover numbers",
	    "bk-ledger recover --lose-entries -y $(bk-ledger create)", NULL};
	struct bk_program program = {.name = "bk-ledger",
	    .command = "recover",
	    .usage = "[OPTION...] LEDGER|NAME...",
	    .purpose =
		"fence a ledger or named log, find its last entry and close "
		"it",
	    .examples = examples,
	    .opts = opts};

	return (run(&program, argc, argv));
}
