/*
 * job_retry.c - puts off the jobs that cannot run now: after a failure, while the hub
 * is disconnected, and during a slowdown.
 */
#include "hub-sub/jobs_impl.h"

#include "base/log.h"
#include "client/hub/hub_consumer.h"
#include "hub-sub/state.h"
#include "hub-sub/topic.h"

#include <sys/param.h>
#include <sysexits.h>

/* While hub-sub is disconnected from the hub, a job waits before it runs its
 * command. This is the longest interval between its checks of the
 * connection. */
#define RECONNECT_POLL_MAX BK_SECOND
/* Limits the rate at which a worker hands back retries in a slowdown. */
#define HAND_BACK_PAUSE (10 * BK_MS)

/* Keep a job in this process, and retry it after `delay`. */
static void
pause_job(struct job *j, int64_t delay)
{
	job_set_state(j, PAUSED);
	if (j->e->dropping) {
		job_end(j, BK_OUTCOME_RETURNED, 0);
	} else if (!job_start_timer(j, delay)) {
		run_out_of_memory(j->e->base.run);
	} else if (jobs_accept_more(j->e, j->topic)) {
		topic_resume(j->topic);
	}
}

void
job_retry(struct job *j, enum bk_hub_outcome_kind kind, int64_t delay)
{
	if (j->e->base.run->worker != NULL &&
	    bk_hub_keeps_jobs(j->topic->sub)) {
		job_end(j, kind, delay);
		return;
	}
	if (kind == BK_OUTCOME_FAILED)
		job_report(j, keeps_order(j->e) ? BK_OUTCOME_TRIED : kind,
		    delay);
	pause_job(j, delay);
}

void
job_retry_after_error(struct job *j, int64_t max)
{
	int64_t delay = MIN(j->error_delay, max);

	j->error_delay = 2 * delay;
	pause_job(j, delay);
}

void
job_skip(struct job *j, enum assignment assignment)
{
	const struct topic *t = j->topic;

	bk_log_ratelimited(&j->e->losses, bk_clock_now(), BK_LOG_WARNING,
	    "%.*s: message %llu: skipped, because another consumer "
	    "may have received the message while this process was "
	    "disconnected; the hub will deliver it again unless it "
	    "was acknowledged",
	    (int)t->len, (const char *)t->name,
	    (unsigned long long)j->message.id);
	job_end(j,
	    assignment == ASSIGNMENT_CONSUMED ? BK_OUTCOME_DONE :
						BK_OUTCOME_RETURNED,
	    0);
}

bool
job_may_proceed(struct job *j)
{
	enum assignment assignment =
	    assignment_check(j->topic, j->message.id, &j->attachment);

	if (assignment == ASSIGNMENT_UNKNOWN)
		job_retry_after_error(j, RECONNECT_POLL_MAX);
	else if (assignment != ASSIGNMENT_HELD)
		job_skip(j, assignment);
	return (assignment == ASSIGNMENT_HELD);
}

static void
pause_tries(struct exec *e, int64_t time)
{
	e->base.run->slowdown.paused = true;
	bk_timer_set(e->pause_timer, time);
}

void
jobs_pause_if_slowed(struct exec *e)
{
	const struct slowdown *s = &e->base.run->slowdown;

	if (slowdown_is_active(s))
		pause_tries(e,
		    slowdown_pause(s, options_of(e)->max_tries,
			bk_clock_now()));
}

/* A rejection is the job's own failure, whatever the other jobs do. */
void
job_slow_down_after(const struct job *j)
{
	struct exec *e = j->e;
	struct slowdown *s = &e->base.run->slowdown;
	uint64_t key = (uint64_t)(uintptr_t)j->topic << 20 ^ j->message.id;

	if (j->status == EX_DATAERR)
		return;
	if (slowdown_note_failure(s, key, j->tries, options_of(e)->max_tries,
		bk_clock_now()) &&
	    j->status != EX_TEMPFAIL)
		bk_log_ratelimited(&e->slowdowns, bk_clock_now(),
		    BK_LOG_WARNING,
		    "%u different messages have failed without a success in "
		    "between; slowing down until a message succeeds",
		    s->njobs);
	jobs_pause_if_slowed(e);
}

bool
job_postpone_retry(struct job *j)
{
	struct exec *e = j->e;
	int64_t wait = slowdown_retry_wait(&e->base.run->slowdown, j->tries,
	    options_of(e)->max_tries, bk_clock_now());

	if (wait == 0)
		return (false);
	if (e->base.run->worker != NULL)
		pause_tries(e, HAND_BACK_PAUSE);
	job_retry(j, BK_OUTCOME_RETURNED, wait);
	return (true);
}
