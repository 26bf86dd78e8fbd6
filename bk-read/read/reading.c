/* reading.c - waits for requests to complete, and retries them during outages. */
#include "bk-read/read/reading.h"

#include "base/log/log.h"

#include <sys/param.h>

#define RESTART_INTERVAL (2 * BK_SECOND)
/* With -f and -F, how long to keep retrying during an outage that starts after
 * reading has begun. A longer --wait overrides this limit. */
#define FOLLOW_RETRY_LIMIT (60 * BK_SECOND)
/* While waiting for the time of --until, read the wall clock at this interval.
 * Timers use the monotonic clock, so they would miss a jump of the wall
 * clock. The interval grows by as much for every LOGS_PER_CHECK logs. */
#define CLOCK_CHECK_MS 1000
#define LOGS_PER_CHECK 32

void
reading_done(void *arg, enum bk_status status)
{
	struct reading *r = arg;

	r->done = true;
	r->status = status;
	bk_event_signal(&r->source->wake);
}

enum bk_status
reading_wait(struct reading *r)
{
	while (!r->done)
		source_suspend(r->source, BK_FOREVER);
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
		source_suspend(r->source, BK_FOREVER);
	return (r->done ? reading_wait(r) : BK_ECANCELED);
}

void
reading_sleep(struct reading *r, int64_t duration)
{
	int64_t deadline = bk_clock_now() + duration;

	filter_waiting(&r->filter, true);
	while (!r->run->stop && bk_clock_now() < deadline)
		source_suspend(r->source, deadline - bk_clock_now());
	filter_waiting(&r->filter, false);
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
	if (r->health->restarting) {
		reading_sleep(r, BK_READ_PAUSE_MIN);
		return (!r->run->stop);
	}
	r->outage.restarted = r->health->restarting = true;
	restarted = bk_runtime_restart_bookies(r->s) == BK_OK;
	r->health->restarting = false;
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
	int64_t pause = bk_read_retry_pause(&o->retry, now, outage_limit(r));

	if (r->run->stop || pause < 0)
		return (false);
	/* Allow another attempt to restart the local bookies. The previous
	 * attempt may have skipped a bookie that was still exiting. */
	if (now >= o->restart_at)
		o->restarted = false;
	if (!o->logged && !is_store_outage(status)) {
		o->logged = true;
		bk_log(BK_LOG_WARNING, "%s: ledger %lld: %s; trying again",
		    r->source->name, (long long)r->walk.ledger_id,
		    status == BK_EUNREACHABLE || status == BK_ETIMEOUT ?
			"its bookies are not responding" :
			bk_status_text(status));
	}
	reading_sleep(r, pause);
	return (!r->run->stop);
}

void
reading_progressed(struct reading *r)
{
	if (r->outage.logged)
		bk_log(BK_LOG_WARNING,
		    "%s: the outage is over: the cluster responds again, and "
		    "reading continues",
		    r->source->name);
	r->outage = (struct outage){0};
}

bool
reading_match_is_deleted(struct reading *r)
{
	struct bk_chain_snapshot now;
	enum bk_status status;

	if (!r->source->is_matched || r->walk.chain == NULL)
		return (false);
	status = bk_chain_open(&r->s->tree,
	    bk_named_log_reader_chain(r->walk.chain)->id, &now);
	return (status == BK_ENONODE ||
	    (status == BK_OK && now.chain.state == BK_CHAIN_DELETED));
}

bool
reading_retry(struct reading *r, enum bk_status status)
{
	if (status == BK_OK || status == BK_ENONAME ||
	    bk_status_is_absent(status))
		reading_progressed(r);
	if (!bk_is_outage(status))
		return (false);
	return (bk_read_retry_is_free(&r->outage.retry, status) ||
	    (!is_store_outage(status) && restart_local_bookies(r)) ||
	    wait_out(r, status));
}

enum bk_status
reading_wait_in_window(struct reading *r)
{
	int64_t left;
	int64_t check =
	    CLOCK_CHECK_MS * (1 + (int64_t)r->run->concurrent / LOGS_PER_CHECK);

	filter_waiting(&r->filter, true);
	while (!r->done && !r->run->stop && !r->window->past_until &&
	    (left = window_time_left(r->window)) > 0)
		source_suspend(r->source,
		    left == INT64_MAX ? BK_FOREVER : MIN(left, check) * BK_MS);
	filter_waiting(&r->filter, false);
	return (r->done ? reading_wait(r) : BK_ECANCELED);
}
