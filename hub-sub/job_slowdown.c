/*
 * job_slowdown.c - applies the slowdown to the jobs; see slowdown.h.
 *
 * A held-back retry takes up neither a slot nor the window. A worker hands it back to
 * the hub, and a subscription's only consumer keeps it in the state HELD_BACK. If even
 * first tries are held back, the process pauses instead, and leaves the jobs in the hub.
 */
#include "hub-sub/jobs_impl.h"

#include "base/log.h"
#include "hub-sub/state.h"
#include "hub-sub/topic.h"

#include <sodium.h>
#include <sys/param.h>
#include <sysexits.h>

static struct slowdown *
slowdown_of(const struct exec *e)
{
	return (&e->base.run->slowdown);
}

static struct slowdown_try
try_of(const struct job *j)
{
	return (
	    (struct slowdown_try){.job = (uint64_t)(uintptr_t)j->topic << 20 ^
		    j->message.id,
		.number = j->tries + 1,
		.serial = j->serial});
}

static void
pause_if_all_held(struct exec *e)
{
	struct slowdown *s = slowdown_of(e);

	if (!slowdown_holds_all(s))
		return;
	s->paused = true;
	bk_timer_set(e->slowdown_timer, slowdown_wait(s, 1, bk_clock_now()));
}

void
job_note_start(struct job *j)
{
	j->serial = ++j->e->base.run->tries;
	slowdown_note_start(slowdown_of(j->e), j->tries + 1, bk_clock_now());
	pause_if_all_held(j->e);
}

void
job_note_success(const struct job *j)
{
	struct slowdown *s = slowdown_of(j->e);
	struct job *held;

	slowdown_note_success(s, try_of(j));
	if (slowdown_is_active(s))
		return;
	s->paused = false;
	while ((held = TAILQ_FIRST(&j->e->jobs[HELD_BACK])) != NULL)
		job_end_wait(held);
}

/* A rejection is the job's own failure, whatever the other jobs do. */
void
job_note_failure(const struct job *j)
{
	struct exec *e = j->e;
	struct slowdown *s = slowdown_of(e);

	if (j->status == EX_DATAERR)
		return;
	if (slowdown_note_failure(s, try_of(j), bk_clock_now()) &&
	    j->status != EX_TEMPFAIL)
		bk_log_ratelimited(&e->slowdowns, bk_clock_now(),
		    BK_LOG_WARNING,
		    "%u different messages have failed without a success in "
		    "between; %s are slowing down until a message succeeds%s",
		    s->evidence.njobs,
		    slowdown_holds_all(s) ? "all tries" : "retries",
		    options_of(e)->dead_letter == NULL ?
			"" :
			"; exit status 65 sets a bad message aside at once");
	pause_if_all_held(e);
}

/* Return how long a job's next try must wait, or 0. Retries that are slow to fail get
 * at most half of the slots. */
static int64_t
wait_of(const struct job *j)
{
	const struct exec *e = j->e;
	const struct slowdown *s = slowdown_of(e);
	int64_t wait;

	if (!slowdown_holds(s, j->tries + 1) || slowdown_holds_all(s))
		return (0);
	wait = slowdown_wait(s, j->tries + 1, bk_clock_now());
	if (e->commands != NULL &&
	    e->nretrying >= MAX(options_of(e)->jobs / 2, 1))
		return (MAX(wait, s->pause));
	return (wait);
}

bool
job_hold_back(struct job *j)
{
	struct exec *e = j->e;
	int64_t wait = wait_of(j);

	if (wait == 0)
		return (false);
	if (job_waits_in_hub(j)) {
		wait +=
		    slowdown_hand_back_delay(slowdown_of(e), bk_clock_now());
		job_end(j, BK_OUTCOME_RETURNED, wait);
		return (true);
	}
	/* A job that failed in an earlier run still fills the window. */
	if (j->state == READY && !keeps_order(e))
		job_report(j, BK_OUTCOME_FAILED, 0);
	if (TAILQ_EMPTY(&e->jobs[HELD_BACK]))
		bk_timer_set(e->slowdown_timer, wait);
	job_set_state(j, HELD_BACK);
	if (jobs_accept_more(e, j->topic))
		topic_resume(j->topic);
	return (true);
}

static bool
has_spare_try(const struct job *j)
{
	return (j->tries + 1 != options_of(j->e)->max_tries);
}

/* Return the held-back job that is tried next, or NULL. The choice is random, so that
 * a block of bad jobs does not hide the end of an outage. Last tries come last. */
static struct job *
choose_held(const struct exec *e)
{
	uint32_t n = 0;
	struct job *j;

	TAILQ_FOREACH(j, &e->jobs[HELD_BACK], next)
		n += has_spare_try(j);
	n = randombytes_uniform(n);
	TAILQ_FOREACH(j, &e->jobs[HELD_BACK], next)
		if (has_spare_try(j) && n-- == 0)
			return (j);
	return (TAILQ_FIRST(&e->jobs[HELD_BACK]));
}

void
jobs_release_next(struct exec *e)
{
	struct job *j = choose_held(e);
	int64_t wait;

	slowdown_of(e)->paused = false;
	run_wake_worker(e->base.run);
	if (j == NULL)
		return;
	if ((wait = wait_of(j)) == 0)
		job_end_wait(j);
	bk_timer_set(e->slowdown_timer,
	    wait > 0 ? wait : slowdown_of(e)->pause);
}
