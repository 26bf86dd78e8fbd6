/*
 * auditor.c - schedules audits and full checks while this process is elected.
 *
 * One fiber runs in every repair service. It follows the cluster's lost-delay
 * setting and the outages of the bookies (outages.h). A second fiber runs only
 * while this process is elected, and runs the audits. It starts each full check in a
 * third fiber, so that a slow bookie delays no audit. Neither starts while repair is
 * switched off.
 */
#include "bk-ledger/repair/service/auditor.h"

#include "base/xalloc.h"
#include "bk-ledger/repair/service/full_check.h"

#include "env/fiber.h"
#include "meta/underrep/underrep.h"

#include <assert.h>
#include <stdlib.h>
#include <sys/param.h>

/* Retry delay after a failure and while repair is switched off. */
#define RETRY_DELAY (5 * BK_SECOND)

struct auditor {
	struct bk_client *c;
	const struct auditor_options *options;
	const struct auditor_events *events;
	void *arg;
	struct bk_election *election;
	bool is_auditor;

	struct bk_fiber *observer;
	struct bk_event changed; /* Wakes the observer. */
	struct outages outages;
	/* The cluster's lost-delay in seconds as last read, or -1. */
	int64_t delay_s;
	bool delay_known;
	size_t bookies_up; /* Number of bookies that are registered. */
	/* The number of down bookies that was last reported through
	 * events->bookies_down(). */
	size_t reported_down;

	struct bk_fiber *scheduler, *checker;
	struct bk_event observed; /* Wakes the scheduler. */
	bool audit_requested;     /* An immediate audit was requested. */
	/* The losses up to this time have been audited. */
	int64_t audited_until;
	int64_t next_audit;
	/* When to start the next check of the replicas of all ledgers; 0 until
	 * the time of the previous check has been read, and BK_FOREVER during a check. */
	int64_t next_check;
};

static void
report_down(struct auditor *a)
{
	size_t down = outages_count(&a->outages);

	if (down != a->reported_down)
		a->events->bookies_down(a->arg, down);
	a->reported_down = down;
}

static void
unreadable(void *arg, int64_t ledger_id)
{
	struct auditor *a = arg;

	a->events->unreadable(a->arg, ledger_id);
}

static enum bk_status
run_audit(struct auditor *a, const struct audit_options *o)
{
	struct audit_result result;
	enum bk_status status;

	report_down(a);
	/* A request or loss during the audit causes another audit. */
	a->audit_requested = false;
	a->audited_until = bk_now(a->c->env);
	if ((status = audit_run(a->c, o, &result)) == BK_ECANCELED)
		return (status);
	a->events->audited(a->arg, status, result.ledgers, result.marked);
	a->audit_requested |= status != BK_OK;
	a->next_audit = bk_now(a->c->env) + a->options->audit_interval;
	return (status);
}

static struct audit_options
audit_options_of(struct auditor *a)
{
	return ((struct audit_options){.outages = &a->outages,
	    .delays = a->options->delays,
	    .now_ms = a->options->wall(),
	    .unreadable = unreadable,
	    .arg = a});
}

/* Do not record a check that skipped a bookie, because a later refill relies on that
 * record. */
static void
run_full_check(void *arg)
{
	struct auditor *a = arg;
	struct audit_options o = audit_options_of(a);
	struct audit_result result;
	enum bk_status status = full_check_run(a->c, &o, &result);

	if (status == BK_ECANCELED)
		return;
	a->events->checked(a->arg, status, result.ledgers, result.marked);
	if (status == BK_OK && result.unseen == 0)
		(void)bk_underrep_set_last_check(a->c->tree,
		    a->options->wall());
	a->next_check = bk_now(a->c->env) +
	    (status == BK_OK ? a->options->check_interval : RETRY_DELAY);
	bk_event_signal(&a->observed);
}

static enum bk_status
start_full_check(struct auditor *a)
{
	enum bk_status status =
	    bk_fiber_start(a->c->env, &a->checker, run_full_check, a);

	if (status == BK_OK)
		a->next_check = BK_FOREVER;
	return (status);
}

