/*
 * exec.c - runs a command for each message.
 *
 * Each message becomes a job. The job is COUNTING while the hub is asked how
 * often the message has been tried, READY until fewer than --jobs commands are
 * running, and then RUNNING. If the command exits with status 0, the message is
 * acknowledged. With --dead-letter, the job becomes DEAD_LETTER if the command
 * exits with status 65 or has failed --max-tries times. The message is then
 * acknowledged once the dead-letter topic has stored it. After any other
 * failure the job is PAUSED for a growing delay and then retried.
 *
 * hub-sub starts a command or publishes a dead letter only while the message is
 * still assigned to this process (see exec_claim.h). It reports each try to the
 * hub before the command starts, so a try counts even if it kills hub-sub. Each
 * topic has at most --jobs jobs at a time, or one with --in-order.
 */
#include "base/log.h"
#include "client/hub/hub_tries.h"
#include "hub-sub/command.h"
#include "hub-sub/dead_letter.h"
#include "hub-sub/exec_claim.h"
#include "hub-sub/print.h"
#include "hub-sub/topic.h"
#include "tool/report/log_ratelimit.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>
#include <sysexits.h>

#define FAILED_MAX ((size_t)48 << 20)
/* While hub-sub is disconnected from the hub, a job waits before it runs its
 * command. This is the longest interval between its checks of the
 * connection. */
#define RECONNECT_POLL_MAX BK_SECOND

enum job_state { COUNTING, READY, RUNNING, PAUSED, DEAD_LETTER, NSTATES };

struct job {
	struct command command; /* must be the first member */
	struct exec *e;
	TAILQ_ENTRY(job) next;
	enum job_state state;
	struct topic *topic;
	struct bk_hub_message message; /* points into `content` */
	/* How often a command was started for this message. */
	uint32_t tries;
	/* How often the hub delivered the message before, or 0 once the hub has
	 * supplied `tries`. It is added to the delivery count that the command
	 * sees. --max-tries ignores it, because a delivery may not have started
	 * a command. */
	uint32_t deliveries;
	/* The value of claim_session() when the message was last known to be
	 * assigned to this process. A different value later means that hub-sub
	 * has resubscribed, and may have lost the message meanwhile. */
	uint32_t session;
	struct bk_timer *timer; /* retry timer; created on first use */
	/* The delays before the job's next retry, in ns. `delay` applies after
	 * the command has failed, and `error_delay` after any other error. */
	int64_t delay, error_delay;
	/* true if the next retry publishes the message to the dead-letter topic
	 * instead of rerunning the command */
	bool dead;
	/* true if the message's last try ran in this process, so that `command`
	 * holds its result; valid only if `dead` is true */
	bool has_result;
	size_t size; /* bytes allocated for this job */
	uint8_t content[];
};
TAILQ_HEAD(jobs, job);

struct exec {
	struct sink sink; /* must be the first member */
	struct jobs jobs[NSTATES];
	size_t bytes[NSTATES]; /* total size of the jobs in each state */
	int64_t nrunning;
	struct commands *commands;
	struct dead_letter_log dead_letters;
	struct bk_log_ratelimit failures, losses, spawn_errors;
	bool warned; /* the user was warned that a hub keeps no try counts */
	bool finishing, finished;
	/* true if waiting jobs are discarded, without acknowledging their
	 * messages */
	bool dropping;
};

static void run_ready(struct exec *e);
static void count_tries(struct job *j);

static const struct options *
options_of(const struct exec *e)
{
	return (e->sink.run->o);
}

/* The functions below manage jobs. A job is one message to be processed. */

/* Tell the hub client how many bytes of messages are waiting for a command, so
 * that it can apply backpressure. The messages of failed jobs are included only
 * if they total more than FAILED_MAX bytes. A few failing topics therefore do
 * not stop delivery for the other topics. */
static void
report_queued(const struct exec *e)
{
	size_t failed = e->bytes[PAUSED] + e->bytes[DEAD_LETTER];

	bk_hub_set_queued(e->sink.run->hubs->hub,
	    e->bytes[COUNTING] + e->bytes[READY] +
		(failed > FAILED_MAX ? failed : 0));
}

/* Add a job to the list for its state, and to that state's totals. */
static void
job_link(struct job *j)
{
	TAILQ_INSERT_TAIL(&j->e->jobs[j->state], j, next);
	j->e->nrunning += j->state == RUNNING;
	j->e->bytes[j->state] += j->size;
	report_queued(j->e);
}

static void
job_unlink(struct job *j)
{
	TAILQ_REMOVE(&j->e->jobs[j->state], j, next);
	j->e->nrunning -= j->state == RUNNING;
	j->e->bytes[j->state] -= j->size;
	report_queued(j->e);
}

