/*
 * job.c - the life of a job. Only this file changes a job's state.
 *
 * Each message becomes a job, which begins as READY.
 *
 *   state        event                                           next state
 *   READY, DUE   a slot is free, and pace.c allows the try       RUNNING
 *                the hub is disconnected                         PAUSED
 *   READY        the job arrives with its tries used up          DEAD_LETTER
 *                it is a dead letter that must not run           acknowledged
 *                it arrives before the end of its chosen delay   PAUSED
 *                it has failed before, and the retry rule acts   DUE (1, 3)
 *                a suspect has waited too long to run alone      PAUSED (1)
 *   RUNNING      the command or the reader succeeds              acknowledged
 *                it rejects the job, or the last try fails       DEAD_LETTER (2)
 *                the same, for a dead letter that is circling    PAUSED (1)
 *                it fails otherwise                              PAUSED (1)
 *                the command cannot start                        PAUSED
 *                the retry rule acts before the reader has it    DUE (3)
 *   PAUSED       the delay ends                                  DUE (3)
 *                the delay ends, and the job was given up        DEAD_LETTER
 *   DEAD_LETTER  the dead-letter topic has stored the message    acknowledged
 *                publishing fails, or the hub is disconnected    PAUSED
 *
 *   (1) A worker of --shared returns the job to the hub, where it waits instead.
 *   (2) Without --dead-letter, this is an ordinary failure.
 *   (3) A suspect, or a job that has never failed, becomes READY. A job with one try left
 *       becomes LAST_TRY, which is like DUE but has its own queue.
 *
 * An interruption returns the waiting jobs to the hub. A job also ends, instead of
 * starting a try or a dead letter, if another process may have it now (assignment.h).
 *
 * The hub counts the tries, and learns of each before it starts. If consumers keep
 * dying while a job runs, the hub marks it as a suspect, and it then runs alone.
 * A waiting retry takes up neither a slot nor the window.
 */
#include "hub-sub/jobs/jobs_impl.h"

#include "base/log/log.h"
#include "hub-sub/print/output.h"

#include <assert.h>
#include <signal.h>
#include <string.h>
#include <sys/param.h>
#include <sysexits.h>

/* A command that SIGTERM, SIGINT or SIGHUP has ended fails only after this delay,
 * because the same signal may be about to reach hub-sub. */
#define SIGNAL_DELAY (100 * BK_MS)

static void on_timer(void *arg);

/* The states that may follow each state. */
static const bool transitions[NSTATES][NSTATES] = {
    [READY] = {[RUNNING] = 1,
	[PAUSED] = 1,
	[DUE] = 1,
	[LAST_TRY] = 1,
	[DEAD_LETTER] = 1},
    [RUNNING] = {[READY] = 1,
	[PAUSED] = 1,
	[DUE] = 1,
	[LAST_TRY] = 1,
	[DEAD_LETTER] = 1},
    [PAUSED] = {[READY] = 1, [DUE] = 1, [LAST_TRY] = 1, [DEAD_LETTER] = 1},
    [DUE] = {[RUNNING] = 1, [PAUSED] = 1},
    [LAST_TRY] = {[RUNNING] = 1, [PAUSED] = 1},
    [DEAD_LETTER] = {[PAUSED] = 1, [DEAD_LETTER] = 1},
};

/* Change a job's state, and cancel its timer. */
static void
set_state(struct job *j, enum job_state state)
{
	assert(transitions[j->state][state]);
	queue_remove(j);
	j->state = state;
	queue_add(j);
	bk_timer_free(j->timer);
	j->timer = NULL;
}

/* Start a job's timer unless it is running. Return false if out of memory. */
static bool
start_timer(struct job *j, int64_t delay)
{
	if (j->timer == NULL &&
	    (j->timer = bk_timer_new(j->all->loop, on_timer, j)) != NULL)
		bk_timer_set(j->timer, delay);
	return (j->timer != NULL);
}

/* The functions below end a job. */