/* Schedule the next replica check of all ledgers. The time of the previous check
 * may come from another host's clock, but skew only makes the next check earlier
 * or later. */
static enum bk_status
schedule_full_check(struct auditor *a)
{
	int64_t then_ms, age = a->options->check_interval;
	enum bk_status status = bk_underrep_last_check(a->c->tree, &then_ms);

	if (status == BK_OK)
		age = MAX((a->options->wall() - then_ms) * BK_MS, 0);
	else if (status != BK_ENONODE && status != BK_EBADMETA)
		return (status);
	a->next_check = bk_now(a->c->env) + a->options->check_interval - age;
	return (BK_OK);
}

static int64_t
audit_due(const struct auditor *a)
{
	int64_t loss = outages_next_loss(&a->outages, a->audited_until);

	return (a->audit_requested ? 0 : MIN(a->next_audit, loss));
}

/* Run the next operation that is due, or wait until one may be. */
static enum bk_status
run_next(struct auditor *a)
{
	struct audit_options o = audit_options_of(a);
	struct bk_env *env = a->c->env;
	int64_t left = MIN(audit_due(a), a->next_check) - bk_now(env);
	struct bk_underrep_switch s;
	enum bk_status status;

	assert(a->is_auditor);
	if (!a->delay_known || a->outages.outdated)
		return (bk_event_wait(env, &a->observed, BK_FOREVER));
	if (a->next_check == 0)
		return (schedule_full_check(a));
	if (left > 0) {
		status = bk_event_wait(env, &a->observed, left);
		return (status == BK_ETIMEOUT ? BK_OK : status);
	}
	if (outages_next_loss(&a->outages, -1) <= bk_now(env))
		report_down(a);
	if ((status = bk_underrep_switch(a->c->tree, o.now_ms, &s)) != BK_OK)
		return (status);
	if (s.off)
		return (BK_EHELD);
	if (audit_due(a) <= bk_now(env))
		return (run_audit(a, &o));
	return (a->next_check <= bk_now(env) ? start_full_check(a) : BK_OK);
}

static void
schedule(void *arg)
{
	struct auditor *a = arg;
	enum bk_status status;

	do {
		if ((status = run_next(a)) != BK_OK && status != BK_ECANCELED)
			status = bk_sleep(a->c->env, RETRY_DELAY);
	} while (status == BK_OK);
}

static void
on_delay_watch(void *arg, enum bk_watch_event event, const char *path)
{
	struct auditor *a = arg;

	(void)path;
	/* After a session event, the auditor reads the lost-delay setting
	 * again, although nobody may have written it. Forget the previous
	 * value, because reading the same value twice counts as a client's
	 * request for an audit. */
	if (event == BK_WATCH_SESSION)
		a->delay_s = -1;
	a->delay_known = false;
	bk_event_signal(&a->changed);
}

/* Read and watch the cluster's lost-delay setting. A client requests an
 * immediate audit by setting it to 0 or rewriting its current value. If there is
 * no setting, the auditor stores the default, as Apache BookKeeper's does. */
static enum bk_status
read_delay(struct auditor *a)
{
	const struct bk_watch watch = {on_delay_watch, a};
	enum bk_status status;
	int64_t seconds;

	a->delay_known = true;
	status = bk_underrep_delay(a->c->tree, watch, &seconds);
	if (status != BK_OK && status != BK_EBADMETA) {
		a->delay_known = false;
		if (status == BK_ENONODE && a->is_auditor)
			status = bk_underrep_set_delay(a->c->tree,
			    a->options->delay / BK_SECOND);
		return (status);
	}
	if (a->delay_s >= 0 && (seconds == 0 || seconds == a->delay_s)) {
		a->audit_requested = true;
		a->outages.given_up_at = bk_now(a->c->env);
	}
	a->delay_s = seconds;
	seconds = seconds >= 0 && seconds < INT32_MAX ? seconds * BK_SECOND :
							a->options->delay;
	/* A shorter delay can move a loss before the last audit. */
	if (seconds < a->outages.delay)
		a->audited_until = -1;
	a->outages.delay = seconds;
	return (BK_OK);
}

