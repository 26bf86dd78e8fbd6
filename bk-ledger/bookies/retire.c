/*
 * retire.c - moves all ledgers off a bookie and removes it from the cluster.
 *
 * The bookie's cookie is deleted last. Until then, the cookie prevents a bookie
 * with empty directories from starting under this id while ledgers still refer
 * to it.
 */
#include "bk-ledger/bookies/retire.h"

#include "bk-ledger/bookies/retire_check.h"
#include "bk-ledger/bookies/retire_local.h"
#include "bk-ledger/common/bookie/admin_command.h"
#include "bk-ledger/common/bookie/repair_state.h"
#include "bk-ledger/integrity/rate_plan.h"
#include "bk-ledger/integrity/repair_batch.h"
#include "bk-ledger/repair/service/audit.h"

#include "base/log/log.h"
#include "base/os/clock.h"
#include "meta/underrep/underrep.h"

#include <inttypes.h>
#include <limits.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <sysexits.h>

#define ROUNDS 3
#define JOBS 4

struct retirement {
	struct bk_runtime *runtime;
	const char *bookie;
	struct retire_check check;
	int64_t rate, rate_clock;
	/* The admin flag that keeps new ledgers off the bookie. */
	unsigned flag;
	/* When that flag was set. If the stored time changes,
	 * another process has cleared the flag and set it again. */
	int64_t flag_set_ms;
	/* True if the files of a local bookie may be erased instead of moved
	 * aside. That is safe only if the bookie has reported that it stores no
	 * ledger whose metadata may have been lost. */
	bool may_erase;
	bool flag_cleared; /* Another process has cancelled the retirement. */
	bool waits;        /* The command moves the ledgers itself. */
	int corrupt_code; /* The exit status for a ledger that could not be marked. */
};

/* The signal that has interrupted the command, or 0. */
static volatile sig_atomic_t caught;

static void
on_signal(int signo)
{
	caught = signo;
}

/* Catch the usual terminating signals, except those that are ignored, for
 * example under nohup(1). */
static void
catch_signals(void)
{
	static const int signals[] = {SIGHUP, SIGINT, SIGTERM};
	struct sigaction old,
	    sa = {.sa_handler = on_signal, .sa_flags = SA_RESTART};

	for (size_t i = 0; i < sizeof(signals) / sizeof(*signals); i++)
		if (sigaction(signals[i], NULL, &old) == 0 &&
		    old.sa_handler != SIG_IGN)
			(void)sigaction(signals[i], &sa, NULL);
}

/* Get the time at which the bookie's admin flag was set. Return BK_ENONODE if
 * the flag is not set. */
static enum bk_status
read_flag_time(struct bk_runtime *s, const char *bookie, unsigned flag,
    int64_t *set_ms)
{
	struct bk_node_stat stat = {0};
	enum bk_status status =
	    bk_admin_flag_stat(&s->tree, bookie, flag, &stat);

	*set_ms = stat.created_ms;
	return (status);
}

/* Return whether to abort the retirement. That is necessary if a signal has
 * arrived, if r->flag cannot be read, or if another process has cleared
 * the flag. A flag that was cleared and then set again counts as cleared. */
static bool
must_stop(void *arg)
{
	struct retirement *r = arg;
	enum bk_status status;
	int64_t set_ms;

	if (caught != 0)
		return (true);
	status = read_flag_time(r->runtime, r->bookie, r->flag, &set_ms);
	if (status != BK_OK && status != BK_ENONODE) {
		(void)bk_runtime_fail(status, "bookie %s", r->bookie);
		return (true);
	}
	r->flag_cleared = status == BK_ENONODE || set_ms != r->flag_set_ms;
	return (caught != 0 || r->flag_cleared);
}

/* Print the ledgers that depend on the bookie, and warn about anything that
 * would prevent its retirement. */
