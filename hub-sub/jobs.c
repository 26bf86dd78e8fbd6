/*
 * jobs.c - tries each message until it succeeds or is given up.
 *
 * Each message becomes a job. The job is READY until it may start, and then
 * RUNNING: its command runs, or the reader of --ack=fd:N has it. After a success,
 * the message is acknowledged. With --dead-letter, the job becomes DEAD_LETTER if
 * it is rejected or has failed --max-tries times, and is acknowledged once the
 * dead-letter topic has stored it. After any other failure, a worker hands the
 * job back to the hub. A subscription's only consumer keeps it PAUSED instead.
 *
 * The hub counts the tries, and learns of each before it starts. If consumers keep
 * dying while a job runs, the hub marks it as a suspect, and it then runs alone.
 * A try or a dead letter starts only while the message is still assigned to this
 * process (see assignment.h).
 */
#include "hub-sub/jobs.h"

#include "base/log.h"
#include "client/hub/hub_consumer.h"
#include "env/log_ratelimit.h"
#include "hub-sub/assignment.h"
#include "hub-sub/close.h"
#include "hub-sub/command.h"
#include "hub-sub/dead_letter.h"
#include "hub-sub/output.h"
#include "hub-sub/print.h"
#include "hub-sub/state.h"
#include "hub-sub/topic.h"
#include "hub-sub/worker.h"

#include <assert.h>
#include <errno.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>
#include <sysexits.h>

#define FAILED_MAX ((size_t)48 << 20)
/* While hub-sub is disconnected from the hub, a job waits before it runs its
 * command. This is the longest interval between its checks of the
 * connection. */
#define RECONNECT_POLL_MAX BK_SECOND
/* A command that SIGTERM, SIGINT or SIGHUP has ended fails only after this delay,
 * because the same signal may be about to reach hub-sub. */
#define SIGNAL_DELAY (100 * BK_MS)
/* How long a suspect at first waits for the running jobs to end, before it lets
 * other jobs pass for as long. The time doubles whenever that happens. */
#define SUSPECT_WAIT (10 * BK_SECOND)
#define SUSPECT_WAIT_MAX (3600 * BK_SECOND)
/* If this process disappears during a job's last try, the hub waits this long
 * before it lets another worker give the job up. Only the connection may have
 * broken. */
#define LAST_TRY_WAIT (10 * BK_SECOND)
/* Limits the rate at which a worker hands back retries in a slowdown. */
#define HAND_BACK_PAUSE (10 * BK_MS)

enum job_state { READY, RUNNING, PAUSED, DEAD_LETTER, NSTATES };

struct job {
	struct command command; /* must be the first member */
	struct exec *e;
	TAILQ_ENTRY(job) next;
	enum job_state state;
	struct topic *topic;
	struct bk_hub_message message; /* points into `content` */
	uint32_t tries;                /* tries that have failed */
	uint32_t delivery;             /* the number that the next try shows */
	uint32_t attachment;           /* see assignment_check() */
	/* The exit status of the last try, or -1 if none ended in this process. */
	int status;
	struct bk_timer *timer; /* created on first use */
	int64_t error_delay;    /* the next delay after an error of hub-sub */
	int64_t offset;         /* where the last try begins in the output */
	bool suspect;           /* the job may have killed a consumer */
	/* true if the next retry publishes the message to the dead-letter topic
	 * instead of trying it */
	bool dead;
	size_t size; /* bytes allocated for this job */
	uint8_t content[];
};
TAILQ_HEAD(jobs, job);

struct exec {
	struct destination base; /* must be the first member */
	struct jobs jobs[NSTATES];
	size_t bytes[NSTATES]; /* total size of the jobs in each state */
	int64_t nrunning;
	/* Exactly one of these two processes the messages. */
	struct commands *commands;
	struct destination *reader;
	int64_t suspect_wait;
	struct bk_timer *pause_timer; /* ends a pause of the slowdown */
	struct dead_letter_log dead_letters;
	struct bk_log_ratelimit failures, losses, spawn_errors, slowdowns;
	bool warned; /* the user was warned that a hub keeps no try counts */
	bool finishing, finished;
	/* true if waiting jobs are discarded, without acknowledging their
	 * messages */
	bool dropping;
};