static void
set_state(struct job *j, enum job_state state)
{
	job_unlink(j);
	j->state = state;
	job_link(j);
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
	    .state = COUNTING,
	    .topic = t,
	    .message = {.id = m->id, .time_ms = m->time_ms},
	    .deliveries = (uint32_t)delivery_count(d) - 1,
	    .session = claim_session(t),
	    .delay = options_of(e)->delay_first,
	    .error_delay = RETRY_DELAY_FIRST,
	    .size = size};
	p = j->content;
	j->message.body = copy(&p, m->body);
	j->message.region = copy(&p, m->region);
	j->message.header = copy(&p, m->header);
	job_link(j);
	return (j);
}

static void
job_free(struct job *j)
{
	job_unlink(j);
	bk_timer_free(j->timer);
	free(j);
}

static void
check_finished(struct exec *e)
{
	if (!e->finishing || e->finished)
		return;
	/* The shutdown is not complete while any job remains. If jobs are being
	 * discarded, however, do not wait for those that only await their try
	 * count from the hub (COUNTING). */
	for (int state = e->dropping ? READY : COUNTING; state < NSTATES;
	     state++)
		if (!TAILQ_EMPTY(&e->jobs[state]))
			return;
	e->finished = true;
	run_finished(e->sink.run);
}

/* Free a finished job, and resume delivery from its topic if that was
 * paused. */
static void
job_end(struct job *j)
{
	struct exec *e = j->e;
	struct topic *t = j->topic;

	job_free(j);
	t->busy--;
	topic_resume(t);
	check_finished(e);
}

static void
acknowledge(struct job *j)
{
	(void)topic_acknowledge(j->topic, j->message.id);
	job_end(j);
}

/* The functions below retry jobs and publish messages to the dead-letter
 * topic. */

static void start_dead_letter(struct job *j);

static void
on_retry_timer(void *arg)
{
	struct job *j = arg;

	if (j->dead) {
		start_dead_letter(j);
		return;
	}
	set_state(j, READY);
	run_ready(j->e);
}

/* Schedule a job's retry in *delay ns. Then double *delay for the next retry,
 * up to `max`. */
static void
pause_job(struct job *j, int64_t *delay, int64_t max)
{
	struct exec *e = j->e;

	if (j->timer == NULL)
		j->timer =
		    bk_timer_new(e->sink.run->hubs->loop, on_retry_timer, j);
	if (e->dropping || j->timer == NULL) {
		/* Discard the job. Its message stays unacknowledged, so the hub
		 * will deliver it to the next consumer. */
		job_free(j);
		check_finished(e);
		return;
	}
	set_state(j, PAUSED);
	bk_timer_set(j->timer, *delay);
	*delay = *delay > max / 2 ? max : 2 * *delay;
}

/* Retry a job that could not start its command or publish its dead letter. */
static void
retry_after_error(struct job *j)
{
	pause_job(j, &j->error_delay, RETRY_DELAY_MAX);
}

/* Return true if a job may start its command or publish its dead letter now.
 * Otherwise the job has been postponed or freed. */
static bool
may_proceed(struct job *j)
{
	struct topic *t = j->topic;
	enum claim claim = claim_check(t, j->message.id, &j->session);

	if (claim == CLAIM_HELD || (claim == CLAIM_RENEWED && j->dead))
		return (true);
	if (claim == CLAIM_RENEWED) {
		t->untried = 0;
		set_state(j, COUNTING);
		count_tries(j);
	} else if (claim == CLAIM_UNKNOWN) {
		pause_job(j, &j->error_delay, RECONNECT_POLL_MAX);
	} else {
		bk_log_ratelimited(&j->e->losses, bk_clock_now(),
		    BK_LOG_WARNING,
		    "%.*s: message %llu: skipped, because another consumer "
		    "may have received the message while this process was "
		    "disconnected; the hub will deliver it again unless it "
		    "was acknowledged",
		    (int)t->len, (char *)t->name,
		    (unsigned long long)j->message.id);
		if (claim == CLAIM_CONSUMED)
			(void)topic_acknowledge(t, j->message.id);
		else
			claim_forget(t, j->message.id);
		job_end(j);
	}
	return (false);
}

static void
dead_letter_failed(struct job *j, const char *why)
{
	dead_letter_log_error(&j->e->dead_letters, j->topic, j->message.id,
	    why);
	retry_after_error(j);
}

