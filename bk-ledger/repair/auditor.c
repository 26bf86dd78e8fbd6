/*
 * auditor.c - schedules audits and full checks while this process is elected.
 *
 * The auditor runs one operation at a time, and run_next() chooses it. A bookie
 * is down if it has a cookie but is not registered. An audit becomes due when a
 * bookie has been down for the lost-delay. No audit or check starts while
 * repair is switched off.
 */
#include "bk-ledger/repair/auditor.h"

#include "bk-ledger/repair/check_all.h"
#include "client/core/guard.h"
#include "meta/bookie/registry.h"
#include "meta/underrep/under.h"

#include <stdlib.h>

/* Retry delay after a failure and while repair is switched off. */
#define PAUSE (5 * BK_SECOND)

struct bk_auditor {
	struct bk_client *c;
	struct bk_guard *guard;
	const struct bk_auditor_options *options;
	const struct bk_auditor_events *events;
	void *arg;
	struct bk_election *election;
	bool is_auditor;
	struct bk_timer *timer; /* Calls run_next(). */
	bool busy;              /* An operation is in progress. */
	bool look; /* The bookies that are down must be recounted. */

	int64_t delay;   /* The effective lost-delay, in nanoseconds. */
	int64_t delay_s; /* The stored lost-delay as last read, or -1. */
	bool delay_known;
	size_t away; /* Number of bookies that are down. */
	int64_t due; /* Time of the audit for those bookies, or 0. */
	bool asked;  /* An immediate audit was requested. */
	int64_t next_audit;
	int64_t next_check; /* 0 until the time of the last check is read. */
	struct bk_audit *audit;
	struct bk_check_all *check;
};

static void plan(struct bk_auditor *a);

/*
 * Finish an operation. Start the next one now, or after a delay if it failed.
 */
static void
over(struct bk_auditor *a, enum bk_status status)
{
	a->busy = false;
	if (!a->is_auditor)
		return;
	if (status == BK_OK)
		plan(a);
	else if (status != BK_ECANCELED)
		a->c->env->ops->timer_set(a->timer, PAUSE);
}

/* Audits. */

static void
audited(void *arg, enum bk_status status, const struct bk_audit_result *result)
{
	struct bk_auditor *a = arg;

	a->audit = NULL;
	a->events->audited(a->arg, status, result->ledgers, result->marked);
	if (status == BK_OK) {
		a->asked = false;
		a->due = 0;
		a->next_audit = bk_now(a->c->env) + a->options->audit_interval;
	}
	over(a, status);
}

static void
unreadable(void *arg, int64_t ledger_id)
{
	struct bk_auditor *a = arg;

	a->events->unreadable(a->arg, ledger_id);
}

static void
audit(struct bk_auditor *a)
{
	struct bk_audit_options o = {
	    .now_ms = a->options->wall(),
	    .unreadable = unreadable,
	};

	a->audit = bk_audit(a->c, &o, audited, a);
	if (a->audit == NULL)
		over(a, BK_ENOMEM);
}

/* Full checks. */

static void
check_noted(void *arg, enum bk_status status)
{
	struct bk_auditor *a = bk_guard_release(arg);

	if (a != NULL)
		over(a, status);
}

static void
checked(void *arg, enum bk_status status, size_t ledgers, size_t marked)
{
	struct bk_auditor *a = arg;

	a->check = NULL;
	a->events->checked(a->arg, status, ledgers, marked);
	if (status != BK_OK) {
		over(a, status);
		return;
	}
	a->next_check = bk_now(a->c->env) + a->options->check_interval;
	bk_under_set_checked(a->c->tree, a->options->wall(), check_noted,
	    bk_guard_hold(a->guard));
}

static void
check_all(struct bk_auditor *a)
{
	a->check = bk_check_all(a->c, a->options->wall(), checked, a);
	if (a->check == NULL)
		over(a, BK_ENOMEM);
}