static void run_ready(struct exec *e);
static void on_timer(void *arg);

static const struct options *
options_of(const struct exec *e)
{
	return (e->base.run->o);
}

/* Return true if a topic's later messages must wait for a failed one. For
 * --ack=fd:N, that means that the failed message keeps the window full. */
static bool
keeps_order(const struct exec *e)
{
	if (e->reader != NULL)
		return (options_of(e)->prefs.window == 1);
	return (options_of(e)->jobs == 1 || options_of(e)->in_order);
}

/* The functions below manage jobs. A job is one message to be processed. */

/* Return whether a job counts against the limit of its topic. Unless the order is kept, a
 * waiting retry does not, or else a few bad jobs could occupy the slots for ever. */
static bool
holds_back(const struct job *j)
{
	return (keeps_order(j->e) ||
	    (j->state != PAUSED && (j->state != READY || j->status == -1)));
}

/* Add a job to the totals of its state, or subtract it if `sign` is -1. Then tell
 * the hub client how many bytes are waiting, so that it can apply backpressure.
 * Failed jobs count only if they total more than FAILED_MAX bytes, so that a few
 * failing topics do not stop the others. */
static void
account(const struct job *j, int sign)
{
	struct exec *e = j->e;
	struct run *r = e->base.run;
	size_t failed;

	assert(sign > 0 || e->bytes[j->state] >= j->size);
	e->bytes[j->state] += (size_t)sign * j->size;
	e->nrunning += j->state == RUNNING ? sign : 0;
	r->suspects += j->suspect && j->state <= RUNNING ? sign : 0;
	j->topic->njobs += holds_back(j) ? sign : 0;
	assert(e->nrunning >= 0 && r->suspects >= 0 && j->topic->njobs >= 0);
	failed = e->bytes[PAUSED] + e->bytes[DEAD_LETTER];
	r->waiting_bytes = e->bytes[READY] + (failed > FAILED_MAX ? failed : 0);
	bk_hub_set_queued(r->hubs->hub, r->waiting_bytes + r->output_bytes);
}

static void
job_link(struct job *j)
{
	TAILQ_INSERT_TAIL(&j->e->jobs[j->state], j, next);
	account(j, 1);
}

static void
job_unlink(struct job *j)
{
	TAILQ_REMOVE(&j->e->jobs[j->state], j, next);
	account(j, -1);
}

/* Change a job's state, and cancel its timer. */
static void
set_state(struct job *j, enum job_state state)
{
	job_unlink(j);
	j->state = state;
	job_link(j);
	bk_timer_free(j->timer);
	j->timer = NULL;
}

/* Start a job's timer unless it is running. Return false if out of memory. */
static bool
start_timer(struct job *j, int64_t delay)
{
	if (j->timer == NULL &&
	    (j->timer = bk_timer_new(j->e->base.run->hubs->loop, on_timer,
		 j)) != NULL)
		bk_timer_set(j->timer, delay);
	return (j->timer != NULL);
}

static struct bk_bytes
copy(uint8_t **to, struct bk_bytes from)
{
	struct bk_bytes at = {*to, from.len};

	if (from.len > 0)
		memcpy(*to, from.data, from.len);
	*to += from.len;
	return (at);
}

/* Create a job, with a copy of the message in the same allocation. */
static struct job *
job_new(struct exec *e, struct topic *t, const struct bk_hub_response *d)
{
	const struct bk_hub_message *m = &d->message;
	size_t size =
	    sizeof(struct job) + m->body.len + m->region.len + m->header.len;
	struct job *j = malloc(size);
	uint8_t *p;

	if (j == NULL)
		return (NULL);
	*j = (struct job){.e = e,
	    .topic = t,
	    .message = {.id = m->id, .time_ms = m->time_ms},
	    .tries = d->tries,
	    .delivery = e->commands != NULL && bk_hub_keeps_jobs(t->sub) ?
		d->tries + 1 :
		(uint32_t)delivery_count(d),
	    .attachment = assignment_attachment(t),
	    .status = -1,
	    .error_delay = RETRY_DELAY_FIRST,
	    .suspect = d->suspect &&
		(e->commands != NULL || options_of(e)->max_tries != 0),
	    .size = size};
	p = j->content;
	j->message.body = copy(&p, m->body);
	j->message.region = copy(&p, m->region);
	j->message.header = copy(&p, m->header);
	if (ack_tracker_add(&t->tracker, m->id, j) == -1) {
		free(j);
		return (NULL);
	}
	t->busy++;
	job_link(j);
	return (j);
}

