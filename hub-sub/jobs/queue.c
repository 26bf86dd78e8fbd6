/* queue.c - stores the jobs, and keeps the totals of each state. */
#include "hub-sub/jobs/jobs_impl.h"

#include "hub-sub/print/output.h"
#include "hub-sub/print/print.h"

#include <assert.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>

#define FAILED_MAX ((size_t)48 << 20)

/* The state that this file keeps for each topic. */
struct job_topic {
	int njobs; /* the jobs that hold back the topic's later messages */
};

void
queue_init(struct jobs *all)
{
	for (int state = 0; state < NSTATES; state++)
		TAILQ_INIT(&all->queue[state]);
	for (int rank = 0; rank <= RANK_MAX; rank++)
		TAILQ_INIT(&all->ranks[rank]);
	all->topic_key = session_reserve_topic_data(all->base.session,
	    sizeof(struct job_topic));
}

/* Return whether a job counts against the limit of its topic. Unless the order is kept, a
 * retry does not, or else bad jobs could keep new ones from arriving. */
static bool
holds_back(const struct job *j)
{
	if (j->circling)
		return (false);
	return (keeps_order(j->all) || j->state == READY ||
	    (j->state == RUNNING && j->tries.failed == 0) ||
	    (j->state == DEAD_LETTER && j->tries.failed <= 1));
}

/* Add a job to the totals of its state, or subtract it if `sign` is -1. Then tell
 * the hub client how many bytes are waiting, so that it can apply backpressure.
 * Failed jobs count only if they total more than FAILED_MAX bytes, so that a few
 * failing topics do not stop the others. */
static void
account(const struct job *j, int sign)
{
	struct jobs *all = j->all;
	struct job_topic *topic = topic_data(j->topic, all->topic_key);
	size_t failed;

	assert(sign > 0 || all->bytes[j->state] >= j->size);
	all->bytes[j->state] += (size_t)sign * j->size;
	all->nrunning += j->state == RUNNING ? sign : 0;
	all->suspects += j->tries.is_suspect && j->state <= RUNNING ? sign : 0;
	topic->njobs += holds_back(j) ? sign : 0;
	assert(all->nrunning >= 0 && all->suspects >= 0 && topic->njobs >= 0);
	failed = all->bytes[PAUSED] + all->bytes[DUE] + all->bytes[LAST_TRY] +
	    all->bytes[DEAD_LETTER];
	destination_set_queued(&all->base,
	    all->bytes[READY] + (failed > FAILED_MAX ? failed : 0));
}

void
queue_add(struct job *j)
{
	TAILQ_INSERT_TAIL(&j->all->queue[j->state], j, next);
	if (j->state == DUE)
		TAILQ_INSERT_TAIL(&j->all
				       ->ranks[MIN(j->tries.failed, RANK_MAX)],
		    j, in_rank);
	j->serial = ++j->all->serial;
	account(j, 1);
}

void
queue_remove(struct job *j)
{
	TAILQ_REMOVE(&j->all->queue[j->state], j, next);
	if (j->state == DUE)
		TAILQ_REMOVE(&j->all->ranks[MIN(j->tries.failed, RANK_MAX)], j,
		    in_rank);
	account(j, -1);
}

void
queue_move_to_front(struct job *j)
{
	TAILQ_REMOVE(&j->all->queue[j->state], j, next);
	TAILQ_INSERT_HEAD(&j->all->queue[j->state], j, next);
}

int64_t
queue_count_failure(struct job *j)
{
	int64_t delay;

	account(j, -1);
	delay = bk_tries_fail(&j->tries, &j->all->rule);
	j->delivery++;
	account(j, 1);
	return (delay);
}

/* Return the job with the fewest tries. A READY one comes first in any case, because
 * job.c makes it DUE if it has failed before. */
static struct job *
fewest_tries(const struct jobs *all)
{
	struct job *j = TAILQ_FIRST(&all->queue[READY]);

	for (int rank = 0; j == NULL && rank <= RANK_MAX; rank++)
		j = TAILQ_FIRST(&all->ranks[rank]);
	return (j != NULL ? j : TAILQ_FIRST(&all->queue[LAST_TRY]));
}

struct job *
queue_next(const struct jobs *all)
{
	struct job *ready = TAILQ_FIRST(&all->queue[READY]);
	struct job *due = TAILQ_FIRST(&all->queue[DUE]);
	struct job *last = TAILQ_FIRST(&all->queue[LAST_TRY]);

	if (all->limits.choice.fewest_tries)
		return (fewest_tries(all));
	if (last != NULL &&
	    bk_hub_choice_allows(all->limits.choice, last->tries.failed) &&
	    (due == NULL || last->serial < due->serial))
		due = last;
	return (ready == NULL || (due != NULL && all->due_next) ? due : ready);
}

bool
queue_accepts(const struct jobs *all, struct topic *t)
{
	const struct job_topic *topic = topic_data(t, all->topic_key);

	if (all->reader != NULL)
		return (!output_has_paused(all->reader, t));
	return (topic->njobs < (keeps_order(all) ? 1 : all->o->jobs));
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
job_new(struct jobs *all, struct topic *t, const struct bk_hub_response *d)
{
	const struct bk_hub_message *m = &d->message;
	size_t size =
	    sizeof(struct job) + m->body.len + m->region.len + m->header.len;
	struct job *j = malloc(size);
	uint8_t *p;

	if (j == NULL)
		return (NULL);
	*j = (struct job){.all = all,
	    .topic = t,
	    .message = {.id = m->id, .time_ms = m->time_ms},
	    .tries =
		bk_tries_of(d, all->commands != NULL || all->o->max_tries != 0),
	    .delivery = all->commands != NULL && assignment_is_stored(t) ?
		d->tries + 1 :
		(uint32_t)delivery_count(d),
	    .attachment = assignment_attachment(t),
	    .error_delay = BK_RETRY_DELAY_FIRST,
	    .size = size};
	p = j->content;
	j->message.body = copy(&p, m->body);
	j->message.region = copy(&p, m->region);
	j->message.header = copy(&p, m->header);
	if (assignment_begin(t, m->id, j) == -1) {
		free(j);
		return (NULL);
	}
	topic_ref(t, 1);
	queue_add(j);
	return (j);
}

void
job_free(struct job *j)
{
	queue_remove(j);
	topic_unref(j->topic, 1);
	bk_timer_free(j->timer);
	free(j);
}