static void
on_retained(void *arg, enum bk_status status,
    const struct bk_hub_response *response)
{
	struct job *j = arg;

	(void)response;
	if (!may_proceed(j))
		return;
	if (status != BK_OK)
		dead_letter_failed(j, bk_status_text(status));
	else if (dead_letter_publish(j->topic, &j->message, j) == 0)
		return;
	else if (errno == EAGAIN)
		retry_after_error(j);
	else
		dead_letter_failed(j, strerror(errno));
}

static void
start_dead_letter(struct job *j)
{
	j->dead = true;
	set_state(j, DEAD_LETTER);
	if (may_proceed(j) &&
	    dead_letter_retain(j->e->sink.run, on_retained, j) == -1)
		dead_letter_failed(j, strerror(errno));
}

void
exec_published(void *arg, void *tag, enum bk_status status, uint64_t id)
{
	struct job *j = tag;
	char result[64] = "result unknown";

	(void)arg;
	(void)id;
	if (status != BK_OK) {
		dead_letter_failed(j, bk_status_text(status));
		return;
	}
	if (j->has_result)
		command_describe(&j->command, result, sizeof(result));
	dead_letter_log_move(&j->e->dead_letters, j->topic, j->message.id,
	    j->tries, result);
	acknowledge(j);
}

/* The functions below count how often a command was run for a message, for
 * --max-tries. */

/* Return whether a job's message belongs in the dead-letter topic. `rejected` is
 * true if its command has just exited with status 65. */
static bool
is_dead(const struct job *j, bool rejected)
{
	int64_t max = options_of(j->e)->max_tries;

	return ((rejected || (max != 0 && j->tries >= max)) &&
	    dead_letter_allowed(&j->e->dead_letters, j->topic));
}

/* Store a message's try count in the hub. If `now` is true, write the request
 * to the socket before returning. */
static void
store_tries(const struct job *j, uint32_t tries, bool now)
{
	if (options_of(j->e)->subscriber != NULL && j->topic->sub != NULL)
		bk_hub_tries_set(j->topic->sub, j->message.id, tries, now);
}

/* Make a job READY although the hub cannot report how often its message was
 * tried. Only the tries of this process then count towards --max-tries. */
static void
count_locally(struct job *j)
{
	struct exec *e = j->e;

	if (options_of(e)->max_tries != 0 && !e->warned)
		bk_log(BK_LOG_WARNING,
		    "%.*s: the hub does not store try counts, so --max-tries "
		    "counts only the tries of this process; upgrade all hubs",
		    (int)j->topic->len, (char *)j->topic->name);
	e->warned = true;
	set_state(j, READY);
}

static void
on_tries(void *arg, enum bk_status status,
    const struct bk_hub_response *response)
{
	struct job *j = arg;
	struct exec *e = j->e;
	struct bk_hub_tries tries;

	if (e->dropping) {
		job_free(j);
	} else if (status == BK_EUNREACHABLE || status == BK_EOUTCOME) {
		count_tries(j);
	} else if (status != BK_OK || !bk_hub_tries_decode(response, &tries)) {
		count_locally(j);
	} else {
		j->topic->untried = tries.end;
		j->tries = MAX(j->tries, tries.count);
		j->deliveries = 0;
		if (!is_dead(j, false)) {
			set_state(j, READY);
		} else {
			if (options_of(e)->once)
				run_end(e->sink.run, EX_DATAERR);
			start_dead_letter(j);
		}
	}
	run_ready(e);
	check_finished(e);
}

/* Ask the hub how often a command was already tried for a job's message. Skip
 * the query and make the job READY if the count must be 0, because this is the
 * first delivery and the id is at least topic->untried. With --shared, that
 * shortcut is not used, because other processes update the counts too. */
static void
count_tries(struct job *j)
{
	const struct options *o = options_of(j->e);
	const struct topic *t = j->topic;

	if (o->subscriber == NULL || t->sub == NULL) {
		set_state(j, READY);
	} else if (bk_hub_tries_unsupported(t->sub)) {
		count_locally(j);
	} else if (!o->shared && j->deliveries == 0 && t->untried != 0 &&
	    j->message.id >= t->untried) {
		set_state(j, READY);
	} else if (bk_hub_tries_query(t->sub, j->message.id, on_tries, j) ==
	    -1) {
		set_state(j, READY);
		run_out_of_memory(j->e->sink.run);
	}
}

/* The functions below start commands and handle their results. */

static void
log_failure(struct job *j)
{
	char what[64];

	command_describe(&j->command, what, sizeof(what));
	bk_log_ratelimited(&j->e->failures, bk_clock_now(), BK_LOG_WARNING,
	    "%.*s: message %llu: command %s: %s; retrying in %.1f s",
	    (int)j->topic->len, (char *)j->topic->name,
	    (unsigned long long)j->message.id, options_of(j->e)->command[0],
	    what, (double)j->delay / (double)BK_SECOND);
}