static void
job_free(struct job *j)
{
	struct job **tracked =
	    ack_tracker_job(j->topic->tracker, j->message.id);

	assert(j->topic->busy > 0);
	if (tracked != NULL)
		*tracked = NULL;
	j->topic->busy--;
	job_unlink(j);
	bk_timer_free(j->timer);
	free(j);
}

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

static bool
takes_more(const struct exec *e, const struct topic *t)
{
	if (e->reader != NULL)
		return (!t->output_full);
	return (t->njobs < (keeps_order(e) ? 1 : options_of(e)->jobs));
}

/* `delay` is how long the job waits in the hub if it goes back there. */
static struct bk_hub_outcome
outcome_of(const struct job *j, enum bk_hub_outcome_kind kind, int64_t delay)
{
	return ((struct bk_hub_outcome){j->message.id, kind, j->tries,
	    (uint32_t)MIN(delay / BK_MS, UINT32_MAX)});
}

static void
report(const struct job *j, enum bk_hub_outcome_kind kind, int64_t delay)
{
	const struct bk_hub_outcome o = outcome_of(j, kind, delay);

	if (j->topic->sub != NULL && options_of(j->e)->subscriber != NULL &&
	    bk_hub_report(j->topic->sub, &o) == -1)
		run_out_of_memory(j->e->base.run);
}

/* Report a job's last outcome in this process, and free the job. Unless the kind
 * is BK_OUTCOME_DONE, the message stays unacknowledged. */
static void
job_end(struct job *j, enum bk_hub_outcome_kind kind, int64_t delay)
{
	struct exec *e = j->e;
	struct topic *t = j->topic;
	const struct bk_hub_outcome o = outcome_of(j, kind, delay);
	uint64_t position = 0;

	if (e->base.run->worker == NULL)
		report(j, kind, delay);
	job_free(j);
	if (kind == BK_OUTCOME_DONE || e->base.run->worker != NULL)
		position = ack_tracker_finish(&t->tracker, o.id);
	if (e->base.run->worker != NULL)
		worker_conclude(t, &o);
	else if (position != 0)
		topic_consume(t, position);
	if (takes_more(e, t) &&
	    (kind == BK_OUTCOME_DONE || e->base.run->worker != NULL))
		topic_resume(t);
	check_finished(e);
}

/* The functions below retry jobs and publish messages to the dead-letter
 * topic. */

/* Keep a job in this process, and retry it after `delay`. */
static void
pause_job(struct job *j, int64_t delay)
{
	set_state(j, PAUSED);
	if (j->e->dropping) {
		job_end(j, BK_OUTCOME_RETURNED, 0);
	} else if (!start_timer(j, delay)) {
		run_out_of_memory(j->e->base.run);
	} else if (takes_more(j->e, j->topic)) {
		topic_resume(j->topic);
	}
}

/* Retry a job after `delay`: through the hub if other workers may take it, and
 * otherwise in this process. */