/*
 * Schedule the next full check from the wall-clock time of the last one. Clock
 * skew only shifts the schedule.
 */
static void
got_checked(void *arg, enum bk_status status, int64_t then_ms)
{
	struct bk_auditor *a = bk_guard_release(arg);
	int64_t age;

	if (a == NULL)
		return;
	if (status != BK_OK && status != BK_ENONODE && status != BK_EBADMETA) {
		over(a, status);
		return;
	}
	age = status == BK_OK ? (a->options->wall() - then_ms) * BK_MS :
				a->options->check_interval;
	if (age < 0)
		age = 0;
	a->next_check = bk_now(a->c->env) + a->options->check_interval - age;
	over(a, BK_OK);
}

/* Count the bookies that have a cookie but are not registered. */

static size_t
count_away(const struct bk_auditor *a, const struct bk_meta_reply *cookies)
{
	const struct bk_candidates *known = &a->c->candidates;
	size_t i, n = 0;

	for (i = 0; i < cookies->nchildren; i++)
		n += !known->known(known->arg, cookies->children[i]);
	return (n);
}

static void
got_cookies(void *arg, enum bk_status status, const struct bk_meta_reply *reply)
{
	struct bk_auditor *a = bk_guard_release(arg);
	size_t away = 0;

	if (a == NULL)
		return;
	if (status == BK_OK)
		away = count_away(a, reply);
	else if (status != BK_ENONODE) {
		over(a, status);
		return;
	}
	a->look = false;
	if (away != a->away)
		a->events->away(a->arg, away);
	/*
	 * Restart the delay when another bookie goes down. Cancel the audit
	 * when all bookies are back.
	 */
	if (away > a->away)
		a->due = bk_now(a->c->env) + a->delay;
	else if (away == 0)
		a->due = 0;
	a->away = away;
	over(a, BK_OK);
}

/*
 * The lost-delay setting. Writing its current value again, or writing 0,
 * requests an immediate audit.
 */

static void on_delay_watch(void *arg, enum bk_watch_event event,
    const char *path);

/*
 * Called after storing the default lost-delay. As in Apache BookKeeper, the
 * first auditor creates the setting.
 */
static void
delay_made(void *arg, enum bk_status status)
{
	struct bk_auditor *a = bk_guard_release(arg);

	if (a != NULL)
		over(a, status);
}

static void
got_delay(void *arg, enum bk_status status, int64_t seconds)
{
	struct bk_auditor *a = bk_guard_release(arg);

	if (a == NULL)
		return;
	if (status == BK_ENONODE) {
		bk_under_set_delay(a->c->tree, a->options->delay / BK_SECOND,
		    delay_made, bk_guard_hold(a->guard));
		return;
	}
	if (status != BK_OK && status != BK_EBADMETA) {
		over(a, status);
		return;
	}
	if (a->delay_s >= 0 && (seconds == 0 || seconds == a->delay_s))
		a->asked = true;
	a->delay_s = seconds;
	a->delay_known = true;
	a->delay = seconds >= 0 && seconds < INT32_MAX ? seconds * BK_SECOND :
							 a->options->delay;
	over(a, BK_OK);
}

static void
read_delay(struct bk_auditor *a)
{
	bk_under_delay(a->c->tree, (struct bk_watch){on_delay_watch, a},
	    got_delay, bk_guard_hold(a->guard));
}

static void
on_delay_watch(void *arg, enum bk_watch_event event, const char *path)
{
	struct bk_auditor *a = arg;

	(void)path;
	/*
	 * Rereading the setting in a new session must not count as a request.
	 */
	if (event == BK_WATCH_SESSION)
		a->delay_s = -1;
	a->delay_known = false;
	if (!a->busy)
		a->c->env->ops->timer_set(a->timer, 0);
}

/* Scheduling. */