static enum bk_status
count_bookies(struct auditor *a)
{
	enum bk_status status = outages_read(&a->outages);
	size_t down = outages_count(&a->outages), up = a->outages.n - down;

	if (status != BK_OK)
		return (status);
	/*
	 * Report the number of down bookies now if a bookie has unregistered or
	 * the number has fallen. Report any other increase only when the audit
	 * is due. It may be a false alarm, because a new bookie counts as down
	 * between writing its cookie and registering.
	 */
	if (a->is_auditor && (up < a->bookies_up || down < a->reported_down))
		report_down(a);
	/* Writers may have put a lost bookie into new ledgers since the last
	 * audit, and another bookie can now take its place. */
	if (up > a->bookies_up)
		a->audited_until = -1;
	a->bookies_up = up;
	return (BK_OK);
}

static void
observe(void *arg)
{
	struct auditor *a = arg;
	enum bk_status status;

	do {
		status = a->delay_known ? BK_OK : read_delay(a);
		if ((status == BK_OK || status == BK_ENONODE) &&
		    a->outages.outdated && count_bookies(a) != BK_OK)
			status = BK_ESTORE;
		bk_event_signal(&a->observed);
		if (status != BK_OK || a->delay_known)
			(void)bk_event_wait(a->c->env, &a->changed,
			    status == BK_OK ? BK_FOREVER : RETRY_DELAY);
	} while (!bk_fiber_cancelled());
}

const struct outages *
auditor_outages(const struct auditor *a)
{
	return (&a->outages);
}

void
auditor_bookies_changed(struct auditor *a)
{
	outages_update(&a->outages);
	bk_event_signal(&a->changed);
}

/* Handle the result of the election. A newly elected auditor schedules an
 * audit, because the previous auditor may have stopped long ago. */
static void
on_election(void *arg, bool auditor)
{
	struct auditor *a = arg;

	bk_fiber_cancel(&a->scheduler);
	bk_fiber_cancel(&a->checker);
	a->is_auditor = auditor;
	a->events->elected(a->arg, auditor);
	if (!auditor)
		return;
	a->reported_down = 0;
	a->audit_requested = false;
	a->audited_until = -1;
	a->next_check = a->options->check_interval > 0 ? 0 : BK_FOREVER;
	a->next_audit = bk_now(a->c->env) + a->options->delay;
	auditor_bookies_changed(a);
	if (bk_fiber_start(a->c->env, &a->scheduler, schedule, a) != BK_OK)
		a->events->audited(a->arg, BK_ENOMEM, 0, 0);
}

struct auditor *
auditor_new(struct bk_client *c, const struct auditor_options *options,
    const struct auditor_events *events, void *arg)
{
	struct auditor *a = xcalloc(1, sizeof(*a));

	a->c = c;
	a->options = options;
	a->events = events;
	a->arg = arg;
	a->delay_s = -1;
	outages_init(&a->outages, c, options->delay);
	if (bk_fiber_start(c->env, &a->observer, observe, a) == BK_OK)
		a->election =
		    bk_election_new(c->tree, options->who, on_election, a);
	if (a->election == NULL) {
		auditor_free(a);
		return (NULL);
	}
	return (a);
}

void
auditor_renew(struct auditor *a)
{
	outages_restart(&a->outages);
	bk_event_signal(&a->changed);
	bk_election_renew(a->election);
}

void
auditor_free(struct auditor *a)
{
	if (a == NULL)
		return;
	bk_election_free(a->election);
	bk_fiber_cancel(&a->scheduler);
	bk_fiber_cancel(&a->checker);
	bk_fiber_cancel(&a->observer);
	bk_meta_unwatch(a->c->tree->meta, on_delay_watch, a);
	outages_fini(&a->outages);
	free(a);
}