static void
check_finished(struct jobs *all)
{
	if (!all->finishing || all->finished)
		return;
	/* During an interruption, output.c decides how long to wait for the
	 * messages that the reader has. */
	for (int state = 0; state < NSTATES; state++)
		if (!TAILQ_EMPTY(&all->queue[state]) &&
		    (state != RUNNING || all->reader == NULL || !all->dropping))
			return;
	all->finished = true;
	if (all->reader != NULL)
		all->reader->ops->finish(all->reader, !all->dropping);
	else
		session_close(all->base.session);
}

/* Report a job's last outcome in this process, and free the job. Unless the kind
 * is BK_OUTCOME_DONE, the message stays unacknowledged. */
static void
end_job(struct job *j, enum bk_hub_outcome_kind kind, int64_t delay)
{
	struct jobs *all = j->all;
	struct topic *t = j->topic;
	const struct bk_hub_outcome o =
	    bk_tries_outcome(&j->tries, j->message.id, kind, delay);

	job_free(j);
	assignment_end(t, &o);
	if (queue_accepts(all, t) &&
	    (kind == BK_OUTCOME_DONE || all->o->shared))
		topic_resume(t);
	check_finished(all);
}

/* Free a job that another consumer may have now, or that an operator has finished. */
static void
skip(struct job *j, enum assignment assignment)
{
	const struct topic *t = j->topic;

	if (assignment == ASSIGNMENT_SKIPPED) {
		if (!j->is_early)
			session_exempt_from_count(j->all->base.session);
		end_job(j, BK_OUTCOME_DONE, 0);
		return;
	}
	bk_log_ratelimited(&j->all->losses, bk_clock_now(), BK_LOG_WARNING,
	    "%.*s: message %llu: skipped, because another consumer "
	    "may have received the message while this process was "
	    "disconnected; the hub will deliver it again unless it "
	    "was acknowledged",
	    TOPIC_TEXT(t), (unsigned long long)j->message.id);
	end_job(j,
	    assignment == ASSIGNMENT_CONSUMED ? BK_OUTCOME_DONE :
						BK_OUTCOME_RETURNED,
	    0);
}

/* If a job was finished elsewhere, free it and return true. */
static bool
skip_if_finished(struct job *j)
{
	enum assignment assignment =
	    assignment_check(j->topic, j->message.id, &j->attachment);

	if (assignment != ASSIGNMENT_SKIPPED &&
	    assignment != ASSIGNMENT_CONSUMED)
		return (false);
	skip(j, assignment);
	return (true);
}

/* The functions below make a job wait, in this process or in the hub. */

/* Keep a job in this process, and retry it after `delay`. */
static void
pause_job(struct job *j, int64_t delay)
{
	set_state(j, PAUSED);
	if (j->all->dropping) {
		end_job(j, BK_OUTCOME_RETURNED, 0);
	} else if (!start_timer(j, delay)) {
		session_out_of_memory(j->all->base.session);
	} else if (queue_accepts(j->all, j->topic)) {
		topic_resume(j->topic);
	}
}

/* Return true if a job goes back to the hub to wait for its retry. */
static bool
waits_in_hub(const struct job *j)
{
	return (j->all->o->shared && assignment_is_stored(j->topic));
}

/* Retry a job after `delay`: through the hub if other workers may take it, and
 * otherwise in this process. */
static void
retry(struct job *j, enum bk_hub_outcome_kind kind, int64_t delay)
{
	if (waits_in_hub(j)) {
		end_job(j, kind, delay);
		return;
	}
	if (kind == BK_OUTCOME_FAILED)
		try_report(j,
		    keeps_order(j->all) && !j->circling ? BK_OUTCOME_TRIED :
							  kind,
		    delay);
	pause_job(j, delay);
}

/* Let a job wait for the rest of the delay that it chose in an earlier process. Until
 * then, --once and --count may take other jobs instead, and --idle-exit applies. */
static void
resume_delay(struct job *j, int64_t wait)
{
	if (skip_if_finished(j))
		return;
	j->is_early = true;
	session_exempt_from_count(j->all->base.session);
	if (!keeps_order(j->all))
		try_report(j, BK_OUTCOME_FAILED, 0);
	pause_job(j, wait);
}

/* Retry a job that could not start or publish its dead letter, after a delay that
 * doubles up to `max`. */