static void
retry(struct job *j, enum bk_hub_outcome_kind kind, int64_t delay)
{
	if (j->e->base.run->worker != NULL &&
	    bk_hub_keeps_jobs(j->topic->sub)) {
		job_end(j, kind, delay);
		return;
	}
	if (kind == BK_OUTCOME_FAILED)
		report(j, keeps_order(j->e) ? BK_OUTCOME_TRIED : kind, delay);
	pause_job(j, delay);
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

/* Free a job that another consumer may have now. */
static void
skip(struct job *j, enum assignment assignment)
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

/* Return true if a job may start a try or publish its dead letter now. Otherwise
 * the job has been postponed or freed. */
static bool
may_proceed(struct job *j)
{
	enum assignment assignment =
	    assignment_check(j->topic, j->message.id, &j->attachment);

	if (assignment == ASSIGNMENT_UNKNOWN)
		retry_after_error(j, RECONNECT_POLL_MAX);
	else if (assignment != ASSIGNMENT_HELD)
		skip(j, assignment);
	return (assignment == ASSIGNMENT_HELD);
}

/* Describe the result of a job's last try. */
static void
describe(const struct job *j, char *text, size_t size)
{
	if (j->status == -1)
		(void)snprintf(text, size, "%s",
		    j->suspect ? "its consumer died" : "result unknown");
	else if (j->e->reader == NULL)
		command_describe(&j->command, text, size);
	else
		(void)snprintf(text, size, "%s by the reader",
		    j->status == EX_DATAERR ? "rejected" : "handed back");
}

static void
dead_letter_failed(struct job *j, const char *why)
{
	dead_letter_log_error(&j->e->dead_letters, j->topic, j->message.id,
	    why);
	retry_after_error(j, RETRY_DELAY_MAX);
}

static void
on_retained(void *arg, enum bk_status status,
    const struct bk_hub_response *response)
{
	struct job *j = arg;
	char reason[64];

	(void)response;
	assert(j->state == DEAD_LETTER);
	if (!may_proceed(j))
		return;
	describe(j, reason, sizeof(reason));
	if (status != BK_OK)
		dead_letter_failed(j, bk_status_text(status));
	else if (dead_letter_publish(j->topic, &j->message, reason, j) == 0)
		return;
	else if (errno == EAGAIN)
		retry_after_error(j, RETRY_DELAY_MAX);
	else
		dead_letter_failed(j, strerror(errno));
}

static void
start_dead_letter(struct job *j)
{
	j->dead = true;
	set_state(j, DEAD_LETTER);
	if (dead_letter_stays(j->topic, &j->message))
		job_end(j, BK_OUTCOME_DONE, 0);
	else if (may_proceed(j) &&
	    dead_letter_retain(j->e->base.run, on_retained, j) == -1)
		dead_letter_failed(j, strerror(errno));
}

void
jobs_published(void *arg, void *tag, enum bk_status status, uint64_t id)
{
	struct job *j = tag;
	char result[64];

	(void)arg;
	(void)id;
	assert(j->state == DEAD_LETTER);
	if (status != BK_OK) {
		dead_letter_failed(j, bk_status_text(status));
		return;
	}
	describe(j, result, sizeof(result));
	dead_letter_log_move(&j->e->dead_letters, j->topic, j->message.id,
	    j->tries, result);
	job_end(j, BK_OUTCOME_DONE, 0);
}

/* Return whether a job's message belongs in the dead-letter topic. */
static bool
is_dead(const struct job *j)
{
	int64_t max = options_of(j->e)->max_tries;

	return ((j->status == EX_DATAERR || (max != 0 && j->tries >= max)) &&
	    dead_letter_allowed(&j->e->dead_letters, j->topic));
}

/* The functions below apply the slowdown. */

static void
pause_tries(struct exec *e, int64_t time)
{
	e->base.run->slowdown.paused = true;
	bk_timer_set(e->pause_timer, time);
}

static void
pause_if_slowed(struct exec *e)
{
	const struct slowdown *s = &e->base.run->slowdown;

	if (slowdown_is_active(s))
		pause_tries(e,
		    slowdown_pause(s, options_of(e)->max_tries,
			bk_clock_now()));
}

static void
on_pause_over(void *arg)
{
	struct exec *e = arg;

	e->base.run->slowdown.paused = false;
	run_wake_worker(e->base.run);
	run_ready(e);
}

/* A rejection is the job's own failure, whatever the other jobs do. */
static void
slow_down_after(const struct job *j)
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
	pause_if_slowed(e);
}

/* Put off a retry that the slowdown does not allow yet, and return true. The job then
 * leaves its slot to an untried one. */
