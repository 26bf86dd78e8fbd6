/*
 * pace.c - combines the retry rule (hub_retry.h) and --rate into the limits that the
 * jobs and a worker's hubs obey.
 */
#include "hub-sub/jobs/jobs_impl.h"

#include "base/log/log.h"

#include <sys/param.h>
#include <sysexits.h>

/* A worker requests the jobs that --rate lets it start within this time, so that a
 * distant hub does not lower the rate. */
#define PREFETCH (200 * BK_MS)

int64_t
pace_retry_delay(const struct options *o, uint32_t tries)
{
	return (
	    o->once ? 0 : bk_retry_delay(o->delay_first, o->delay_max, tries));
}

void
pace_update(struct jobs *all, int64_t now)
{
	const struct bk_retry_limits rule = bk_retry_limits(&all->rule, now);
	struct destination_limits *l = &all->limits;
	int64_t until = rule.until;

	l->choice = rule.choice;
	l->paused = rule.paused;
	l->wanted = rate_allowance(&all->rate, now, PREFETCH);
	if (rule.paused)
		l->wanted = 0;
	else if (rule.one_at_a_time)
		l->wanted = MIN(l->wanted, 1);
	if (now < all->rate.next) {
		int64_t fetch_at = all->rate.next - PREFETCH;

		l->paused = true;
		until = MIN(until, now < fetch_at ? fetch_at : all->rate.next);
	}
	if (until != BK_FOREVER)
		bk_timer_set(all->pace_timer, until - now);
	session_wake(all->base.session);
}

void
pace_init(struct jobs *all)
{
	all->rule.max_tries = (uint32_t)all->o->max_tries;
	if (all->o->rate_count != 0)
		rate_init(&all->rate, all->o->rate_count, all->o->rate_period);
	pace_update(all, bk_clock_now());
}

void
pace_note_start(struct jobs *all)
{
	int64_t now = bk_clock_now();

	bk_retry_started(&all->rule, now);
	rate_note_start(&all->rate, now);
	pace_update(all, now);
}

static enum bk_try_result
result_of(const struct job *j)
{
	if (j->status == 0)
		return (BK_TRY_SUCCEEDED);
	if (j->status == EX_DATAERR)
		return (BK_TRY_REJECTED);
	if (j->status == EX_TEMPFAIL)
		return (BK_TRY_POSTPONED);
	return (BK_TRY_FAILED);
}

void
pace_note_end(const struct job *j)
{
	struct jobs *all = j->all;
	bool was_slow = all->limits.choice.fewest_tries;
	int64_t now = bk_clock_now();

	bk_retry_ended(&all->rule, result_of(j), now);
	pace_update(all, now);
	if (!was_slow && all->limits.choice.fewest_tries)
		bk_log_ratelimited(&all->slowdowns, now, BK_LOG_WARNING,
		    "%d tries in a row have failed; "
		    "slowing down until a message succeeds%s",
		    BK_RETRY_FAILURES,
		    all->o->dead_letter == NULL || all->reader != NULL ?
			"" :
			"; exit status 65 sets a bad message aside at once");
}
