/*
 * job_retry.c - puts off the jobs that cannot run now: after a failure, and while the
 * hub is disconnected.
 */
#include "hub-sub/jobs_impl.h"

#include "base/log.h"
#include "client/hub/hub_consumer.h"
#include "hub-sub/state.h"
#include "hub-sub/topic.h"

#include <sys/param.h>

/* While hub-sub is disconnected from the hub, a job waits before it runs its
 * command. This is the longest interval between its checks of the
 * connection. */
#define RECONNECT_POLL_MAX BK_SECOND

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

bool
job_waits_in_hub(const struct job *j)
{
	return (
	    j->e->base.run->worker != NULL && bk_hub_keeps_jobs(j->topic->sub));
}

void
job_retry(struct job *j, enum bk_hub_outcome_kind kind, int64_t delay)
{
	if (job_waits_in_hub(j)) {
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