static int
dry_run(struct retirement *r)
{
	struct rate_plan plan = {.runtime = r->runtime,
	    .rate = r->rate,
	    .jobs = 1};
	int64_t *ids;
	size_t n;
	int code = retire_list_ledgers(r->runtime, r->bookie, &ids, &n);

	for (size_t i = 0; i < n; i++) {
		(void)printf("%" PRId64 "\n", ids[i]);
		rate_plan_add_replica(&plan, ids[i], r->bookie);
	}
	rate_plan_report(&plan);
	free(ids);
	r->check.severity = BK_LOG_WARNING;
	if (code == EX_OK || n > 0)
		(void)retire_check(r->runtime, &r->check);
	return (code);
}

static void
report_corrupt(void *arg, int64_t ledger_id)
{
	struct retirement *r = arg;

	r->corrupt_code =
	    bk_runtime_fail(BK_EBADMETA, "ledger %" PRId64, ledger_id);
}

/* Mark the bookie's ledgers as under-replicated, so that running repair
 * services copy them to other bookies. */
static enum bk_status
mark_all(struct retirement *r)
{
	struct bk_runtime *s = r->runtime;
	/* move_ledgers() reports the corrupt ledgers too. */
	struct audit_options o = {.only = r->bookie,
	    .now_ms = bk_wall_ms(),
	    .unreadable = r->waits ? NULL : report_corrupt,
	    .arg = r};
	enum bk_status status = bk_underrep_open(&s->tree);
	struct audit_result result;

	return (status == BK_OK ? audit_run(&s->client, &o, &result) : status);
}

/* Repair ledgers until none depends on the bookie or a repair fails. */
static int
move_ledgers(struct retirement *r)
{
	struct repair_batch_options o = {
	    .replicate =
		{
		    .check = {.avoid = &r->bookie, .navoid = 1},
		    .grace = LEDGER_REPAIR_GRACE,
		    .ignores_slow = true,
		    .lock_wait = 2 * LEDGER_REPAIR_GRACE,
		    .rate = r->rate,
		    .rate_clock = &r->rate_clock,
		},
	    .jobs = JOBS,
	    .target = r->bookie,
	    .must_stop = must_stop,
	    .arg = r,
	};

	for (int round = 0; round < ROUNDS; round++) {
		int64_t *ids;
		size_t n;
		int code = retire_list_ledgers(r->runtime, r->bookie, &ids, &n);
		int moved = EX_OK;

		/* An unreadable ledger may need the bookie, but the others can move. */
		if (must_stop(r))
			moved = EX_TEMPFAIL;
		else if (n > 0)
			moved = repair_batch_run(r->runtime, ids, n, &o);
		free(ids);
		if (moved != EX_OK)
			return (moved);
		if (code != EX_OK || n == 0)
			return (code);
	}
	bk_log(BK_LOG_ERROR,
	    "bookie %s: cannot be retired yet because writers keep "
	    "placing new ledgers on it; run this command again",
	    r->bookie);
	return (EX_TEMPFAIL);
}

static int
remove_identity(struct bk_runtime *s, const char *bookie)
{
	enum bk_status status = bk_cookie_remove(&s->tree, bookie);

	if (status == BK_OK || status == BK_ENONODE)
		status = bk_admin_remove_bookie(&s->tree, bookie);
	if (status != BK_OK)
		return (bk_runtime_fail(status, "bookie %s", bookie));
	return (EX_OK);
}

/* Tell the bookie to exit, and wait until it has. A bookie that does not accept
 * admin commands must be stopped by the operator. `local` is NULL unless the
 * bookie belongs to the local cluster. */
static int
stop_bookie(struct retirement *r, const struct bk_local *local)
{
	struct bk_runtime *s = r->runtime;
	char text[256];

	if (bk_registry_find(s->registry, r->bookie) != NULL)
		(void)admin_command_send(s, r->bookie, "leave", "", text,
		    sizeof(text));
	if ((local == NULL || retire_local_await_exit(local, r->bookie)) &&
	    admin_await_exit(s, r->bookie, &caught))
		return (EX_OK);
	bk_log(BK_LOG_ERROR,
	    "bookie %s: no ledger uses it any more, but it is still "
	    "running; stop it, then run this command again",
	    r->bookie);
	return (EX_TEMPFAIL);
}

