/* queue.c - allocates the jobs, and limits how many arrive. */
#include "hub-sub/jobs/jobs_impl.h"

#include "base/xalloc.h"
#include "hub-sub/print/output.h"
#include "hub-sub/print/print.h"

#include <assert.h>
#include <stdlib.h>

#define FAILED_MAX ((size_t)48 << 20)

/* The state that this file keeps for each topic. */
struct job_topic {
	int njobs; /* the jobs that hold back the topic's later messages */
};

void
queue_init(struct jobs *all)
{
	all->topic_key = session_reserve_topic_data(all->base.session,
	    sizeof(struct job_topic));
}

/* Return whether a job counts against the limit of its topic. Unless the order is kept, a
 * retry does not, or else bad jobs could keep new ones from arriving. */
static bool
holds_back(const struct job *j)
{
	if (j->base.is_circling)
		return (false);
	return (j->all->machine.keeps_order || j->base.state == BK_JOB_READY ||
	    (j->base.state == BK_JOB_RUNNING && j->base.tries.failed == 0) ||
	    (j->base.state == BK_JOB_DEAD_LETTER && j->base.tries.failed <= 1));
}

/* Add a job to the totals of its state, or subtract it if `sign` is -1. Then tell
 * the hub client how many bytes are waiting, so that it can apply backpressure.
 * Failed jobs count only if they total more than FAILED_MAX bytes, so that a few
 * failing topics do not stop the others. */
void
queue_account(const struct bk_job_base *job, int sign)
{
	const struct job *j = (const struct job *)job;
	struct jobs *all = j->all;
	struct job_topic *topic = topic_data(j->topic, all->topic_key);
	size_t failed;

	assert(sign > 0 || all->bytes[j->base.state] >= j->size);
	all->bytes[j->base.state] += (size_t)sign * j->size;
	topic->njobs += holds_back(j) ? sign : 0;
	assert(topic->njobs >= 0);
	failed = all->bytes[BK_JOB_PAUSED] + all->bytes[BK_JOB_DUE] +
	    all->bytes[BK_JOB_LAST_TRY] + all->bytes[BK_JOB_DEAD_LETTER];
	destination_set_queued(&all->base,
	    all->bytes[BK_JOB_READY] + (failed > FAILED_MAX ? failed : 0));
}

bool
queue_accepts(const struct jobs *all, struct topic *t)
{
	const struct job_topic *topic = topic_data(t, all->topic_key);

	if (all->reader != NULL)
		return (!output_has_paused(all->reader, t));
	return (topic->njobs < (all->machine.keeps_order ? 1 : all->o->jobs));
}

struct job *
job_new(struct jobs *all, struct topic *t, const struct bk_hub_response *d)
{
	const struct bk_hub_message *m = &d->message;
	size_t size = sizeof(struct job) + bk_job_content_size(m);
	struct job *j = xmalloc(size);

	*j = (struct job){.all = all,
	    .topic = t,
	    .delivery = all->commands != NULL && assignment_is_stored(t) ?
		d->tries + 1 :
		(uint32_t)delivery_count(d),
	    .attachment = assignment_attachment(t),
	    .size = size};
	assignment_begin(t, m->id, j);
	topic_ref(t, 1);
	bk_job_add(&all->machine, &j->base, topic_name(t), d, m, j->content);
	return (j);
}

void
job_free(struct bk_job_base *job)
{
	struct job *j = (struct job *)job;

	topic_unref(j->topic, 1);
	bk_timer_free(j->signal_timer);
	free(j);
}
