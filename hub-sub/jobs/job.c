/* job.c - passes events to the state machine of the jobs, and carries out its
 * decisions. */
#include "hub-sub/jobs/jobs_impl.h"

#include "base/log/log.h"
#include "base/xalloc.h"
#include "hub-sub/print/output.h"

#include <assert.h>
#include <signal.h>
#include <string.h>
#include <sys/param.h>
#include <sysexits.h>

/* A command that SIGTERM, SIGINT or SIGHUP has ended fails only after this delay,
 * because the same signal may be about to reach hub-sub. */
#define SIGNAL_DELAY (100 * BK_MS)

static void
check_finished(struct jobs *all)
{
	if (!all->finishing || all->finished)
		return;
	/* During an interruption, output_end.c decides how long to wait for the
	 * messages that the reader has. */
	for (int state = 0; state < BK_JOB_STATES; state++)
		if (all->machine.count[state] > 0 &&
		    (state != BK_JOB_RUNNING || all->reader == NULL ||
			!all->machine.is_dropping))
			return;
	all->finished = true;
	if (all->reader != NULL)
		all->reader->ops->finish(all->reader,
		    !all->machine.is_dropping);
	else
		session_close(all->base.session);
}

/* The functions below are the callbacks of the state machine. */

static void
start(struct bk_job_base *job)
{
	struct job *j = (struct job *)job;
	struct jobs *all = j->all;
	const struct options *o = all->o;
	int error, status;

	session_note_activity(all->base.session);
	pace_note_start(all);
	try_report_start(j, true);
	if (all->reader == NULL)
		assignment_flush(j->topic);
	if ((error = try_start(j)) == 0)
		return;
	status = spawn_exit_status(error);
	if (status != 0)
		bk_log(BK_LOG_ERROR, "%s: %s", o->command[0], strerror(error));
	else
		bk_log_ratelimited(&all->spawn_errors, bk_clock_now(),
		    BK_LOG_ERROR, "%s: %s", o->command[0], strerror(error));
	bk_job_postpone(job);
	if (status != 0)
		session_abort(all->base.session, status);
}

static enum bk_assignment
check(struct bk_job_base *job)
{
	struct job *j = (struct job *)job;

	return (assignment_check(j->topic, job->message.id, &j->attachment));
}

static bool
waits_in_hub(const struct bk_job_base *job)
{
	const struct job *j = (const struct job *)job;

	return (j->all->o->shared && assignment_is_stored(j->topic));
}

static void
report(const struct bk_job_base *job, const struct bk_hub_outcome *o)
{
	assignment_report(((const struct job *)job)->topic, o);
}

static void
end(struct bk_job_base *job, const struct bk_hub_outcome *o)
{
	struct jobs *all = job->all->owner;
	struct topic *t = ((struct job *)job)->topic;

	job_free(job);
	assignment_end(t, o);
	if (queue_accepts(all, t) &&
	    (o->kind == BK_OUTCOME_DONE || all->o->shared))
		topic_resume(t);
	check_finished(all);
}

/* Until an early job is due, --once and --count may take other jobs instead. */
static void
wake(void *owner, bool was_early)
{
	struct jobs *all = owner;

	bk_jobs_run(&all->machine);
	if (was_early)
		session_add_to_count(all->base.session);
}

static void
out_of_memory(void *owner)
{
	session_out_of_memory(((struct jobs *)owner)->base.session);
}

static void
notify(struct bk_job_base *job, enum bk_job_notice notice)
{
	struct jobs *all = job->all->owner;
	struct topic *t = ((struct job *)job)->topic;

	if (notice == BK_JOB_WAITS && queue_accepts(all, t))
		topic_resume(t);
	else if (notice == BK_JOB_IS_EXEMPT)
		session_exempt_from_count(all->base.session);
	else if (notice == BK_JOB_ARRIVED_DEAD && all->o->once)
		session_end(all->base.session, EX_DATAERR);
	else if (notice == BK_JOB_IS_LOST)
		bk_log_ratelimited(&all->losses, bk_clock_now(), BK_LOG_WARNING,
		    "%.*s: message %llu: skipped, because another consumer "
		    "may have received the message while this process was "
		    "disconnected; the hub will deliver it again unless it "
		    "was acknowledged",
		    TOPIC_TEXT(t), (unsigned long long)job->message.id);
}

const struct bk_job_ops job_ops = {start, check, waits_in_hub, report, end,
    try_describe, wake, out_of_memory, queue_account, notify};

/* The functions below handle the end of a try, and other events. */

/* Withdraw a try whose message the reader has not seen; see output_take_back(). */
static bool
on_taken_back(struct topic *t, uint64_t id)
{
	struct job *j = assignment_owner(t, id);

	if (j == NULL || j->base.state != BK_JOB_RUNNING)
		return (false);
	if (bk_retry_is_limited(&j->all->machine.rule))
		bk_job_report(&j->base, BK_OUTCOME_TRIED, 0);
	bk_job_withdraw(&j->base, false);
	return (true);
}

