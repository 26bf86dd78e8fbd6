/*
 * repair_service.c - runs automatic repair until SIGTERM or SIGINT, and logs
 * its events. The service has three parts. The auditor (auditor.h) finds
 * under-replicated ledgers, and the repair worker (repair_worker.h) repairs
 * them. The refill task (refill.h) copies the entries that a bookie missed
 * during a short outage.
 */
#include "bk-ledger/integrity/repair_service.h"

#include "bk-ledger/integrity/repair_batch.h"
#include "bk-ledger/repair/service/auditor.h"
#include "bk-ledger/repair/service/refill.h"
#include "bk-ledger/repair/service/repair_worker.h"

#include "base/log/log.h"
#include "base/os/clock.h"
#include "config/keys/trust_config.h"
#include "config/opt/common.h"
#include "daemon/process/watchdog.h"
#include "daemon/settings/reload.h"
#include "env/log_ratelimit.h"
#include "loop/listen/listen.h"
#include "meta/underrep/underrep.h"

#include <bsd/string.h>
#include <inttypes.h>
#include <signal.h>

#define DAY (86400 * BK_SECOND)
#define INTERVAL (5 * BK_SECOND)

struct service {
	struct bk_runtime *runtime;
	char who[128];
	struct auditor_options audit;
	struct delays *delays;
	struct auditor *auditor;
	struct repair_worker *worker;
	struct refill *refill;
	struct bk_log_ratelimit waiting_log;
	int code;
};

/* The functions below handle events from the auditor. */

static void
on_elected(void *arg, bool auditor)
{
	(void)arg;
	bk_log(BK_LOG_INFO,
	    "this process is %s the auditor, which detects lost bookies",
	    auditor ? "now" : "no longer");
}

static void
on_bookies_down(void *arg, size_t bookies)
{
	(void)arg;
	if (bookies > 0)
		bk_log(BK_LOG_WARNING,
		    bookies == 1 ?
			"%zu bookie is down; unless it returns soon, "
			"its ledgers will be copied to other bookies" :
			"%zu bookies are down; unless they return "
			"soon, their ledgers will be copied to other "
			"bookies",
		    bookies);
	else
		bk_log(BK_LOG_INFO, "all bookies are registered again");
}

static void
log_scan_result(struct service *s, const char *what, enum bk_status status,
    size_t ledgers, size_t marked)
{
	if (status != BK_OK) {
		bk_log(BK_LOG_WARNING,
		    "cannot scan the ledgers for missing replicas: %s; "
		    "trying again",
		    bk_status_text(status));
		return;
	}
	bk_log(marked > 0 ? BK_LOG_WARNING : BK_LOG_INFO,
	    "%s: %zu of %zu ledgers need repair", what, marked, ledgers);
	if (marked > 0)
		repair_worker_retry(s->worker);
}

static void
on_audited(void *arg, enum bk_status status, size_t ledgers, size_t marked)
{
	log_scan_result(arg, "audit", status, ledgers, marked);
}

static void
on_checked(void *arg, enum bk_status status, size_t ledgers, size_t marked)
{
	log_scan_result(arg, "check", status, ledgers, marked);
}

static void
on_unreadable(void *arg, int64_t ledger_id)
{
	(void)arg;
	bk_log(BK_LOG_WARNING,
	    "ledger %" PRId64 ": skipped by the audit because its metadata "
	    "is unreadable",
	    ledger_id);
}

static const struct auditor_events auditor_events = {
    .elected = on_elected,
    .bookies_down = on_bookies_down,
    .audited = on_audited,
    .checked = on_checked,
    .unreadable = on_unreadable,
};

/* The functions below handle events from the repair worker. */

static void
on_repair_done(void *arg, int64_t ledger_id, enum bk_status status,
    const struct ledger_repair_result *result)
{
	struct service *s = arg;

	if (status == BK_OK)
		bk_log(BK_LOG_INFO, "ledger %" PRId64 ": fully replicated%s",
		    ledger_id,
		    result->recovered ? " and closed by recovery" : "");
	else if (status != BK_EHELD && result->entry >= 0)
		bk_log(BK_LOG_WARNING,
		    "ledger %" PRId64 " entry %" PRId64 ": cannot read any "
		    "replica: %s; trying again later",
		    ledger_id, result->entry, bk_status_text(status));
	else if (status == BK_ENOSPACE && result->lacks_space)
		bk_log_ratelimited(&s->waiting_log, bk_clock_now(),
		    BK_LOG_WARNING,
		    "ledger %" PRId64 ": no bookie has disk space for the "
		    "missing replicas; free space or start another bookie",
		    ledger_id);
	else if (status == BK_EUNREACHABLE || status == BK_ENOTENOUGH)
		/* One outage fails the repair of many ledgers in this way. */
		bk_log_ratelimited(&s->waiting_log, bk_clock_now(),
		    BK_LOG_WARNING,
		    "ledger %" PRId64 ": repair failed: %s; trying again "
		    "later",
		    ledger_id, bk_status_text(status));
	else if (status != BK_EHELD)
		bk_log(BK_LOG_WARNING,
		    "ledger %" PRId64 ": repair failed: %s; trying again "
		    "later",
		    ledger_id, bk_status_text(status));
}

static void
on_fragment_repaired(void *arg, int64_t ledger_id, int64_t first, int64_t last,
    const char *from, const char *to)
{
	(void)arg;
	bk_log(BK_LOG_INFO,
	    "ledger %" PRId64 " entries %" PRId64 "-%" PRId64 ": replicas of "
	    "bookie %s copied to %s",
	    ledger_id, first, last, from, to);
}