/* Acknowledge, dead-letter or retry a job's message, depending on how its
 * command ended. */
static void
on_command_ended(struct command *c)
{
	struct job *j = (struct job *)c;
	struct exec *e = j->e;
	const struct options *o = options_of(e);
	int code = command_exit_status(c);

	if (o->once) {
		e->dropping = true;
		run_end(e->sink.run, code);
	}
	if (code == 0) {
		/* Reset the try count. Until all earlier messages are
		 * acknowledged, the hub may deliver this message again, and its
		 * past tries must not then count towards --max-tries. */
		store_tries(j, 0, false);
		acknowledge(j);
	} else if (is_dead(j, code == EX_DATAERR)) {
		j->has_result = true;
		start_dead_letter(j);
	} else if (!e->dropping && claim_is_lost(j->topic, j->message.id)) {
		/* Another process may have the message now. Make the job READY,
		 * so that run_ready() discards it without a retry. */
		set_state(j, READY);
	} else {
		if (!e->dropping && code != EX_TEMPFAIL)
			log_failure(j);
		pause_job(j, &j->delay, o->delay_max);
	}
	run_ready(e);
}

/* Start a job's command. Return 0 or an errno value. */
static int
start_command(struct job *j)
{
	const struct bk_hub_response d = {.message = j->message,
	    .delivery = j->deliveries + j->tries + 1};
	struct command_input input = {.topic = topic_name(j->topic),
	    .region = j->message.region,
	    .header = j->message.header,
	    .id = j->message.id,
	    .delivery = d.delivery};
	struct bk_buf text = {0};
	int error = ENOMEM;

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

static void
run_job(struct job *j)
{
	struct exec *e = j->e;
	const char *program = options_of(e)->command[0];
	int error, status;

	store_tries(j, j->tries + 1, true);
	if ((error = start_command(j)) == 0) {
		j->tries++;
		set_state(j, RUNNING);
		return;
	}
	store_tries(j, j->tries, false);
	status = spawn_exit_status(error);
	if (status != 0)
		bk_log(BK_LOG_ERROR, "%s: %s", program, strerror(error));
	else
		bk_log_ratelimited(&e->spawn_errors, bk_clock_now(),
		    BK_LOG_ERROR, "%s: %s", program, strerror(error));
	retry_after_error(j);
	if (status != 0)
		run_abort(e->sink.run, status);
}

static void
run_ready(struct exec *e)
{
	struct job *j;

	while (!e->dropping && e->nrunning < options_of(e)->jobs &&
	    (j = TAILQ_FIRST(&e->jobs[READY])) != NULL)
		if (may_proceed(j))
			run_job(j);
}

/* The functions below implement struct sink_ops for running commands. */

static bool
accept_message(struct sink *s, struct topic *t,
    const struct bk_hub_response *delivery)
{
	struct exec *e = (struct exec *)s;
	const struct options *o = options_of(e);
	struct job *j;

	if (ack_tracker_add(&t->tracker, delivery->message.id) == -1 ||
	    (j = job_new(e, t, delivery)) == NULL) {
		run_out_of_memory(s->run);
		return (false);
	}
	t->busy++;
	count_tries(j);
	run_ready(e);
	return (t->busy < (o->in_order ? 1 : o->jobs));
}

static void
free_jobs(struct exec *e, enum job_state state)
{
	struct job *j;

	while ((j = TAILQ_FIRST(&e->jobs[state])) != NULL)
		job_free(j);
}

static void
finish(struct sink *s, bool all)
{
	struct exec *e = (struct exec *)s;

	e->finishing = true;
	e->dropping |= !all;
	if (e->dropping) {
		free_jobs(e, READY);
		free_jobs(e, PAUSED);
	}
	check_finished(e);
}

static void
exec_free(struct sink *s)
{
	struct exec *e = (struct exec *)s;

	commands_free(e->commands);
	for (enum job_state state = COUNTING; state < NSTATES; state++)
		free_jobs(e, state);
	free(e);
}

static const struct sink_ops ops = {
    .take = accept_message,
    .finish = finish,
    .free = exec_free,
};

struct sink *
exec_new(struct run *r)
{
	struct exec *e = calloc(1, sizeof(*e));

	if (e == NULL)
		return (NULL);
	e->sink = (struct sink){&ops, r};
	for (int state = 0; state < NSTATES; state++)
		TAILQ_INIT(&e->jobs[state]);
	e->commands = commands_new(r, on_command_ended);
	if (e->commands != NULL)
		return (&e->sink);
	free(e);
	return (NULL);
}