/* Stop the bookie, and delete its cookie and admin flags. */
static int
stop_and_remove(struct retirement *r)
{
	int code = stop_bookie(r, NULL);

	/* Now that the bookie has stopped, check once more that no ledger uses
	 * it and that its retire flag is still set. Another process may have
	 * cancelled the retirement meanwhile, which would have let the bookie
	 * store new entries. */
	if (code == EX_OK)
		code = move_ledgers(r);
	return (code == EX_OK ? remove_identity(r->runtime, r->bookie) : code);
}

/*
 * Remove a bookie of the local cluster, and start an empty bookie in its place.
 *
 * This function holds the lock that processes need to start local bookies, so
 * that no other process restarts the bookie. That lock also blocks every new
 * client, so this function does not repeat the slow search for ledgers that
 * depend on the bookie. The previous search is still valid as long as the
 * retire flag has kept the bookie read-only.
 */
static int
replace_local(struct retirement *r)
{
	struct bk_local local = {0};
	char old[PATH_MAX] = "";
	int code = retire_local_lock(&local);

	if (code == EX_OK)
		code = stop_bookie(r, &local);
	if (code == EX_OK && must_stop(r))
		code = EX_TEMPFAIL;
	if (code == EX_OK)
		code = retire_local_move(&local, r->bookie, old);
	if (code == EX_OK)
		code = remove_identity(r->runtime, r->bookie);
	bk_local_close(&local);
	if (old[0] != '\0' && r->may_erase) {
		int erased = retire_local_erase(old);

		code = code == EX_OK ? erased : code;
	} else if (old[0] != '\0')
		bk_log(BK_LOG_WARNING,
		    "bookie %s: its files were moved to %s, because they may "
		    "hold ledgers that the metadata store has lost; delete that "
		    "directory if no data is missing",
		    r->bookie, old);
	if (code == EX_OK) {
		/* Ignore a failure to restart the bookie. It is already logged,
		 * and the next writer tries again. */
		(void)bk_runtime_restart_bookies(r->runtime);
	}
	return (code);
}

static void
report_cancelled(const char *bookie)
{
	bk_log(BK_LOG_WARNING,
	    "bookie %s: retirement cancelled; the bookie stays in the cluster",
	    bookie);
}

enum bk_status
retire_cancel(struct bk_runtime *s, const char *bookie)
{
	int64_t set_ms;
	enum bk_status status =
	    read_flag_time(s, bookie, BK_ADMIN_FLAG_RETIRE, &set_ms);

	if (status != BK_OK)
		return (status == BK_ENONODE ? BK_OK : status);
	status = admin_flags_set(s, bookie, BK_ADMIN_FLAG_RETIRE, false);
	if (status != BK_OK)
		return (status);
	report_cancelled(bookie);
	/* If the bookie is down, leave its ledgers marked as under-replicated,
	 * because they still need repair. */
	if (bk_registry_find(s->registry, bookie) == NULL)
		return (BK_OK);
	return (repair_state_unmark(s, bookie, set_ms));
}

/* Make the bookie read-only with this admin flag. With the retire flag, also mark its
 * ledgers as under-replicated. */
static int
begin(struct retirement *r, unsigned flag)
{
	struct bk_runtime *s = r->runtime;
	bool is_running = bk_registry_find(s->registry, r->bookie) != NULL;
	enum bk_status status = admin_flags_set(s, r->bookie, flag, true);
	int code;

	r->flag = flag;
	if (status == BK_OK)
		status = read_flag_time(s, r->bookie, r->flag, &r->flag_set_ms);
	if (status != BK_OK)
		return (bk_runtime_fail(status, "bookie %s", r->bookie));
	if (is_running && !admin_await_mode(s, r->bookie, true)) {
		bk_log(BK_LOG_ERROR,
		    "bookie %s: did not become read-only, so it cannot "
		    "be retired while running; stop it first",
		    r->bookie);
		return (EX_UNAVAILABLE);
	}
	/* Check again that the cluster can do without this bookie, now that its
	 * flag is set. If two bookies begin to retire at the same time,
	 * the first check for each bookie assumes that the other bookie
	 * stays. */
	if ((code = retire_check(s, &r->check)) != EX_OK)
		return (code);
	if (flag == BK_ADMIN_FLAG_RETIRE && (status = mark_all(r)) != BK_OK)
		return (bk_runtime_fail(status, "bookie %s", r->bookie));
	return (must_stop(r) ? EX_TEMPFAIL : EX_OK);
}

