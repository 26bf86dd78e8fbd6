/*
 * exec.c - runs a command for each message.
 *
 * Each message becomes a job. The job is READY until fewer than --jobs commands
 * are running, and is then RUNNING. If the command exits with status 0, the
 * message is acknowledged. With --dead-letter, status 65 makes the job
 * DEAD_LETTER, and the message is acknowledged once the dead-letter topic has
 * stored it. After any other status the job is PAUSED for a growing delay and
 * then retried.
 *
 * Each topic has at most --jobs jobs at a time, or one with --in-order.
 */
#include "base/log.h"
#include "client/hub/hub_encrypt.h"
#include "hub-sub/print.h"
#include "hub-sub/spawn.h"
#include "tool/report/log_ratelimit.h"

#include <errno.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/wait.h>
#include <sysexits.h>

#define PAUSE_FIRST (200 * BK_MS)
#define PAUSE_MAX (60 * BK_SECOND)
#define FAILED_MAX ((size_t)48 << 20)
#define DEAD_LETTER_SUBSCRIBER "dead-letter"

struct exec;

enum job_state { READY, RUNNING, PAUSED, DEAD_LETTER };

struct job {
	struct exec *e;
	TAILQ_ENTRY(job) next;
	enum job_state state;
	struct topic *topic;
	struct command_input input;
	struct bk_bytes body; /* message body, kept only with --dead-letter */
	pid_t pid;
	struct bk_timer *timer; /* retry timer; created on first use */
	int64_t pause;
	/* true if the next retry publishes the message to the dead-letter topic
	 * instead of rerunning the command */
	bool dead;
	size_t size; /* bytes allocated for this job */
	uint8_t content[];
};
TAILQ_HEAD(jobs, job);

struct exec {
	struct sink sink; /* must be the first member */
	struct jobs ready, running, others;
	int64_t nrunning;
	size_t
	    bytes[DEAD_LETTER + 1]; /* total size of the jobs in each state */
	struct bk_signal *child;
	struct bk_log_ratelimit failures, dead_letter_errors, spawn_errors;
	bool finishing, finished;
	/* true if waiting jobs are discarded, without acknowledging their
	 * messages */
	bool dropping;
};

static void run_ready(struct exec *e);

static const struct options *
options_of(const struct exec *e)
{
	return (e->sink.run->o);
}

/* The functions below manage jobs. A job is one message to be processed. */

static struct jobs *
list_of(struct job *j)
{
	if (j->state == READY)
		return (&j->e->ready);
	return (j->state == RUNNING ? &j->e->running : &j->e->others);
}

/* Tell the hub client how many bytes wait for a command. Failed jobs count only
 * above FAILED_MAX, so that a few failing topics do not stop the others. */
static void
report_queued(const struct exec *e)
{
	size_t failed = e->bytes[PAUSED] + e->bytes[DEAD_LETTER];

	bk_hub_set_queued(e->sink.run->hubs->hub,
	    e->bytes[READY] + (failed > FAILED_MAX ? failed : 0));
}

/* Add a job to the list and the totals of its state. */
static void
job_link(struct job *j)
{
	TAILQ_INSERT_TAIL(list_of(j), j, next);
	j->e->nrunning += j->state == RUNNING;
	j->e->bytes[j->state] += j->size;
	report_queued(j->e);
}

static void
job_unlink(struct job *j)
{
	TAILQ_REMOVE(list_of(j), j, next);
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
job_new(struct exec *e, struct topic *t, const struct bk_hub_response *d,
    struct bk_bytes text)
{
	const struct bk_hub_message *m = &d->message;
	struct bk_bytes body = m->body;
	struct job *j;
	uint8_t *p;

	if (options_of(e)->dead_letter == NULL)
		body.len = 0;
	j = malloc(
	    sizeof(*j) + text.len + m->region.len + m->header.len + body.len);
	if (j == NULL)
		return (NULL);
	*j = (struct job){.e = e, .topic = t, .pause = PAUSE_FIRST};
	p = j->content;
	j->input = (struct command_input){
	    .text = copy(&p, text),
	    .topic = topic_name(t),
	    .region = copy(&p, m->region),
	    .header = copy(&p, m->header),
	    .id = m->id,
	    .delivery = delivery_count(d),
	};
	j->body = copy(&p, body);
	j->size = (size_t)(p - (uint8_t *)j);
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
	if (!e->finishing || e->finished || e->nrunning > 0 ||
	    !TAILQ_EMPTY(&e->ready) || !TAILQ_EMPTY(&e->others))
		return;
	e->finished = true;
	run_finished(e->sink.run);
}

static void
acknowledge(struct job *j)
{
	struct exec *e = j->e;
	struct topic *t = j->topic;

	(void)topic_acknowledge(t, j->input.id);
	job_free(j);
	t->busy--;
	topic_resume(t);
	run_ready(e);
	check_finished(e);
}

/* The functions below retry failed commands and publish messages to the
 * dead-letter topic. */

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

static void
try_later(struct job *j)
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
	bk_timer_set(j->timer, j->pause);
	j->pause = j->pause > PAUSE_MAX / 2 ? PAUSE_MAX : 2 * j->pause;
}