static bool
postpone_retry(struct job *j)
{
	struct exec *e = j->e;
	int64_t wait = slowdown_retry_wait(&e->base.run->slowdown, j->tries,
	    options_of(e)->max_tries, bk_clock_now());

	if (wait == 0)
		return (false);
	if (e->base.run->worker != NULL)
		pause_tries(e, HAND_BACK_PAUSE);
	retry(j, BK_OUTCOME_RETURNED, wait);
	return (true);
}

/* The functions below start tries and handle their results. */

/* Return the delay after a message has failed `tries` times. */
static int64_t
retry_delay(const struct options *o, uint32_t tries)
{
	int64_t delay = o->once ? 0 : o->delay_first;

	for (; tries > 1 && delay > 0 && delay < o->delay_max; tries--)
		delay = delay > o->delay_max / 2 ? o->delay_max : 2 * delay;
	return (delay);
}

static void
fail(struct job *j)
{
	struct exec *e = j->e;
	int64_t delay = retry_delay(options_of(e), ++j->tries);
	char what[64];

	j->delivery++;
	account(j, -1);
	j->suspect = false;
	account(j, 1);
	slow_down_after(j);
	if (is_dead(j)) {
		report(j, BK_OUTCOME_TRIED, 0);
		start_dead_letter(j);
		return;
	}
	if (assignment_is_lost(j->topic, j->message.id) && !e->dropping) {
		skip(j, ASSIGNMENT_LOST);
		return;
	}
	describe(j, what, sizeof(what));
	if (!e->dropping && j->status != EX_TEMPFAIL)
		bk_log_ratelimited(&e->failures, bk_clock_now(), BK_LOG_WARNING,
		    "%.*s: message %llu: %s%s%s%s; retrying in %.1f s",
		    (int)j->topic->len, (char *)j->topic->name,
		    (unsigned long long)j->message.id,
		    e->reader == NULL ? "command " : "",
		    e->reader == NULL ? options_of(e)->command[0] : "",
		    e->reader == NULL ? ": " : "", what,
		    (double)delay / (double)BK_SECOND);
	retry(j, BK_OUTCOME_FAILED, delay);
}

/* Acknowledge, give up or retry a job whose try has ended with j->status. During
 * an interruption, only a rejection or a timeout is surely the job's own failure,
 * and the output closes without waiting for a dead letter. */
static void
end_try(struct job *j)
{
	struct exec *e = j->e;

	assert(j->state == RUNNING);
	if (options_of(e)->once) {
		e->dropping = true;
		run_end(e->base.run, j->status);
	}
	if (j->status == 0) {
		slowdown_note_success(&e->base.run->slowdown);
		job_end(j, BK_OUTCOME_DONE, 0);
	} else if (e->finished ||
	    (e->base.run->interrupted && j->status != EX_DATAERR &&
		!j->command.timed_out)) {
		job_end(j, BK_OUTCOME_RETURNED, 0);
	} else {
		fail(j);
	}
	run_ready(e);
}

static void
on_command_ended(struct command *c)
{
	struct job *j = (struct job *)c;

	j->status = command_exit_status(c);
	if ((j->status != 128 + SIGTERM && j->status != 128 + SIGINT &&
		j->status != 128 + SIGHUP) ||
	    !start_timer(j, SIGNAL_DELAY))
		end_try(j);
}