/* Move the ledgers before the repair services learn of the retirement, and then set the
 * retire flag. `flags` are the admin flags that the bookie had before. */
static int
begin_with_limit(struct retirement *r, unsigned flags)
{
	int code = begin(r, BK_ADMIN_FLAG_READ_ONLY);
	enum bk_status status = BK_OK;

	if (code == EX_OK)
		code = move_ledgers(r);
	if (code == EX_OK)
		code = begin(r, BK_ADMIN_FLAG_RETIRE);
	if (flags == 0 && !r->flag_cleared)
		status = admin_flags_set(r->runtime, r->bookie,
		    BK_ADMIN_FLAG_READ_ONLY, false);
	if (status != BK_OK)
		return (bk_runtime_fail(status, "bookie %s", r->bookie));
	if (code != EX_OK && r->flag != BK_ADMIN_FLAG_RETIRE &&
	    !r->flag_cleared)
		report_cancelled(r->bookie);
	return (code);
}

/* Cancel the retirement after a failure. `flags` are the admin flags that the
 * bookie had before. */
static void
roll_back(struct retirement *r, unsigned flags)
{
	struct bk_runtime *s = r->runtime;
	enum bk_status status = retire_cancel(s, r->bookie);

	if (status != BK_OK)
		bk_log(BK_LOG_ERROR,
		    "bookie %s: cannot cancel the retirement: %s; run "
		    "'bk-ledger bookie --writable %s'",
		    r->bookie, bk_status_text(status), r->bookie);
	else if (flags == 0 && bk_registry_find(s->registry, r->bookie) != NULL)
		(void)admin_await_mode(s, r->bookie, false);
}

int
retire_bookie(struct bk_runtime *s, const char *bookie,
    const struct retire_options *o)
{
	struct retirement r = {.runtime = s,
	    .bookie = bookie,
	    .check = {bookie, o->force, BK_LOG_ERROR},
	    .rate = o->rate,
	    .waits = o->wait};
	enum bk_status status;
	unsigned flags;
	int code;

	if (o->dry_run)
		return (dry_run(&r));
	if ((code = retire_check(s, &r.check)) != EX_OK)
		return (code);
	if (o->wait && retire_is_local(s, bookie) &&
	    (code = retire_check_held(s, &r.check, &r.may_erase)) != EX_OK)
		return (code);
	if ((status = admin_flags_read(s, bookie, &flags)) != BK_OK)
		return (bk_runtime_fail(status, "bookie %s", bookie));
	catch_signals();
	code = o->rate > 0 && (flags & BK_ADMIN_FLAG_RETIRE) == 0 ?
	    begin_with_limit(&r, flags) :
	    begin(&r, BK_ADMIN_FLAG_RETIRE);
	if (code == EX_OK && o->wait)
		code = move_ledgers(&r);
	if (code == EX_OK && o->wait)
		code = retire_is_local(s, bookie) ? replace_local(&r) :
						    stop_and_remove(&r);
	else if (code != EX_OK && (flags & BK_ADMIN_FLAG_RETIRE) == 0 &&
	    !r.flag_cleared)
		roll_back(&r, flags);
	if (r.flag_cleared)
		bk_log(BK_LOG_ERROR,
		    "bookie %s: not retired, because another command cancelled "
		    "the retirement",
		    bookie);
	if (caught != 0 && code != EX_OK) {
		(void)signal(caught, SIG_DFL);
		(void)raise(caught);
	}
	return (code != EX_OK ? code : r.corrupt_code);
}