/* Encode the header of a message for the dead-letter topic. The header has the
 * original properties, topic and id. With --seal, it also marks the body as
 * encrypted. The original properties are left out if they might make the header
 * too large. */

static int
encode_dead_letter_header(struct job *j, struct bk_buf *header)
{
	struct bk_bytes properties = bk_hub_properties(j->input.header);
	char id[24];
	struct bk_buf map = {0};
	int r;

	(void)snprintf(id, sizeof(id), "%llu", (unsigned long long)j->input.id);
	if (properties.len + BK_TOPIC_MAX + 100 > BK_HUB_HEADER_MAX)
		properties.len = 0;
	r = bk_buf_put(&map, properties.data, properties.len);
	if (r == 0)
		r = bk_hub_map_put(&map, bk_text_bytes("dead-topic"),
		    j->input.topic);
	if (r == 0)
		r = bk_hub_map_put(&map, bk_text_bytes("dead-id"),
		    bk_text_bytes(id));
	if (r == 0)
		r = bk_hub_header_put(header, bk_buf_content(&map));
	if (r == 0 && options_of(j->e)->keyring != NULL)
		r = bk_hub_header_put_encrypted(header);
	bk_buf_fini(&map);
	return (r);
}

static int
publish_dead_letter(struct job *j)
{
	const struct options *o = options_of(j->e);
	struct bk_bytes topic = bk_text_bytes(o->dead_letter);
	struct bk_bytes body = j->body, all;
	struct bk_buf header = {0};
	int r;

	r = encode_dead_letter_header(j, &header);
	all = bk_buf_content(&header);
	if (r == 0 && o->keyring != NULL)
		r = bk_hub_encrypt(o->keyring, topic, all, &body);
	if (r == 0)
		r = bk_hub_publish(j->e->sink.run->hubs->hub, topic, body, all,
		    j);
	bk_buf_fini(&header);
	return (r);
}

static void
dead_letter_failed(struct job *j, const char *why)
{
	bk_log_ratelimited(&j->e->dead_letter_errors, bk_clock_now(),
	    BK_LOG_ERROR,
	    "cannot publish to dead-letter topic %s: %s; message %llu "
	    "from topic %.*s stays unacknowledged",
	    options_of(j->e)->dead_letter, why, (unsigned long long)j->input.id,
	    (int)j->topic->len, (char *)j->topic->name);
	try_later(j);
}

static void
on_retained(void *arg, enum bk_status status,
    const struct bk_hub_response *response)
{
	struct job *j = arg;

	(void)response;
	if (status != BK_OK)
		dead_letter_failed(j, bk_status_text(status));
	else if (publish_dead_letter(j) == 0)
		return;
	else if (errno == EAGAIN)
		try_later(j);
	else
		dead_letter_failed(j, strerror(errno));
}

/* Make sure that the dead-letter topic has a subscription, and then publish the
 * message there. Without a subscription the hub may discard the message. The
 * check is repeated for every message, because an operator may delete that
 * subscription while hub-sub runs. */
static void
start_dead_letter(struct job *j)
{
	j->dead = true;
	if (bk_hub_retain(j->e->sink.run->hubs->hub,
		bk_text_bytes(options_of(j->e)->dead_letter),
		bk_text_bytes(DEAD_LETTER_SUBSCRIBER), on_retained, j) == 0)
		set_state(j, DEAD_LETTER);
	else
		dead_letter_failed(j, strerror(errno));
}

void
exec_published(void *arg, void *tag, enum bk_status status, uint64_t id)
{
	struct job *j = tag;

	(void)arg;
	(void)id;
	if (status == BK_OK)
		acknowledge(j);
	else
		dead_letter_failed(j, bk_status_text(status));
}

/* The functions below start commands and collect their exit status. */

static void
log_failure(struct job *j, const char *what, int number)
{
	bk_log_ratelimited(&j->e->failures, bk_clock_now(), BK_LOG_WARNING,
	    "%.*s: message %llu: command %s: %s %d; retrying in %.1f s",
	    (int)j->topic->len, (char *)j->topic->name,
	    (unsigned long long)j->input.id, options_of(j->e)->command[0], what,
	    number, (double)j->pause / (double)BK_SECOND);
}