static void
retry_after_error(struct job *j, int64_t max)
{
	int64_t delay = MIN(j->error_delay, max);

	j->error_delay = 2 * delay;
	pause_job(j, delay);
}

/* Return true if a job may start a try or publish its dead letter now. Otherwise
 * the job has been postponed or freed. */
static bool
may_proceed(void *job)
{
	struct job *j = job;
	enum assignment assignment =
	    assignment_check(j->topic, j->message.id, &j->attachment);

	if (assignment == ASSIGNMENT_UNKNOWN)
		retry_after_error(j, BK_RECONNECT_POLL_MAX);
	else if (assignment != ASSIGNMENT_HELD)
		skip(j, assignment);
	return (assignment == ASSIGNMENT_HELD);
}

/* Queue a job for its next try. */
static void
end_wait(struct job *j)
{
	if (j->tries.failed == 0 || j->tries.is_suspect)
		set_state(j, READY);
	else
		set_state(j,
		    j->tries.failed + 1 == j->all->o->max_tries ? LAST_TRY :
								  DUE);
}

/* While the retry rule chooses the jobs, one that arrives with failed tries must not keep
 * others from arriving. Return true if the job has made way for them. */
static bool
make_way(struct job *j)
{
	struct jobs *all = j->all;

	if (j->tries.failed == 0 ||
	    !bk_hub_choice_is_narrow(all->limits.choice))
		return (false);
	if (waits_in_hub(j)) {
		if (!bk_tries_are_excluded(&j->tries, all->limits.choice))
			return (false);
		end_job(j, BK_OUTCOME_RETURNED,
		    bk_retry_hand_back_delay(&all->rule, bk_clock_now()));
		return (true);
	}
	if (j->state != READY || j->tries.is_suspect)
		return (false);
	if (!keeps_order(all))
		try_report(j, BK_OUTCOME_FAILED, 0);
	end_wait(j);
	if (queue_accepts(all, j->topic))
		topic_resume(j->topic);
	return (true);
}

/* The functions below give a job up, in the state DEAD_LETTER. */

/* Return whether a job's message belongs in the dead-letter topic. */
static bool
is_dead(const struct job *j)
{
	return (bk_tries_are_over(&j->tries, &j->all->rule,
	    &j->all->dead_letters, topic_name(j->topic)));
}

static void
describe_dead(const void *job, struct bk_dead_job *out)
{
	const struct job *j = job;

	assert(j->state == DEAD_LETTER);
	out->source = topic_name(j->topic);
	out->message = &j->message;
	out->tries = j->tries.failed;
	try_describe(j, out->reason, sizeof(out->reason));
}

static void
on_move_failed(void *job, enum bk_status status)
{
	(void)status;
	retry_after_error(job, BK_RETRY_DELAY_MAX);
}

static void
on_moved(void *job)
{
	end_job(job, BK_OUTCOME_DONE, 0);
}

const struct bk_dead_letter_ops job_dead_letter_ops = {describe_dead,
    may_proceed, on_move_failed, on_moved};

/* Publish a job to the dead-letter topic, and then acknowledge it. */
static void
start_dead_letter(struct job *j)
{
	j->dead = true;
	set_state(j, DEAD_LETTER);
	bk_dead_letter_move(&j->all->dead_letters, &j->move, j);
}

/* Give up a job whose try has just failed. A circling dead letter waits first. */
static void
give_up(struct job *j)
{
	int64_t rest = bk_tries_rest(&j->tries, &j->all->rule, &j->message);

	if (rest == 0 || j->all->dropping) {
		try_report(j, BK_OUTCOME_TRIED, 0);
		start_dead_letter(j);
		return;
	}
	bk_dead_letter_log_rest(&j->all->dead_letters, topic_name(j->topic),
	    j->message.id, rest);
	queue_remove(j);
	j->dead = j->circling = true;
	queue_add(j);
	retry(j, BK_OUTCOME_FAILED, rest);
}

/* The functions below start and end a try, in the state RUNNING. */

