/* check_queue.c - checks the replicas of several ledgers at a time. */
#include "bk-ledger/repair/check/check_queue.h"

#include <assert.h>
#include <sys/param.h>

static enum bk_status
await_turn(void *arg, bool *waited)
{
	struct check_job *j = arg;
	struct check_queue *q = j->queue;

	if (j->state == JOB_HEAVY)
		return (BK_OK);
	if (q->nheavy < q->heavy) {
		q->nheavy++;
		j->state = JOB_HEAVY;
		return (BK_OK);
	}
	j->state = JOB_WAITING;
	*waited = true;
	return (bk_event_wait(q->client->env, &j->turn, BK_FOREVER));
}

/* Give the turn of a job that has ended to the oldest job that waits for one. */
static void
pass_turn(struct check_queue *q)
{
	struct check_job *j = bk_ahead_first(&q->ahead);

	while (j != NULL && j->state != JOB_WAITING)
		j = bk_ahead_next(&j->job);
	if (j == NULL) {
		q->nheavy--;
		return;
	}
	j->state = JOB_HEAVY;
	bk_event_signal(&j->turn);
}

static enum bk_status
run_check(void *item)
{
	struct check_job *j = item;
	struct replica_check_options options = j->queue->options;
	enum bk_status status;

	options.confirms_existence = true;
	options.progress = &j->progress;
	options.await_turn = await_turn;
	options.arg = j;
	status = replica_check_run(j->queue->client, j->ledger_id, &options,
	    &j->result);
	if (j->state == JOB_HEAVY)
		pass_turn(j->queue);
	j->state = JOB_LIGHT;
	return (status);
}

static struct check_job *
job_at(struct check_queue *q, size_t i)
{
	return (&q->jobs[i % BK_AHEAD_WIDTH]);
}

static void
start_checks(struct check_queue *q)
{
	struct bk_ahead *ahead = &q->ahead;

	if (q->taken == 0)
		bk_ahead_init(ahead, q->client->env, BK_AHEAD_WIDTH, run_check);
	for (size_t i = q->taken + ahead->count;
	     i < q->n && ahead->count < BK_AHEAD_WIDTH; i++) {
		*job_at(q, i) = (struct check_job){.queue = q,
		    .ledger_id = q->ids[q->backwards ? q->n - 1 - i : i]};
		bk_ahead_start(ahead, &job_at(q, i)->job, job_at(q, i));
	}
}

enum bk_status
check_queue_take(struct check_queue *q, int64_t timeout,
    struct check_result **result)
{
	struct check_job *j = job_at(q, q->taken);
	enum bk_status status;
	int64_t outer;

	assert(q->taken < q->n);
	*result = NULL;
	if (timeout > 0)
		start_checks(q);
	if (q->ahead.count == 0)
		return (BK_ECANCELED);
	outer = bk_fiber_limit(q->client->env,
	    bk_ahead_has_ended(&j->job) ? BK_FOREVER : MAX(timeout, 0));
	status = bk_ahead_take(&q->ahead);
	bk_fiber_unlimit(outer);
	*result = j->result;
	q->taken++;
	return (status);
}

double
check_queue_progress(const struct check_queue *q)
{
	double sum = 0;

	for (size_t i = 0; i < q->ahead.count; i++)
		sum += q->jobs[(q->taken + i) % BK_AHEAD_WIDTH].progress;
	return (sum);
}
