/*
 * job_try.c - starts tries and handles their results.
 *
 * The hub counts the tries, and learns of each before it starts. If consumers keep
 * dying while a job runs, the hub marks it as a suspect, and it then runs alone.
 * A try or a dead letter starts only while the message is still assigned to this
 * process (see assignment.h).
 */
#include "hub-sub/jobs_impl.h"

#include "base/log.h"
#include "client/hub/hub_consumer.h"
#include "hub-sub/jobs.h"
#include "hub-sub/output.h"
#include "hub-sub/print.h"
#include "hub-sub/state.h"

#include <assert.h>
#include <errno.h>
#include <signal.h>
#include <string.h>
#include <sys/param.h>
#include <sysexits.h>

/* A command that SIGTERM, SIGINT or SIGHUP has ended fails only after this delay,
 * because the same signal may be about to reach hub-sub. */
#define SIGNAL_DELAY (100 * BK_MS)
/* If this process disappears during a job's last try, the hub waits this long
 * before it lets another worker give the job up. Only the connection may have
 * broken. */
#define LAST_TRY_WAIT (10 * BK_SECOND)

/* Return the delay after a message has failed `tries` times. It varies by up to a
 * quarter within the limits of --retry-delay, so that jobs that fail together are not
 * retried together. */
static int64_t
retry_delay(const struct options *o, uint32_t tries)
{
	int64_t delay = o->delay_first;

	if (o->once)
		return (0);
	for (; tries > 1 && delay > 0 && delay < o->delay_max; tries--)
		delay = delay > o->delay_max / 2 ? o->delay_max : 2 * delay;
	return (random_time(MAX(delay - delay / 4, o->delay_first),
	    delay + MIN(delay / 4, o->delay_max - delay)));
}

static void
fail(struct job *j)
{
	struct exec *e = j->e;
	int64_t delay = retry_delay(options_of(e), j->tries + 1);
	char what[64];

	job_note_failure(j);
	job_count_failure(j);
	if (job_is_dead(j)) {
		job_report(j, BK_OUTCOME_TRIED, 0);
		job_start_dead_letter(j);
		return;
	}
	if (assignment_is_lost(j->topic, j->message.id) && !e->dropping) {
		job_skip(j, ASSIGNMENT_LOST);
		return;
	}
	job_describe(j, what, sizeof(what));
	if (!e->dropping && j->status != EX_TEMPFAIL)
		bk_log_ratelimited(&e->failures, bk_clock_now(), BK_LOG_WARNING,
		    "%.*s: message %llu: %s%s%s%s; retrying in %.1f s",
		    (int)j->topic->len, (char *)j->topic->name,
		    (unsigned long long)j->message.id,
		    e->reader == NULL ? "command " : "",
		    e->reader == NULL ? options_of(e)->command[0] : "",
		    e->reader == NULL ? ": " : "", what,
		    (double)delay / (double)BK_SECOND);
	job_retry(j, BK_OUTCOME_FAILED, delay);
}

void
job_end_try(struct job *j)
{
	struct exec *e = j->e;

	assert(j->state == RUNNING);
	if (options_of(e)->once) {
		e->dropping = true;
		run_end(e->base.run, j->status);
	}
	if (j->status == 0) {
		job_note_success(j);
		job_end(j, BK_OUTCOME_DONE, 0);
	} else if (e->finished ||
	    (e->base.run->interrupted && j->status != EX_DATAERR &&
		!j->command.timed_out)) {
		job_end(j, BK_OUTCOME_RETURNED, 0);
	} else {
		fail(j);
	}
	jobs_run_ready(e);
}

void
job_command_ended(struct command *c)
{
	struct job *j = (struct job *)c;

	j->status = command_exit_status(c);
	if ((j->status != 128 + SIGTERM && j->status != 128 + SIGINT &&
		j->status != 128 + SIGHUP) ||
	    !job_start_timer(j, SIGNAL_DELAY))
		job_end_try(j);
}

