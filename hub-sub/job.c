/* job.c - creates and ends jobs, and keeps the totals of each state. */
#include "hub-sub/jobs_impl.h"

#include "client/hub/hub_consumer.h"
#include "hub-sub/print.h"
#include "hub-sub/state.h"
#include "hub-sub/topic.h"
#include "hub-sub/worker.h"

#include <assert.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>

#define FAILED_MAX ((size_t)48 << 20)

/* Return whether a job counts against the limit of its topic. Unless the order is kept, a
 * retry does not, or else bad jobs could keep new ones from arriving. */
static bool
holds_back(const struct job *j)
{
	return (keeps_order(j->e) || j->state == READY ||
	    (j->state == RUNNING && j->tries == 0) ||
	    (j->state == DEAD_LETTER && j->tries <= 1));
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
	e->nretrying += j->state == RUNNING && j->tries > 0 ? sign : 0;
	r->suspects += j->suspect && j->state <= RUNNING ? sign : 0;
	j->topic->njobs += holds_back(j) ? sign : 0;
	assert(e->nrunning >= 0 && r->suspects >= 0 && j->topic->njobs >= 0);
	failed = e->bytes[PAUSED] + e->bytes[DUE] + e->bytes[HELD_BACK] +
	    e->bytes[DEAD_LETTER];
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

void
job_set_state(struct job *j, enum job_state state)
{
	job_unlink(j);
	j->state = state;
	job_link(j);
	bk_timer_free(j->timer);
	j->timer = NULL;
}

void
job_end_wait(struct job *j)
{
	job_set_state(j, j->tries > 0 && !j->suspect ? DUE : READY);
}

void
job_count_failure(struct job *j)
{
	account(j, -1);
	j->tries++;
	j->delivery++;
	j->suspect = false;
	account(j, 1);
}

bool
job_start_timer(struct job *j, int64_t delay)
{
	if (j->timer == NULL &&
	    (j->timer = bk_timer_new(j->e->base.run->hubs->loop, j->e->on_timer,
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

struct job *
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

void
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

bool
jobs_accept_more(const struct exec *e, const struct topic *t)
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

void
job_report(const struct job *j, enum bk_hub_outcome_kind kind, int64_t delay)
{
	const struct bk_hub_outcome o = outcome_of(j, kind, delay);

	if (j->topic->sub != NULL && options_of(j->e)->subscriber != NULL &&
	    bk_hub_report(j->topic->sub, &o) == -1)
		run_out_of_memory(j->e->base.run);
}

void
job_end(struct job *j, enum bk_hub_outcome_kind kind, int64_t delay)
{
	struct exec *e = j->e;
	struct topic *t = j->topic;
	const struct bk_hub_outcome o = outcome_of(j, kind, delay);
	uint64_t position = 0;

	if (e->base.run->worker == NULL)
		job_report(j, kind, delay);
	job_free(j);
	if (kind == BK_OUTCOME_DONE || e->base.run->worker != NULL)
		position = ack_tracker_finish(&t->tracker, o.id);
	if (e->base.run->worker != NULL)
		worker_conclude(t, &o);
	else if (position != 0)
		topic_consume(t, position);
	if (jobs_accept_more(e, t) &&
	    (kind == BK_OUTCOME_DONE || e->base.run->worker != NULL))
		topic_resume(t);
	e->on_job_ended(e);
}