static void
run_job(struct job *j)
{
	struct jobs *all = j->all;
	const struct options *o = all->o;
	int error, status;

	assert(!all->dropping && !all->limits.paused);
	assert(all->nrunning == 0 ||
	    (!j->tries.is_suspect &&
		(all->reader != NULL || all->nrunning < o->jobs)));
	all->due_next = j->state == READY;
	session_note_activity(all->base.session);
	pace_note_start(all);
	try_report_start(j, true);
	if (all->reader == NULL)
		assignment_flush(j->topic);
	set_state(j, RUNNING);
	if ((error = try_start(j)) == 0)
		return;
	status = spawn_exit_status(error);
	if (status != 0)
		bk_log(BK_LOG_ERROR, "%s: %s", o->command[0], strerror(error));
	else
		bk_log_ratelimited(&all->spawn_errors, bk_clock_now(),
		    BK_LOG_ERROR, "%s: %s", o->command[0], strerror(error));
	/* Withdraw the try, and keep the message. */
	try_report(j, BK_OUTCOME_TRIED, 0);
	retry_after_error(j, BK_RETRY_DELAY_MAX);
	if (status != 0)
		session_abort(all->base.session, status);
}

/* Start the jobs that are due, as far as the limits allow. */
static void
run_ready(struct jobs *all)
{
	const struct job *running;
	struct job *j;

	while (!all->dropping && (j = queue_next(all)) != NULL) {
		if (make_way(j))
			continue;
		if (all->limits.paused ||
		    !bk_hub_choice_allows(all->limits.choice, j->tries.failed))
			return;
		running = TAILQ_FIRST(&all->queue[RUNNING]);
		if (running != NULL && j->tries.is_suspect &&
		    !running->tries.is_suspect)
			(void)start_timer(j, all->suspect_wait);
		if (running != NULL &&
		    (j->tries.is_suspect || running->tries.is_suspect ||
			(all->reader == NULL && all->nrunning >= all->o->jobs)))
			return;
		if (may_proceed(j))
			run_job(j);
	}
}

static void
fail(struct job *j)
{
	struct jobs *all = j->all;
	int64_t delay;

	pace_note_end(j);
	delay = queue_count_failure(j);
	if (skip_if_finished(j))
		return;
	if (is_dead(j)) {
		give_up(j);
		return;
	}
	if (assignment_is_lost(j->topic, j->message.id) && !all->dropping) {
		skip(j, ASSIGNMENT_LOST);
		return;
	}
	if (!all->dropping && j->tries.status != EX_TEMPFAIL &&
	    (all->reader == NULL || j->tries.status == EX_DATAERR))
		try_log_failure(j, delay);
	retry(j, BK_OUTCOME_FAILED, delay);
}

/* Withdraw a try whose message the reader has not seen; see output_take_back(). */
static bool
on_taken_back(struct topic *t, uint64_t id)
{
	struct job *j = assignment_owner(t, id);

	if (j == NULL || j->state != RUNNING)
		return (false);
	if (j->all->o->max_tries != 0)
		try_report(j, BK_OUTCOME_TRIED, 0);
	end_wait(j);
	queue_move_to_front(j);
	return (true);
}

/* Return true if the output may hold tries that the retry rule no longer allows.
 * `before` is the rule's choice before the latest failure. */
static bool
has_excess_output(const struct jobs *all, struct bk_hub_choice before)
{
	const struct job *j;

	if (all->reader == NULL || all->dropping || all->nrunning == 0)
		return (false);
	if (all->limits.choice.fewest_tries)
		return (true);
	if (bk_hub_choice_equal(before, all->limits.choice))
		return (false);
	TAILQ_FOREACH(j, &all->queue[RUNNING], next)
		if (!bk_hub_choice_allows(all->limits.choice, j->tries.failed))
			return (true);
	return (false);
}

/* Acknowledge, give up or retry a job whose try has ended with j->tries.status. During
 * an interruption, only a rejection or a timeout is surely the job's own failure,
 * and the output closes without waiting for a dead letter. */
