/*
 * repair_service.c - runs an auditor and a repair worker until SIGTERM or
 * SIGINT, and logs their events.
 */
#include "bk-ledger/recovery/follow.h"
#include "bk-ledger/recovery/mend.h"

#include "base/clock.h"
#include "base/log.h"
#include "bk-ledger/repair/auditor.h"
#include "bk-ledger/repair/worker.h"
#include "daemon/watchdog.h"
#include "loop/listen/listen.h"
#include "meta/underrep/under.h"
#include "tool/connect/await.h"
#include "tool/opt/common.h"

#include <inttypes.h>
#include <signal.h>

#define DAY (86400 * BK_SECOND)
#define INTERVAL (5 * BK_SECOND)

struct service {
	struct bk_session *session;
	struct bk_auditor *auditor;
	struct bk_worker *worker;
	int code;
};

/* Events of the auditor. */

static void
elected(void *arg, bool auditor)
{
	(void)arg;
	bk_log(BK_LOG_INFO, "this process is %s the auditor",
	    auditor ? "now" : "no longer");
}

static void
away(void *arg, size_t bookies)
{
	(void)arg;
	if (bookies > 0)
		bk_log(BK_LOG_WARNING,
		    bookies == 1 ?
			"%zu bookie is down; its ledgers will be repaired "
			"unless it returns in time" :
			"%zu bookies are down; their ledgers "
			"will be repaired unless they return in "
			"time",
		    bookies);
	else
		bk_log(BK_LOG_INFO, "all bookies are registered again");
}

static void
tell_look(struct service *s, const char *what, enum bk_status status,
    size_t ledgers, size_t marked)
{
	if (status != BK_OK) {
		bk_log(BK_LOG_WARNING,
		    "%s of all ledgers failed: %s; trying again", what,
		    bk_status_text(status));
		return;
	}
	bk_log(marked > 0 ? BK_LOG_WARNING : BK_LOG_INFO,
	    "%s: %zu of %zu ledgers need repair", what, marked, ledgers);
	if (marked > 0)
		bk_worker_kick(s->worker);
}

static void
audited(void *arg, enum bk_status status, size_t ledgers, size_t marked)
{
	tell_look(arg, "audit", status, ledgers, marked);
}

static void
checked(void *arg, enum bk_status status, size_t ledgers, size_t marked)
{
	tell_look(arg, "check", status, ledgers, marked);
}

static void
unreadable(void *arg, int64_t ledger_id)
{
	(void)arg;
	bk_log(BK_LOG_WARNING,
	    "ledger %" PRId64 ": skipped by the audit because its metadata "
	    "is unreadable",
	    ledger_id);
}

static const struct bk_auditor_events auditor_events = {
    .elected = elected,
    .away = away,
    .audited = audited,
    .checked = checked,
    .unreadable = unreadable,
};

/* Events of the repair worker. */

static void
done(void *arg, int64_t ledger_id, enum bk_status status,
    const struct bk_replicate_result *result)
{
	(void)arg;
	if (status == BK_OK)
		bk_log(BK_LOG_INFO, "ledger %" PRId64 ": fully replicated%s",
		    ledger_id,
		    result->recovered ? " and closed by recovery" : "");
	else if (status != BK_EHELD && result->entry >= 0)
		bk_log(BK_LOG_WARNING,
		    "ledger %" PRId64 " entry %" PRId64 ": cannot read any "
		    "replica: %s; trying again later",
		    ledger_id, result->entry, bk_status_text(status));
	else if (status != BK_EHELD)
		bk_log(BK_LOG_WARNING,
		    "ledger %" PRId64 ": repair failed: %s; trying again "
		    "later",
		    ledger_id, bk_status_text(status));
}

static void
mended(void *arg, int64_t ledger_id, int64_t first, int64_t last,
    const char *from, const char *to)
{
	(void)arg;
	bk_log(BK_LOG_INFO,
	    "ledger %" PRId64 " entries %" PRId64 "-%" PRId64 ": replicas of "
	    "bookie %s copied to %s",
	    ledger_id, first, last, from, to);
}

static void
switched(void *arg, bool off)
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

static const struct bk_worker_events worker_events = {
    .done = done,
    .mended = mended,
    .switched = switched,
    .failed = worker_failed,
};

/* Events of the metadata session. */

static void
bookies_changed(void *arg)
{
	struct service *s = arg;

	bk_auditor_bookies_changed(s->auditor);
}

static void
renewed(void *arg)
{
	struct service *s = arg;

	bk_auditor_renew(s->auditor);
}

static void
store_failed(void *arg, enum bk_status status)
{
	struct service *s = arg;

	s->code = bk_status_exit(status);
	bk_loop_stop(s->session->loop);
}

static void
on_signal(void *arg, int signo)
{
	struct service *s = arg;

	bk_log(BK_LOG_INFO, "received signal %d; shutting down", signo);
	bk_notify("STOPPING=1");
	bk_loop_stop(s->session->loop);
}

/*
 * Stop the auditor and worker. Closing the session removes any remaining locks.
 */
static void
leave(struct service *s)
{
	s->session->bookies_changed = NULL;
	s->session->renewed = NULL;
	s->session->failed = NULL;
	bk_worker_free(s->worker);
	bk_auditor_free(s->auditor);
}

static int
begin(struct service *s, const struct follow_options *o)
{
	static struct bk_auditor_options audit;
	struct bk_worker_options work = {
	    .replicate = o->replicate,
	    .jobs = o->jobs,
	    .interval = INTERVAL,
	    .wall = bk_wall_ms,
	};

	audit = (struct bk_auditor_options){
	    .who = mend_who(),
	    .delay = o->replicate.grace,
	    .audit_interval = DAY,
	    .check_interval = o->check_interval,
	    .wall = bk_wall_ms,
	};
	work.replicate.who = mend_who();
	s->auditor =
	    bk_auditor_new(&s->session->client, &audit, &auditor_events, s);
	if (s->auditor == NULL)
		return (-1);
	s->worker =
	    bk_worker_new(&s->session->client, &work, &worker_events, s);
	return (s->worker == NULL ? -1 : 0);
}

int
follow(struct bk_session *s, const struct follow_options *o)
{
	/* Session callbacks may run after this function returns. */
	static struct service service;
	struct bk_await w = {0};
	struct bk_signal *term, *interrupt;
	struct bk_watchdog *watchdog;

	service.session = s;
	bk_log_init("bk-ledger", bk_common.quiet ? BK_LOG_WARNING : BK_LOG_INFO,
	    true);
	bk_under_open(&s->tree, bk_await_done, &w);
	if (bk_await(&w, s->loop) != BK_OK)
		return (bk_session_fail(w.status, "under-replicated ledgers"));
	term = bk_signal_new(s->loop, SIGTERM, on_signal, &service);
	interrupt = bk_signal_new(s->loop, SIGINT, on_signal, &service);
	if (term == NULL || interrupt == NULL || begin(&service, o) != 0) {
		service.code = bk_session_fail(BK_ENOMEM, "replicate");
	} else {
		s->arg = &service;
		s->bookies_changed = bookies_changed;
		s->renewed = renewed;
		s->failed = store_failed;
		watchdog = bk_watchdog_new(s->loop);
		bk_ready_tell(o->ready_fd);
		(void)bk_loop_run(s->loop);
		bk_watchdog_free(watchdog);
	}
	leave(&service);
	bk_signal_free(term);
	bk_signal_free(interrupt);
	return (service.code);
}