bool
jobs_conclude(struct topic *t, uint64_t id, int status)
{
	struct job **j = ack_tracker_job(t->tracker, id);

	if (j == NULL || *j == NULL || (*j)->state != RUNNING)
		return (false);
	(*j)->status = status;
	end_try(*j);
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

/* Tell the hub that a try is running. `may_return` is false once this process is
 * closing its subscriptions. */
static void
report_start(const struct job *j, bool may_return)
{
	const struct exec *e = j->e;
	const struct options *o = options_of(e);
	bool alone = j->suspect ||
	    (e->reader == NULL ? o->jobs == 1 :
				 o->shared && o->prefs.window == 1);
	int64_t delay = retry_delay(o, j->tries + 1);

	if (o->max_tries != 0 && j->tries + 1 >= o->max_tries)
		delay = may_return ? LAST_TRY_WAIT : 0;
	if (e->reader == NULL || o->max_tries != 0)
		report(j, alone ? BK_OUTCOME_STARTED_ALONE : BK_OUTCOME_STARTED,
		    delay);
}

static void
run_job(struct job *j)
{
	struct exec *e = j->e;
	const struct options *o = options_of(e);
	int error, status;

	assert(j->state == READY && !e->dropping);
	assert(e->nrunning == 0 ||
	    (!j->suspect && (e->reader != NULL || e->nrunning < o->jobs)));
	assert(!e->base.run->slowdown.paused);
	pause_if_slowed(e);
	if (j->tries > 0)
		e->base.run->slowdown.retried = bk_clock_now();
	e->base.run->tries++;
	report_start(j, true);
	if (e->reader == NULL && j->topic->sub != NULL)
		bk_hub_report_now(j->topic->sub);
	set_state(j, RUNNING);
	if ((error = start_try(j)) == 0)
		return;
	status = spawn_exit_status(error);
	if (status != 0)
		bk_log(BK_LOG_ERROR, "%s: %s", o->command[0], strerror(error));
	else
		bk_log_ratelimited(&e->spawn_errors, bk_clock_now(),
		    BK_LOG_ERROR, "%s: %s", o->command[0], strerror(error));
	/* Withdraw the try, and keep the message. */
	report(j, BK_OUTCOME_TRIED, 0);
	retry_after_error(j, RETRY_DELAY_MAX);
	if (status != 0)
		run_abort(e->base.run, status);
}

static void
run_ready(struct exec *e)
{
	const struct job *running;
	struct job *j;

	while (!e->dropping && !e->base.run->slowdown.paused &&
	    (j = TAILQ_FIRST(&e->jobs[READY])) != NULL) {
		if (postpone_retry(j))
			continue;
		running = TAILQ_FIRST(&e->jobs[RUNNING]);
		if (running != NULL && j->suspect && !running->suspect)
			(void)start_timer(j, e->suspect_wait);
		if (running != NULL &&
		    (j->suspect || running->suspect ||
			(e->reader == NULL &&
			    e->nrunning >= options_of(e)->jobs)))
			return;
		if (may_proceed(j))
			run_job(j);
	}
}

static void
on_timer(void *arg)
{
	struct job *j = arg;
	struct exec *e = j->e;

	if (j->state == RUNNING) {
		end_try(j);
	} else if (j->state == READY) {
		retry(j, BK_OUTCOME_RETURNED, e->suspect_wait);
		e->suspect_wait = MIN(2 * e->suspect_wait, SUSPECT_WAIT_MAX);
	} else if (j->dead) {
		start_dead_letter(j);
	} else {
		set_state(j, READY);
	}
	run_ready(e);
}

/* The functions below implement struct destination_ops. */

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
	if (dead_letter_is_echo(t, &j->message) ||
	    dead_letter_is_foreign(&e->dead_letters, t, &j->message)) {
		d->run->left += d->run->left >= 0;
		job_end(j, BK_OUTCOME_DONE, 0);
	} else if (is_dead(j)) {
		/* Ending the run discards the jobs that are READY. */
		set_state(j, DEAD_LETTER);
		if (o->once)
			run_end(d->run, EX_DATAERR);
		start_dead_letter(j);
	}
	run_ready(e);
	return (takes_more(e, t));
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
		report(j, BK_OUTCOME_TRIED, 0);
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
			report(j, BK_OUTCOME_RETURNED, 0);
		else
			report_start(j, false);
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
	    jobs_are_publishing(d) || d->run->slowdown.paused);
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
	bk_timer_free(e->pause_timer);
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
	    (e->pause_timer = bk_timer_new(r->hubs->loop, on_pause_over, e)) ==
		NULL) {
		free(e);
		return (NULL);
	}
	e->base = (struct destination){&ops, r};
	e->suspect_wait = SUSPECT_WAIT;
	for (int state = 0; state < NSTATES; state++)
		TAILQ_INIT(&e->jobs[state]);
	if (r->o->command != NULL)
		e->commands = commands_new(r, on_command_ended);
	else
		e->reader = output_new(r);
	if (e->commands != NULL || e->reader != NULL)
		return (&e->base);
	bk_timer_free(e->pause_timer);
	free(e);
	return (NULL);
}
