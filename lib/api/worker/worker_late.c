/*
 * worker_late.c - lets bk_finish() finish a job after the time limit of its try.
 *
 * The job has then gone back to the hub, which accepts an acknowledgement from any worker,
 * and notifies the worker that has the job now.
 * But an id denotes the same work only while the worker stays attached. Between two
 * attachments, the subscription may have been moved back, or deleted and created again.
 */
#include "api/worker/worker_impl.h"

#include <sysexits.h>

/* A topic forgets its overdue jobs when they take up this many ranges of ids. */
#define RANGES_MAX 65536

/* python/bk/_job.py looks for the words "another try has finished". */
static const char is_finished[] =
    "the job has exceeded its time limit, and another try has finished it";

/* Without memory, a job merely runs again. */
static void
add_id(struct bk_id_set *set, uint64_t id)
{
	(void)bk_id_set_add(set, (struct bk_id_range){id, id});
}

void
bk_api_late_forget(struct bk_job_source *s)
{
	bk_id_set_fini(&s->overdue);
	bk_id_set_fini(&s->finished);
	bk_id_set_fini(&s->given_up);
	s->epoch = 0;
}

static void
limit_memory(struct bk_job_source *s)
{
	if (s->overdue.n + s->finished.n + s->given_up.n >= RANGES_MAX)
		bk_api_late_forget(s);
}

static bool
has_succeeded(const struct bk_api_job *j)
{
	return (bk_id_set_has(&j->source->finished, j->visible.id) &&
	    !bk_id_set_has(&j->source->given_up, j->visible.id));
}

void
bk_api_late_finished_elsewhere(struct bk_job_source *s, struct bk_bytes ids)
{
	limit_memory(s);
	(void)bk_id_set_add_list(&s->finished, ids);
}

void
bk_api_late_expect(struct bk_api_job *j)
{
	struct bk_job_source *s = j->source;

	j->stale = has_succeeded(j) ? is_finished :
				      "the job has exceeded its time limit";
	if (!bk_api_job_is_ours(j))
		return;
	limit_memory(s);
	if (s->epoch == 0)
		s->epoch = ++s->worker->last_epoch;
	j->epoch = s->epoch;
	add_id(&s->overdue, j->visible.id);
}

/* Return true if the attachment in which a job became overdue still lasts. Otherwise,
 * j->source may have been freed. */
static bool
is_still_attached(const struct bk_worker *w, const struct bk_api_job *j)
{
	const struct bk_job_source *s;

	LIST_FOREACH(s, &w->sources, link)
		if (s->epoch == j->epoch)
			return (!bk_api_job_is_detached(j));
	return (false);
}

/* Return true if the worker has a job with the same message in `state`. */
static bool
is_in_state(const struct bk_api_job *j, enum bk_job_state state)
{
	const struct bk_job_base *other;

	TAILQ_FOREACH(other, &j->base.all->queue[state], next)
		if (other->message.id == j->visible.id &&
		    ((const struct bk_api_job *)other)->source == j->source)
			return (true);
	return (false);
}

void
bk_api_late_finish(struct bk_worker *w, struct bk_api_job *j, int64_t now)
{
	uint64_t id = j->visible.id;

	if (!is_still_attached(w, j)) {
		j->stale =
		    "the job has exceeded its time limit, and the worker has since been detached";
	} else if (has_succeeded(j)) {
		j->stale = is_finished;
	} else if (bk_id_set_has(&j->source->given_up, id) ||
	    bk_id_set_has(&j->source->skipped, id) ||
	    is_in_state(j, BK_JOB_DEAD_LETTER) ||
	    is_in_state(j, BK_JOB_PAUSED)) {
		j->stale =
		    "the job has exceeded its time limit, and has since been skipped or given up";
	} else {
		j->stale = NULL;
		bk_job_report(&j->base, BK_OUTCOME_DONE, 0);
		bk_retry_ended(&w->jobs.rule, EX_OK, now);
		add_id(&j->source->finished, id);
		w->may_have_lost = true;
	}
}