static void
on_switched(void *arg, bool off)
{
	(void)arg;
	bk_log(BK_LOG_INFO, "automatic repair is switched %s",
	    off ? "off" : "on");
}

static void
worker_failed(void *arg, enum bk_status status)
{
	(void)arg;
	bk_log(BK_LOG_WARNING,
	    "cannot list the under-replicated ledgers: %s; trying again",
	    bk_status_text(status));
}

static const struct repair_worker_events worker_events = {
    .done = on_repair_done,
    .fragment_repaired = on_fragment_repaired,
    .switched = on_switched,
    .failed = worker_failed,
};

static void
on_refilled(int64_t ledger_id, int64_t entries)
{
	bk_log(BK_LOG_INFO,
	    "ledger %" PRId64 ": restored missing replicas of %" PRId64
	    " entries",
	    ledger_id, entries);
}

static void
on_slow_bookie(const char *id)
{
	bk_log(BK_LOG_INFO,
	    "bookie %s is slow; the repairs that can do without it come first",
	    id);
}

/* The functions below handle events from the metadata session. */

static void
bookies_changed(void *arg)
{
	struct service *s = arg;

	auditor_bookies_changed(s->auditor);
	repair_worker_retry(s->worker);
	refill_wake(s->refill);
}

static void
renewed(void *arg)
{
	struct service *s = arg;

	auditor_renew(s->auditor);
}

static void
store_failed(void *arg, enum bk_status status)
{
	struct service *s = arg;

	s->code = bk_status_exit(status);
	bk_loop_stop(s->runtime->loop);
}

static void
on_signal(void *arg, int signo)
{
	struct service *s = arg;

	bk_log(BK_LOG_INFO, "received signal %d; shutting down", signo);
	bk_notify("STOPPING=1");
	bk_loop_stop(s->runtime->loop);
}

static void
on_hangup(void *arg, int signo)
{
	(void)arg;
	(void)signo;
	if (bk_trust_config_reload(&bk_common) == 0)
		bk_log(BK_LOG_INFO,
		    "key, peers and TLS files reloaded; changed settings take effect only when the service is restarted");
	else
		bk_reload_report_failure();
}

/* Stop all repair work. Closing the session removes any remaining locks. */
static void
stop_service(struct service *s)
{
	s->runtime->bookies_changed = NULL;
	s->runtime->renewed = NULL;
	s->runtime->failed = NULL;
	refill_free(s->refill);
	repair_worker_free(s->worker);
	auditor_free(s->auditor);
	delays_free(s->delays);
}

static int
start_service(struct service *s, const struct repair_service_options *o)
{
	struct repair_worker_options work = {
	    .replicate = o->replicate,
	    .jobs = o->jobs,
	    .interval = INTERVAL,
	    .wall = bk_wall_ms,
	};
	struct refill_options refill = {
	    .interval =
		o->replicate.grace > BK_SECOND ? o->replicate.grace : BK_SECOND,
	    .rate = o->replicate.rate,
	    .has_full_checks = o->check_interval > 0,
	    .copied = on_refilled,
	};

	s->delays = delays_new(&s->runtime->client, on_slow_bookie);
	work.replicate.check.delays = refill.delays = s->delays;
	(void)strlcpy(s->who, repair_process_name(), sizeof(s->who));
	s->audit = (struct auditor_options){
	    .who = s->who,
	    .delay = o->replicate.grace,
	    .audit_interval = DAY,
	    .check_interval = o->check_interval,
	    .wall = bk_wall_ms,
	    .delays = s->delays,
	};
	work.replicate.who = s->who;
	s->auditor =
	    auditor_new(&s->runtime->client, &s->audit, &auditor_events, s);
	if (s->auditor == NULL)
		return (-1);
	work.replicate.outages = auditor_outages(s->auditor);
	s->worker =
	    repair_worker_new(&s->runtime->client, &work, &worker_events, s);
	s->refill = refill_new(&s->runtime->client, &refill);
	return (s->worker == NULL || s->refill == NULL ? -1 : 0);
}

int
repair_service_run(struct bk_runtime *s, const struct repair_service_options *o)
{
	struct service service = {.runtime = s};
	enum bk_status status;
	struct bk_signal *term, *interrupt, *hangup;
	struct bk_watchdog *watchdog;

	bk_log_init("bk-ledger", bk_common.quiet ? BK_LOG_WARNING : BK_LOG_INFO,
	    true);
	bk_log_summarize();
	if ((status = bk_underrep_open(&s->tree)) != BK_OK)
		return (bk_runtime_fail(status,
		    "cannot access the list of under-replicated ledgers"));
	term = bk_signal_new(s->loop, SIGTERM, on_signal, &service);
	interrupt = bk_signal_new(s->loop, SIGINT, on_signal, &service);
	hangup = bk_signal_new(s->loop, SIGHUP, on_hangup, NULL);
	if (term == NULL || interrupt == NULL || hangup == NULL ||
	    start_service(&service, o) != 0) {
		service.code = bk_runtime_fail(BK_ENOMEM, "replicate");
	} else {
		s->arg = &service;
		s->bookies_changed = bookies_changed;
		s->renewed = renewed;
		s->failed = store_failed;
		watchdog = bk_watchdog_new(s->loop);
		bk_notify_ready(o->ready_fd);
		(void)bk_loop_run(s->loop);
		bk_watchdog_free(watchdog);
	}
	stop_service(&service);
	s->bookies_changed = NULL;
	s->renewed = NULL;
	s->failed = NULL;
	s->arg = NULL;
	bk_signal_free(term);
	bk_signal_free(interrupt);
	bk_signal_free(hangup);
	return (service.code);
}
