/*
 * pace.c - combines the retry rule (retry_rule.h) and --rate into the limits that the
 * jobs and a worker's hubs obey.
 */
#include "hub-sub/jobs/jobs_impl.h"

#include <sys/param.h>

/* A worker requests the jobs that --rate lets it start within this time, so that a
 * distant hub does not lower the rate. */
#define PREFETCH (200 * BK_MS)

void
pace_update(struct jobs *all, int64_t now)
{
	const struct bk_retry_limits rule =
	    bk_retry_limits(&all->machine.rule, now);
	struct destination_limits *l = &all->limits;
	int64_t until = rule.until;

	l->choice = rule.choice;
	l->paused = rule.paused;
	l->wanted = rate_allowance(&all->rate, now, PREFETCH);
	l->wanted = MIN(l->wanted, bk_retry_wanted(&rule));
	if (now < all->rate.next) {
		int64_t fetch_at = all->rate.next - PREFETCH;

		l->paused = true;
		until = MIN(until, now < fetch_at ? fetch_at : all->rate.next);
	}
	all->machine.limits = rule;
	all->machine.limits.paused = l->paused;
	if (until != BK_FOREVER)
		bk_timer_set(all->pace_timer, until - now);
	session_wake(all->base.session);
}

void
pace_init(struct jobs *all)
{
	all->machine.rule.max_tries = (uint32_t)all->o->max_tries;
	all->machine.rule.retry_for = all->o->retry_for;
	all->machine.rule.delays_last =
	    all->o->has_retry_delay && !all->o->shared;
	if (!all->o->once || all->o->has_retry_delay) {
		all->machine.rule.delay_first = all->o->delay_first;
		all->machine.rule.delay_max = all->o->delay_max;
	}
	if (all->o->dead_letter != NULL && all->o->command != NULL)
		all->machine.rule.advice =
		    "; exit status 65 sets a bad message aside at once";
	if (all->o->rate_count != 0)
		rate_init(&all->rate, all->o->rate_count, all->o->rate_period);
	pace_update(all, bk_clock_now());
}

void
pace_note_start(struct jobs *all)
{
	int64_t now = bk_clock_now();

	bk_retry_started(&all->machine.rule, now);
	rate_note_start(&all->rate, now);
	pace_update(all, now);
}

void
pace_note_end(const struct job *j)
{
	int64_t now = bk_clock_now();

	bk_retry_ended(&j->all->machine.rule, j->base.tries.status, now);
	pace_update(j->all, now);
}