bool
jobs_conclude(struct topic *t, uint64_t id, int status)
{
	struct job **j = ack_tracker_job(t->tracker, id);

	if (j == NULL || *j == NULL || (*j)->state != RUNNING)
		return (false);
	(*j)->status = status;
	job_end_try(*j);
	return (true);
}

/* Start a job's command, or write it to the reader. Return 0 or an errno value. */
static int
start_try(struct job *j)
{
	const struct bk_hub_response d = {.message = j->message,
	    .delivery = j->delivery};
	struct command_input input = {.topic = topic_name(j->topic),
	    .region = j->message.region,
	    .header = j->message.header,
	    .id = j->message.id,
	    .delivery = d.delivery};
	struct bk_buf text = {0};
	int error = ENOMEM;

	if (j->e->reader != NULL) {
		j->offset = output_offset(j->e->reader);
		(void)j->e->reader->ops->take(j->e->reader, j->topic, &d);
		return (0);
	}
	if (print_message(options_of(j->e), j->topic, &d, &text) == 0) {
		input.text = bk_buf_content(&text);
		error =
		    command_start(j->e->commands, &j->command, &input) == 0 ?
		    0 :
		    errno;
	}
	bk_buf_fini(&text);
	return (error);
}

void
job_report_start(const struct job *j, bool may_return)
{
	const struct exec *e = j->e;
	const struct options *o = options_of(e);
	bool alone = j->suspect ||
	    (e->reader == NULL ? o->jobs == 1 :
				 o->shared && o->prefs.window == 1);
	int64_t delay = may_return ? LAST_TRY_WAIT : 0;

	if (e->reader != NULL && o->max_tries == 0)
		return;
	if (o->max_tries == 0 || j->tries + 1 < o->max_tries)
		delay = retry_delay(o, j->tries + 1);
	job_report(j, alone ? BK_OUTCOME_STARTED_ALONE : BK_OUTCOME_STARTED,
	    delay);
}

static void
run_job(struct job *j)
{
	struct exec *e = j->e;
	const struct options *o = options_of(e);
	int error, status;

	assert((j->state == READY || j->state == DUE) && !e->dropping);
	assert(e->nrunning == 0 ||
	    (!j->suspect && (e->reader != NULL || e->nrunning < o->jobs)));
	assert(!e->base.run->slowdown.paused);
	e->due_next = j->state == READY;
	job_note_start(j);
	job_report_start(j, true);
	if (e->reader == NULL && j->topic->sub != NULL)
		bk_hub_report_now(j->topic->sub);
	job_set_state(j, RUNNING);
	if ((error = start_try(j)) == 0)
		return;
	status = spawn_exit_status(error);
	if (status != 0)
		bk_log(BK_LOG_ERROR, "%s: %s", o->command[0], strerror(error));
	else
		bk_log_ratelimited(&e->spawn_errors, bk_clock_now(),
		    BK_LOG_ERROR, "%s: %s", o->command[0], strerror(error));
	/* Withdraw the try, and keep the message. */
	job_report(j, BK_OUTCOME_TRIED, 0);
	job_retry_after_error(j, RETRY_DELAY_MAX);
	if (status != 0)
		run_abort(e->base.run, status);
}

/* New jobs and retries take turns, so that neither waits for all of the others. */
static struct job *
next_job(const struct exec *e)
{
	struct job *ready = TAILQ_FIRST(&e->jobs[READY]);
	struct job *due = TAILQ_FIRST(&e->jobs[DUE]);

	return (ready == NULL || (due != NULL && e->due_next) ? due : ready);
}

void
jobs_run_ready(struct exec *e)
{
	const struct job *running;
	struct job *j;

	while (!e->dropping && !e->base.run->slowdown.paused &&
	    (j = next_job(e)) != NULL) {
		if (job_hold_back(j))
			continue;
		running = TAILQ_FIRST(&e->jobs[RUNNING]);
		if (running != NULL && j->suspect && !running->suspect)
			(void)job_start_timer(j, e->suspect_wait);
		if (running != NULL &&
		    (j->suspect || running->suspect ||
			(e->reader == NULL &&
			    e->nrunning >= options_of(e)->jobs)))
			return;
		if (job_may_proceed(j))
			run_job(j);
	}
}