/* Return true if the output may hold tries that the retry rule no longer allows.
 * `before` is the rule's choice before the latest failure. */
static bool
has_excess_output(const struct jobs *all, struct bk_hub_choice before)
{
	const struct bk_job_base *job;

	if (all->reader == NULL || all->machine.is_dropping ||
	    all->machine.count[BK_JOB_RUNNING] == 0)
		return (false);
	if (all->limits.choice.fewest_tries)
		return (true);
	if (bk_hub_choice_equal(before, all->limits.choice))
		return (false);
	TAILQ_FOREACH(job, &all->machine.queue[BK_JOB_RUNNING], next)
		if (!bk_hub_choice_allows(all->limits.choice,
			job->tries.failed))
			return (true);
	return (false);
}

/* Acknowledge, give up or retry a job whose try has ended with j->base.tries.status. During
 * an interruption, only a rejection or a timeout is surely the job's own failure,
 * and the output closes without waiting for a dead letter. */
static void
end_try(void *job)
{
	struct job *j = job;
	struct jobs *all = j->all;

	assert(j->base.state == BK_JOB_RUNNING);
	bk_timer_free(j->signal_timer);
	j->signal_timer = NULL;
	if (all->o->once) {
		all->machine.is_dropping = true;
		session_end(all->base.session, j->base.tries.status);
	}
	if (j->base.tries.status == 0) {
		pace_note_end(j);
		bk_job_end(&j->base, BK_OUTCOME_DONE, 0);
	} else if (all->finished ||
	    (session_is_interrupted(all->base.session) &&
		j->base.tries.status != EX_DATAERR && !j->command.timed_out)) {
		bk_job_end(&j->base, BK_OUTCOME_RETURNED,
		    MAX(j->base.tries.chosen_delay, 0));
	} else {
		const struct bk_hub_choice before = all->limits.choice;

		pace_note_end(j);
		j->delivery++;
		bk_job_fail(&j->base, bk_clock_now());
		if (has_excess_output(all, before))
			output_take_back(all->reader, true, on_taken_back);
	}
	bk_jobs_run(&all->machine);
}

void
job_command_ended(struct command *c, const char *delay)
{
	struct job *j = (void *)((char *)c - offsetof(struct job, command));
	int signo;

	try_set_result(j, command_exit_status(c), delay);
	try_log(j);
	signo = j->base.tries.status - 128;
	if (signo == SIGTERM || signo == SIGINT || signo == SIGHUP)
		j->signal_timer =
		    xnonnull(bk_timer_new(j->all->machine.loop, end_try, j));
	if (j->signal_timer == NULL)
		end_try(j);
	else
		bk_timer_set(j->signal_timer, SIGNAL_DELAY);
}

bool
job_reader_responded(struct topic *t, uint64_t id, int status,
    const char *delay)
{
	struct job *j = assignment_owner(t, id);

	if (j == NULL || j->base.state != BK_JOB_RUNNING)
		return (false);
	/* The message may have waited in the pipe, so its time starts only now. */
	if (status != 0 &&
	    bk_tries_begin(&j->base.tries, &j->all->machine.rule))
		try_report_start(j, true);
	try_set_result(j, status, delay);
	try_log(j);
	end_try(j);
	return (true);
}

void
job_pace_changed(void *arg)
{
	struct jobs *all = arg;

	pace_update(all, bk_clock_now());
	bk_jobs_run(&all->machine);
}

void
job_pause_changed(struct destination *d, struct topic *t)
{
	struct jobs *all = (struct jobs *)d;

	if (!topic_is_halted(t)) {
		bk_jobs_resume(&all->machine);
	} else if (all->reader != NULL && !all->machine.is_dropping) {
		/* This takes back the jobs of all topics, so restart those of the others. */
		output_take_back(all->reader, false, on_taken_back);
		bk_timer_set(all->pace_timer, 0);
	}
}

void
job_finish_all(struct destination *d, bool completes)
{
	struct jobs *all = (struct jobs *)d;
	struct bk_job_base *job, *next;

	/* The reader must learn that a shutdown has become an interruption. */
	all->finished &= all->reader == NULL;
	all->machine.is_dropping |= !completes;
	TAILQ_FOREACH_SAFE(job, &all->machine.queue[BK_JOB_PAUSED], next, next)
		if (job->is_early)
			bk_job_end(job, BK_OUTCOME_RETURNED, 0);
	if (all->machine.is_dropping) {
		bk_jobs_hand_back(&all->machine, BK_JOB_READY);
		bk_jobs_hand_back(&all->machine, BK_JOB_DUE);
		bk_jobs_hand_back(&all->machine, BK_JOB_LAST_TRY);
		bk_jobs_hand_back(&all->machine, BK_JOB_PAUSED);
	}
	all->finishing = true;
	check_finished(all);
}