static void
end_try(struct job *j)
{
	struct jobs *all = j->all;

	assert(j->state == RUNNING);
	if (all->o->once) {
		all->dropping = true;
		session_end(all->base.session, j->tries.status);
	}
	if (j->tries.status == 0) {
		pace_note_end(j);
		end_job(j, BK_OUTCOME_DONE, 0);
	} else if (all->finished ||
	    (session_is_interrupted(all->base.session) &&
		j->tries.status != EX_DATAERR && !j->command.timed_out)) {
		end_job(j, BK_OUTCOME_RETURNED, MAX(j->tries.chosen_delay, 0));
	} else {
		const struct bk_hub_choice before = all->limits.choice;

		fail(j);
		if (has_excess_output(all, before))
			output_take_back(all->reader, on_taken_back);
	}
	run_ready(all);
}

/* The functions below handle the events that move a job on. */

void
job_arrived(struct job *j, int64_t wait)
{
	struct jobs *all = j->all;
	const struct topic *t = j->topic;

	if (topic_is_skipped(t) ||
	    bk_dead_letter_is_omitted(&all->dead_letters, topic_name(t),
		&j->message)) {
		session_exempt_from_count(all->base.session);
		end_job(j, BK_OUTCOME_DONE, 0);
	} else if (is_dead(j)) {
		/* Ending the session discards the jobs that are READY. */
		set_state(j, DEAD_LETTER);
		if (all->o->once)
			session_end(all->base.session, EX_DATAERR);
		start_dead_letter(j);
	} else if (wait > 0) {
		resume_delay(j, wait);
	} else if (all->limits.paused) {
		(void)skip_if_finished(j);
	}
	run_ready(all);
}

void
job_command_ended(struct command *c, const char *delay)
{
	struct job *j = (struct job *)c;

	try_set_result(j, command_exit_status(c), delay);
	if ((j->tries.status != 128 + SIGTERM &&
		j->tries.status != 128 + SIGINT &&
		j->tries.status != 128 + SIGHUP) ||
	    !start_timer(j, SIGNAL_DELAY))
		end_try(j);
}

bool
job_reader_responded(struct topic *t, uint64_t id, int status,
    const char *delay)
{
	struct job *j = assignment_owner(t, id);

	if (j == NULL || j->state != RUNNING)
		return (false);
	try_set_result(j, status, delay);
	end_try(j);
	return (true);
}

static void
on_timer(void *arg)
{
	struct job *j = arg;
	struct jobs *all = j->all;
	bool was_early = false;

	if (j->state == RUNNING) {
		end_try(j);
	} else if (j->state == READY && j->tries.is_suspect) {
		retry(j, BK_OUTCOME_RETURNED,
		    bk_suspect_yield(&all->suspect_wait));
	} else if (j->dead) {
		start_dead_letter(j);
	} else if (!skip_if_finished(j) && j->state == PAUSED) {
		was_early = j->is_early;
		j->is_early = false;
		end_wait(j);
	}
	run_ready(all);
	if (was_early)
		session_add_to_count(all->base.session);
}

void
job_steered(struct job *j)
{
	/* The timer of a READY suspect limits its wait for the running jobs. */
	if ((j->state != READY || !j->tries.is_suspect) && start_timer(j, 0))
		bk_timer_set(j->timer, 0);
}

void
job_pace_changed(void *arg)
{
	struct jobs *all = arg;

	pace_update(all, bk_clock_now());
	run_ready(all);
}

void
job_finish_all(struct destination *d, bool completes)
{
	struct jobs *all = (struct jobs *)d;
	struct job *j, *next;

	/* The reader must learn that a shutdown has become an interruption. */
	all->finished &= all->reader == NULL;
	all->dropping |= !completes;
	TAILQ_FOREACH_SAFE(j, &all->queue[PAUSED], next, next)
		if (j->is_early)
			end_job(j, BK_OUTCOME_RETURNED, 0);
	while (all->dropping &&
	    ((j = TAILQ_FIRST(&all->queue[READY])) != NULL ||
		(j = TAILQ_FIRST(&all->queue[DUE])) != NULL ||
		(j = TAILQ_FIRST(&all->queue[LAST_TRY])) != NULL ||
		(j = TAILQ_FIRST(&all->queue[PAUSED])) != NULL))
		end_job(j, BK_OUTCOME_RETURNED, 0);
	all->finishing = true;
	check_finished(all);
}
