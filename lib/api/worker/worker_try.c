/* worker_try.c - connects the tries of a worker to the state machine of its jobs. */
#include "api/worker/worker_impl.h"

#include "config/opt/opt.h"

#include <bsd/string.h>
#include <stdio.h>
#include <sysexits.h>

bool
bk_api_job_is_ours(const struct bk_api_job *j)
{
	const struct bk_job_source *s = j->source;

	if (s->worker->error == BK_FENCED || s->worker->error == BK_NOT_FOUND)
		return (false);
	return (bk_holder_has(s->worker->holder, s, j->base.message.id) &&
	    !bk_id_set_has(&s->finished, j->base.message.id) &&
	    !bk_id_set_has(&s->skipped, j->base.message.id));
}

bool
bk_api_job_is_detached(const struct bk_api_job *j)
{
	return (j->source->sub == NULL ||
	    !bk_hub_attachment(j->source->sub).active);
}

void
bk_api_job_conclude(struct bk_api_job *j, int64_t now)
{
	struct bk_worker *w = j->source->worker;

	if (j->base.tries.is_suspect)
		bk_holder_wake(w->holder);
	if (j->base.tries.status != -1) {
		bk_retry_ended(&w->jobs.rule, j->base.tries.status, now);
		w->jobs.limits = bk_retry_limits(&w->jobs.rule, now);
	}
	if (j->base.tries.status == EX_OK)
		bk_job_end(&j->base, BK_OUTCOME_DONE, 0);
	else if (j->base.tries.status == -1 || !bk_api_job_is_ours(j))
		bk_job_end(&j->base, BK_OUTCOME_RETURNED, 0);
	else
		bk_job_fail(&j->base, now);
}

/* The functions below are the callbacks of the state machine. */

/* This runs in a round, which holds the worker's lock. */
static void
offer(struct bk_job_base *job)
{
	struct bk_api_job *j = (struct bk_api_job *)job;
	struct bk_worker *w = j->source->worker;
	const struct bk_api_job *last =
	    TAILQ_LAST(&w->offered.jobs, bk_job_queue);

	w->is_unsorted |= last != NULL && j->source->rank < last->source->rank;
	if (!j->was_offered)
		j->since = w->round_time;
	j->was_offered = true;
	bk_job_list_add(&w->offered, j);
}

/* A round drops the lost jobs before it offers any. An untried job does not wait for its
 * hub to return. */
static enum bk_assignment
check(struct bk_job_base *job)
{
	const struct bk_api_job *j = (struct bk_api_job *)job;
	bool is_detached = bk_api_job_is_detached(j);

	if (job->state == BK_JOB_READY ? is_detached : !bk_api_job_is_ours(j))
		return (BK_ASSIGNMENT_LOST);
	if (is_detached)
		return (BK_ASSIGNMENT_UNKNOWN);
	return (bk_hub_is_halted(j->source->sub) ? BK_ASSIGNMENT_HALTED :
						   BK_ASSIGNMENT_HELD);
}

static bool
waits_in_hub(const struct bk_job_base *job)
{
	(void)job;
	return (true);
}

static void
report(const struct bk_job_base *job, const struct bk_hub_outcome *o)
{
	const struct bk_job_source *s =
	    ((const struct bk_api_job *)job)->source;

	if (s->sub != NULL && bk_hub_report(s->sub, o) == -1)
		bk_api_worker_out_of_memory(s->worker);
}

static void
end(struct bk_job_base *job, const struct bk_hub_outcome *o)
{
	struct bk_job_source *s = ((struct bk_api_job *)job)->source;
	struct bk_worker *w = s->worker;

	/* Without memory, a late finish merely repeats the acknowledgement. */
	if (o->kind == BK_OUTCOME_DONE && bk_id_set_has(&s->overdue, o->id)) {
		const struct bk_id_range id = {o->id, o->id};

		(void)bk_id_set_add(&s->finished, id);
		if (job->state == BK_JOB_DEAD_LETTER)
			(void)bk_id_set_add(&s->given_up, id);
	}
	bk_holder_conclude(w->holder, s, o);
	if (o->kind == BK_OUTCOME_FAILED && s->sub != NULL)
		bk_hub_track_outcomes(s->sub);
	/* A dead letter may have delayed the close, or caused w->limit. */
	if (w->jobs.is_closing && job->state == BK_JOB_DEAD_LETTER)
		bk_event_signal(&w->progress);
	else if (job->state == BK_JOB_DEAD_LETTER)
		bk_api_worker_schedule(w);
	bk_api_limit_remove((struct bk_api_job *)job);
	bk_api_job_release(job);
}

static void
describe(const struct bk_job_base *job, char *text, size_t size)
{
	const struct bk_api_job *j = (const struct bk_api_job *)job;
	char limit[32];

	if (j->reason != NULL) {
		(void)strlcpy(text, j->reason, size);
	} else if (job->tries.status == BK_EXIT_TIMED_OUT) {
		bk_print_time(limit, sizeof(limit),
		    j->source->worker->time_limit);
		(void)snprintf(text, size, "timed out after %s", limit);
	} else if (job->tries.status == EX_DATAERR) {
		(void)strlcpy(text, "rejected by the worker", size);
	} else if (job->tries.status == EX_TEMPFAIL) {
		(void)strlcpy(text, "postponed by the worker", size);
	} else {
		(void)strlcpy(text, "failed in the worker", size);
	}
}

static void
wake(void *worker, bool was_early)
{
	(void)was_early;
	bk_api_worker_schedule(worker);
}

const struct bk_job_ops bk_api_job_ops = {offer, check, waits_in_hub, report,
    end, describe, wake, bk_api_worker_out_of_memory, NULL, NULL};