/* Return whether a message may be sent to the dead-letter topic. A message that
 * came from that topic may not, because it would loop forever. */
static bool
may_dead_letter(const struct job *j)
{
	const char *dead = options_of(j->e)->dead_letter;

	return (dead != NULL &&
	    !bk_bytes_equal(topic_name(j->topic), bk_text_bytes(dead)));
}

/* Acknowledge, dead-letter or retry a job's message, depending on how its
 * command ended. `status` comes from waitpid(). */
static void
on_command_exit(struct job *j, int status)
{
	struct exec *e = j->e;
	const struct options *o = options_of(e);
	int code =
	    WIFEXITED(status) ? WEXITSTATUS(status) : 128 + WTERMSIG(status);

	j->input.delivery++;
	if (o->once) {
		e->dropping = true;
		run_end(e->sink.run, code);
	}
	if (code == 0)
		acknowledge(j);
	else if (code == EX_DATAERR && may_dead_letter(j))
		start_dead_letter(j);
	else {
		if (!e->dropping && code != EX_TEMPFAIL)
			log_failure(j,
			    WIFEXITED(status) ? "exit status" :
						"killed by signal",
			    WIFEXITED(status) ? code : WTERMSIG(status));
		try_later(j);
	}
	run_ready(e);
}

static void
on_child(void *arg, int signo)
{
	struct exec *e = arg;
	struct job *j, *next;
	int status;

	(void)signo;
	TAILQ_FOREACH_SAFE(j, &e->running, next, next)
		if (waitpid(j->pid, &status, WNOHANG) == j->pid)
			on_command_exit(j, status);
}

static void
run_job(struct job *j)
{
	struct exec *e = j->e;
	char *const *command = options_of(e)->command;
	int error, status;

	j->pid = spawn(command, &j->input);
	if (j->pid != -1) {
		set_state(j, RUNNING);
		return;
	}
	error = errno;
	status = spawn_exit_status(error);
	if (status != 0)
		bk_log(BK_LOG_ERROR, "%s: %s", command[0], strerror(error));
	else
		bk_log_ratelimited(&e->spawn_errors, bk_clock_now(),
		    BK_LOG_ERROR, "%s: %s", command[0], strerror(error));
	e->dropping |= status != 0;
	try_later(j);
	if (status != 0)
		run_end(e->sink.run, status);
}

static void
run_ready(struct exec *e)
{
	struct job *j;

	while (!e->dropping && e->nrunning < options_of(e)->jobs &&
	    (j = TAILQ_FIRST(&e->ready)) != NULL)
		run_job(j);
}

/* The functions below implement struct sink_ops for running commands. */

static bool
accept_message(struct sink *s, struct topic *t,
    const struct bk_hub_response *delivery)
{
	struct exec *e = (struct exec *)s;
	const struct options *o = options_of(e);
	struct bk_buf text = {0};
	struct job *j = NULL;

	if (print_message(o, t, delivery, &text) == 0 &&
	    ack_tracker_add(&t->tracker, delivery->message.id) == 0)
		j = job_new(e, t, delivery, bk_buf_content(&text));
	bk_buf_fini(&text);
	if (j == NULL) {
		bk_log(BK_LOG_ERROR, "%s", strerror(ENOMEM));
		run_end(s->run, EX_OSERR);
		return (false);
	}
	t->busy++;
	run_ready(e);
	return (t->busy < (o->in_order ? 1 : o->jobs));
}

static void
drop_jobs(struct jobs *jobs)
{
	struct job *j, *next;

	TAILQ_FOREACH_SAFE(j, jobs, next, next)
		if (j->state != DEAD_LETTER)
			job_free(j);
}

static void
finish(struct sink *s, bool all)
{
	struct exec *e = (struct exec *)s;

	e->finishing = true;
	e->dropping |= !all;
	if (e->dropping) {
		drop_jobs(&e->ready);
		drop_jobs(&e->others);
	}
	check_finished(e);
}

static void
exec_free(struct sink *s)
{
	struct exec *e = (struct exec *)s;
	struct job *j;

	while ((j = TAILQ_FIRST(&e->ready)) != NULL ||
	    (j = TAILQ_FIRST(&e->running)) != NULL ||
	    (j = TAILQ_FIRST(&e->others)) != NULL)
		job_free(j);
	bk_signal_free(e->child);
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
	TAILQ_INIT(&e->ready);
	TAILQ_INIT(&e->running);
	TAILQ_INIT(&e->others);
	e->child = bk_signal_new(r->hubs->loop, SIGCHLD, on_child, e);
	if (e->child != NULL)
		return (&e->sink);
	free(e);
	return (NULL);
}