static void
got_switch(void *arg, enum bk_status status, const struct bk_under_switch *s)
{
	struct bk_auditor *a = bk_guard_release(arg);
	int64_t now;

	if (a == NULL)
		return;
	if (status != BK_OK || s->off) {
		over(a, status != BK_OK ? status : BK_EHELD);
		return;
	}
	now = bk_now(a->c->env);
	if (a->asked || (a->due != 0 && a->due <= now) || a->next_audit <= now)
		audit(a);
	else
		check_all(a);
}

static int64_t
time_left(const struct bk_auditor *a)
{
	int64_t at = a->next_audit;

	if (a->asked)
		return (0);
	if (a->due != 0 && a->due < at)
		at = a->due;
	if (a->options->check_interval > 0 && a->next_check < at)
		at = a->next_check;
	return (at - bk_now(a->c->env));
}

static void
plan(struct bk_auditor *a)
{
	int64_t left;

	if (!a->is_auditor || a->busy)
		return;
	a->busy = true;
	if (!a->delay_known) {
		read_delay(a);
	} else if (a->look) {
		bk_cookie_list(a->c->tree, got_cookies,
		    bk_guard_hold(a->guard));
	} else if (a->next_check == 0 && a->options->check_interval > 0) {
		bk_under_checked(a->c->tree, got_checked,
		    bk_guard_hold(a->guard));
	} else if ((left = time_left(a)) <= 0) {
		bk_under_switch(a->c->tree, a->options->wall(), got_switch,
		    bk_guard_hold(a->guard));
	} else {
		a->busy = false;
		a->c->env->ops->timer_set(a->timer, left);
	}
}

static void
on_time(void *arg)
{
	plan(arg);
}

void
bk_auditor_bookies_changed(struct bk_auditor *a)
{
	a->look = true;
	if (!a->busy)
		a->c->env->ops->timer_set(a->timer, 0);
}

/*
 * Handle the result of the election. A new auditor schedules an audit, because
 * the previous one may have stopped long ago. It waits for the default delay
 * first, so that bookies starting at the same time are not taken for lost.
 */
static void
chosen(void *arg, bool auditor)
{
	struct bk_auditor *a = arg;

	a->is_auditor = auditor;
	a->events->elected(a->arg, auditor);
	a->look = true;
	a->away = 0;
	a->next_check = 0;
	a->next_audit = bk_now(a->c->env) + a->options->delay;
	if (!auditor) {
		bk_audit_abort(a->audit);
		bk_check_all_abort(a->check);
		if (a->audit != NULL || a->check != NULL)
			a->busy = false;
		a->audit = NULL;
		a->check = NULL;
		a->c->env->ops->timer_stop(a->timer);
	} else if (!a->busy) {
		a->c->env->ops->timer_set(a->timer, 0);
	}
}

struct bk_auditor *
bk_auditor_new(struct bk_client *c, const struct bk_auditor_options *options,
    const struct bk_auditor_events *events, void *arg)
{
	struct bk_auditor *a = calloc(1, sizeof(*a));

	if (a == NULL)
		return (NULL);
	a->c = c;
	a->options = options;
	a->events = events;
	a->arg = arg;
	a->delay_s = -1;
	a->timer = c->env->ops->timer_new(c->env, on_time, a);
	a->guard = bk_guard_new(a);
	if (a->timer != NULL && a->guard != NULL)
		a->election = bk_election_new(c->tree, options->who, chosen, a);
	if (a->election == NULL) {
		bk_auditor_free(a);
		return (NULL);
	}
	return (a);
}

void
bk_auditor_renew(struct bk_auditor *a)
{
	bk_election_renew(a->election);
}

void
bk_auditor_free(struct bk_auditor *a)
{
	if (a == NULL)
		return;
	bk_meta_unwatch(a->c->tree->meta, on_delay_watch, a);
	bk_election_free(a->election);
	bk_audit_abort(a->audit);
	bk_check_all_abort(a->check);
	if (a->timer != NULL)
		a->c->env->ops->timer_free(a->timer);
	bk_guard_drop(a->guard);
	free(a);
}
