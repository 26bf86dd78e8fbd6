/* job_queue.c - stores the jobs of a consumer, and chooses the next one. */
#include "client/worker/job_queue.h"

#include "base/os/clock.h"

#include <string.h>
#include <sys/param.h>

static uint32_t
rank_of(const struct bk_job_base *j)
{
	return (MIN(j->tries.failed, BK_JOB_RANK_MAX));
}

static void
account(const struct bk_job_base *j, int sign)
{
	struct bk_jobs *all = j->all;

	all->count[j->state] += (uint32_t)sign;
	all->suspects +=
	    j->tries.is_suspect && j->state <= BK_JOB_RUNNING ? sign : 0;
	if (all->ops->account != NULL)
		all->ops->account(j, sign);
}

void
bk_job_enqueue(struct bk_job_base *j)
{
	TAILQ_INSERT_TAIL(&j->all->queue[j->state], j, next);
	if (j->state == BK_JOB_DUE)
		TAILQ_INSERT_TAIL(&j->all->ranks[rank_of(j)], j, in_rank);
	j->serial = ++j->all->serial;
	account(j, 1);
}

void
bk_job_dequeue(struct bk_job_base *j)
{
	TAILQ_REMOVE(&j->all->queue[j->state], j, next);
	if (j->state == BK_JOB_DUE)
		TAILQ_REMOVE(&j->all->ranks[rank_of(j)], j, in_rank);
	account(j, -1);
}

/* Return the job with the fewest tries. A READY one comes first in any case, because
 * job.c makes it DUE if it has failed before. */
static struct bk_job_base *
fewest_tries(const struct bk_jobs *all)
{
	struct bk_job_base *j = TAILQ_FIRST(&all->queue[BK_JOB_READY]);

	for (int rank = 0; j == NULL && rank <= BK_JOB_RANK_MAX; rank++)
		j = TAILQ_FIRST(&all->ranks[rank]);
	return (j != NULL ? j : TAILQ_FIRST(&all->queue[BK_JOB_LAST_TRY]));
}

struct bk_job_base *
bk_jobs_next(const struct bk_jobs *all)
{
	struct bk_job_base *ready = TAILQ_FIRST(&all->queue[BK_JOB_READY]);
	struct bk_job_base *due = TAILQ_FIRST(&all->queue[BK_JOB_DUE]);
	struct bk_job_base *last = TAILQ_FIRST(&all->queue[BK_JOB_LAST_TRY]);

	if (all->limits.choice.fewest_tries)
		return (fewest_tries(all));
	if (last != NULL &&
	    bk_hub_choice_allows(all->limits.choice, last->tries.failed) &&
	    (due == NULL || last->serial < due->serial))
		due = last;
	return (
	    ready == NULL || (due != NULL && all->is_due_next) ? due : ready);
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

size_t
bk_job_content_size(const struct bk_hub_message *m)
{
	return (m->body.len + 1 + m->region.len + m->header.len);
}

void
bk_job_add(struct bk_jobs *all, struct bk_job_base *j, struct bk_bytes topic,
    const struct bk_hub_response *delivery, const struct bk_hub_message *m,
    uint8_t *content)
{
	j->all = all;
	j->topic = topic;
	j->tries = bk_tries_of(delivery, &all->rule, all->isolates);
	j->message.id = m->id;
	j->message.time_ms = m->time_ms;
	j->message.restore_id = m->restore_id;
	j->message.body = copy(&content, m->body);
	*content++ = '\0';
	j->message.region = copy(&content, m->region);
	j->message.header = copy(&content, m->header);
	bk_job_enqueue(j);
}
