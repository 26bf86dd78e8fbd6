/* wait.c - waits for requests to complete, and retries them during outages. */
#include "bk-read/merge.h"

#include "base/log.h"

#include <sys/param.h>
#include <sysexits.h>

/* Bounds of the pause between two attempts during an outage. */
#define PAUSE_MIN (100 * BK_MS)
#define PAUSE_MAX BK_SECOND
#define RESTART_INTERVAL (2 * BK_SECOND)
/* With -f and -F, how long to keep retrying during an outage that starts after
 * reading has begun. A longer --wait overrides this limit. */
#define FOLLOW_RETRY_LIMIT (60 * BK_SECOND)

void
run_record_status(struct run *run, int status)
{
	if (status != EX_OK)
		run->status = status;
}

void
run_stop(struct run *run)
{
	run->stop = true;
	for (size_t i = 0; i < run->n; i++)
		bk_event_signal(&run->readings[i]->wake);
	if (run->finder != NULL)
		bk_event_signal(&run->finder->wake);
}

void
reading_suspend(struct reading *r, int64_t duration)
{
	(void)bk_event_wait(r->s->env, &r->wake, duration);
}

void
reading_done(void *arg, enum bk_status status)
{
	struct reading *r = arg;

	r->done = true;
	r->status = status;
	bk_event_signal(&r->wake);
}

enum bk_status
reading_wait(struct reading *r)
{
	while (!r->done)
		reading_suspend(r, BK_FOREVER);
	r->done = false;
	return (r->status);
}

/* Waits until the pending request completes or run_stop() is called. In the
 * second case the request is still pending, and the caller cancels it by
 * freeing the reader that made it. */
enum bk_status
reading_wait_or_stop(struct reading *r)
{
	while (!r->done && !r->run->stop)
		reading_suspend(r, BK_FOREVER);
	return (r->done ? reading_wait(r) : BK_ECANCELED);
}

void
reading_sleep(struct reading *r, int64_t duration)
{
	int64_t deadline = bk_clock_now() + duration;

	merge_wait_begin(r);
	while (!r->run->stop && bk_clock_now() < deadline)
		reading_suspend(r, deadline - bk_clock_now());
	merge_wait_end(r);
}

static bool
is_store_outage(enum bk_status status)
{
	return (status == BK_ESTORE || status == BK_ESESSION);
}

/* Restarts the local cluster's bookies that have exited, if they are started on
 * demand. Returns whether the caller should retry its request. After one
 * attempt, this function does nothing until wait_out() clears
 * r->outage.restarted, which limits how often restarts are tried. */
static bool
restart_local_bookies(struct reading *r)
{
	bool restarted;

	if (r->outage.restarted || !r->s->demand)
		return (false);
	/* Several logs may notice the outage at once, but only one of them at a
	 * time may restart the bookies. */
	if (r->run->restarting) {
		reading_sleep(r, PAUSE_MIN);
		return (!r->run->stop);
	}
	r->outage.restarted = r->run->restarting = true;
	restarted = bk_runtime_restart_bookies(r->s) == BK_OK;
	r->run->restarting = false;
	r->outage.restart_at =
	    restarted ? bk_clock_now() + RESTART_INTERVAL : BK_FOREVER;
	return (restarted);
}

/* Returns how long an outage may last before reading fails. */
static int64_t
outage_limit(const struct reading *r)
{
	int64_t limit = r->o->follow ? r->o->wait_for : 0;

	return (r->following ? MAX(limit, FOLLOW_RETRY_LIMIT) : limit);
}

/* Sleeps before the next retry and returns true, or returns false if the outage
 * has lasted too long. Logs a warning once per outage of the bookies. Outages
 * of the metadata store are logged by connect/runtime.c instead. */
static bool
wait_out(struct reading *r, enum bk_status status)
{
	struct outage *o = &r->outage;
	int64_t now = bk_clock_now();

	if (o->since == 0)
		o->since = now;
	if (r->run->stop || now - o->since >= outage_limit(r))
		return (false);
	/* Allow another attempt to restart the local bookies. The previous
	 * attempt may have skipped a bookie that was still exiting. */
	if (now >= o->restart_at)
		o->restarted = false;
	if (!o->logged && !is_store_outage(status)) {
		o->logged = true;
		bk_log(BK_LOG_WARNING, "%s: ledger %lld: %s; trying again",
		    r->source, (long long)r->walk.ledger_id,
		    status == BK_EUNREACHABLE || status == BK_ETIMEOUT ?
			"its bookies are not responding" :
			bk_status_text(status));
	}
	reading_sleep(r, MIN(PAUSE_MIN + (now - o->since) / 4, PAUSE_MAX));
	return (!r->run->stop);
}

void
reading_progressed(struct reading *r)
{
	if (r->outage.logged)
		bk_log(BK_LOG_WARNING,
		    "%s: the outage is over: the cluster responds again, and "
		    "reading continues",
		    r->source);
	r->outage = (struct outage){0};
}

bool
reading_retry(struct reading *r, enum bk_status status)
{
	if (status == BK_OK || status == BK_ENONAME ||
	    bk_status_is_absent(status))
		reading_progressed(r);
	if (!bk_is_outage(status))
		return (false);
	/* Retry once after a timeout. The cause may be that this process was
	 * suspended or blocked on a disk, not that the bookies failed. */
	if (status == BK_ETIMEOUT && !r->outage.retried) {
		r->outage.retried = true;
		return (true);
	}
	return ((!is_store_outage(status) && restart_local_bookies(r)) ||
	    wait_out(r, status));
}
