/*
 * jobs.c - the destination that tries each message until it succeeds or is given up.
 * It accepts the messages, handles the timers and finishes the run; see jobs_impl.h.
 */
#include "hub-sub/jobs.h"

#include "base/log.h"
#include "client/hub/hub_consumer.h"
#include "hub-sub/close.h"
#include "hub-sub/jobs_impl.h"
#include "hub-sub/output.h"
#include "hub-sub/state.h"

#include <stdlib.h>
#include <sys/param.h>
#include <sysexits.h>

/* How long a suspect at first waits for the running jobs to end, before it lets
 * other jobs pass for as long. The time doubles whenever that happens. */
#define SUSPECT_WAIT (10 * BK_SECOND)
#define SUSPECT_WAIT_MAX (3600 * BK_SECOND)

static void
check_finished(struct exec *e)
{
	if (!e->finishing || e->finished)
		return;
	/* During an interruption, output.c decides how long to wait for the
	 * messages that the reader has. */
	for (int state = 0; state < NSTATES; state++)
		if (!TAILQ_EMPTY(&e->jobs[state]) &&
		    (state != RUNNING || e->reader == NULL || !e->dropping))
			return;
	e->finished = true;
	if (e->reader != NULL)
		e->reader->ops->finish(e->reader, !e->dropping);
	else
		close_begin(e->base.run);
}

static void
on_slowdown_timer(void *arg)
{
	struct exec *e = arg;

	jobs_release_next(e);
	jobs_run_ready(e);
}

static void
on_timer(void *arg)
{
	struct job *j = arg;
	struct exec *e = j->e;

	if (j->state == RUNNING) {
		job_end_try(j);
	} else if (j->state == READY) {
		job_retry(j, BK_OUTCOME_RETURNED, e->suspect_wait);
		e->suspect_wait = MIN(2 * e->suspect_wait, SUSPECT_WAIT_MAX);
	} else if (j->dead) {
		job_start_dead_letter(j);
	} else {
		job_end_wait(j);
	}
	jobs_run_ready(e);
}

static bool
accept_message(struct destination *d, struct topic *t,
    const struct bk_hub_response *delivery)
{
	struct exec *e = (struct exec *)d;
	const struct options *o = options_of(e);
	struct job *j = job_new(e, t, delivery);

	if (j == NULL) {
		run_out_of_memory(d->run);
		return (false);
	}
	if (o->max_tries != 0 && o->subscriber != NULL && !e->warned &&
	    !bk_hub_keeps_jobs(t->sub)) {
		bk_log(BK_LOG_WARNING,
		    "%.*s: the hub does not store try counts, so --max-tries "
		    "counts only the tries of this process; upgrade all hubs",
		    (int)t->len, (char *)t->name);
		e->warned = true;
	}
	if (dead_letter_is_echo(&e->dead_letters, t, &j->message) ||
	    dead_letter_is_foreign(&e->dead_letters, t, &j->message)) {
		d->run->left += d->run->left >= 0;
		job_end(j, BK_OUTCOME_DONE, 0);
	} else if (job_is_dead(j)) {
		/* Ending the run discards the jobs that are READY. */
		job_set_state(j, DEAD_LETTER);
		if (o->once)
			run_end(d->run, EX_DATAERR);
		job_start_dead_letter(j);
	}
	jobs_run_ready(e);
	return (jobs_accept_more(e, t));
}

static void
finish(struct destination *d, bool all)
{
	struct exec *e = (struct exec *)d;
	struct job *j;

	/* The reader must learn that a shutdown has become an interruption. */
	e->finished &= e->reader == NULL;
	e->dropping |= !all;
	while (e->dropping &&
	    ((j = TAILQ_FIRST(&e->jobs[READY])) != NULL ||
		(j = TAILQ_FIRST(&e->jobs[DUE])) != NULL ||
		(j = TAILQ_FIRST(&e->jobs[HELD_BACK])) != NULL ||
		(j = TAILQ_FIRST(&e->jobs[PAUSED])) != NULL))
		job_end(j, BK_OUTCOME_RETURNED, 0);
	e->finishing = true;
	check_finished(e);
}

void
jobs_withdraw_tries(struct destination *d)
{
	const struct job *j;

	TAILQ_FOREACH(j, &((struct exec *)d)->jobs[RUNNING], next) {
		job_report(j, BK_OUTCOME_TRIED, 0);
		if (j->topic->sub != NULL)
			bk_hub_report_now(j->topic->sub);
	}
}

void
jobs_abandon(struct destination *d, bool signalled)
{
	const struct exec *e = (struct exec *)d;
	int64_t unread =
	    e->reader != NULL ? output_unread_from(e->reader) : INT64_MAX;
	const struct job *j;

	TAILQ_FOREACH(j, &e->jobs[RUNNING], next)
		if (signalled || j->offset >= unread)
			job_report(j, BK_OUTCOME_RETURNED, 0);
		else
			job_report_start(j, false);
}

bool
jobs_are_publishing(const struct destination *d)
{
	return (!TAILQ_EMPTY(&((const struct exec *)d)->jobs[DEAD_LETTER]));
}

/* During a pause of the slowdown, a worker cannot know whether messages wait. */
static bool
is_busy(const struct destination *d)
{
	const struct exec *e = (const struct exec *)d;

	return (e->nrunning > 0 || !TAILQ_EMPTY(&e->jobs[READY]) ||
	    !TAILQ_EMPTY(&e->jobs[DUE]) || jobs_are_publishing(d) ||
	    d->run->slowdown.paused);
}

static void
exec_free(struct destination *d)
{
	struct exec *e = (struct exec *)d;
	struct job *j, *next;

	if (e->commands != NULL)
		commands_free(e->commands);
	for (int state = 0; state < NSTATES; state++)
		TAILQ_FOREACH_SAFE(j, &e->jobs[state], next, next)
			job_free(j);
	if (e->reader != NULL)
		e->reader->ops->free(e->reader);
	bk_timer_free(e->slowdown_timer);
	free(e);
}

static const struct destination_ops ops = {
    .take = accept_message,
    .finish = finish,
    .is_busy = is_busy,
    .free = exec_free,
};

struct destination *
jobs_new(struct run *r)
{
	struct exec *e = calloc(1, sizeof(*e));

	if (e == NULL ||
	    (e->slowdown_timer = bk_timer_new(r->hubs->loop, on_slowdown_timer,
		 e)) == NULL) {
		free(e);
		return (NULL);
	}
	e->base = (struct destination){&ops, r};
	r->slowdown.max_tries = r->o->max_tries;
	e->on_timer = on_timer;
	e->on_job_ended = check_finished;
	e->suspect_wait = SUSPECT_WAIT;
	for (int state = 0; state < NSTATES; state++)
		TAILQ_INIT(&e->jobs[state]);
	if (r->o->command != NULL)
		e->commands = commands_new(r, job_command_ended);
	else
		e->reader = output_new(r);
	if (e->commands != NULL || e->reader != NULL)
		return (&e->base);
	bk_timer_free(e->slowdown_timer);
	free(e);
	return (NULL);
}
