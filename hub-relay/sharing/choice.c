/*
 * choice.c - decides which jobs a worker may have. A failed job should go to another
 * worker, and a worker that keeps failing narrows its choice; see retry_rule.h.
 */
#include "hub-relay/sharing/sharing_impl.h"

#include <stdlib.h>
#include <sys/param.h>

/* A failed job waits for another worker, unless that worker seems to hang. It
 * does so if it has been busy for PATIENCE_MS for each consecutive failure of the
 * first worker. A broken worker thus soon stops getting its failed jobs back. */
#define PATIENCE_MS 10000

uint64_t
queue_unstored_ends(const struct queue *q)
{
	const struct job_list *l = q->jobs;
	uint64_t taken = l->unlogged_ends;

	if (log_stored(q->source.log) < l->ends_ticket)
		taken += l->logged_ends;
	return (taken);
}

uint64_t
queue_last_place(const struct queue *q)
{
	uint64_t taken;

	if (q->is_paused)
		return (0);
	if (q->per_topic == 0)
		return (UINT64_MAX);
	taken = queue_unstored_ends(q);
	if (taken >= q->per_topic)
		return (0);
	return (jobs_oldest_end(q->jobs, (size_t)(q->per_topic - taken)));
}

bool
worker_can_accept(const struct worker *w)
{
	return (w->load.count < w->credit && w->load.bytes < BK_HUB_HELD_MAX &&
	    client_out(w->client) != NULL && !client_full(w->client));
}

/* Return true if a job that has failed in the worker `w` waits for another. It does not
 * wait for one that keeps failing, because that worker may never choose it. A job that
 * chose its delay only prefers a worker that is free. So does a job in a topic with a
 * limit, because its successors wait with it. */
static bool
avoids(const struct queue *q, const struct job *j, const struct worker *w,
    int64_t now_ms)
{
	const bool is_urgent = j->postponed || q->per_topic != 0;
	int64_t patience =
	    is_urgent ? 0 : (int64_t)MAX(w->failures, 1) * PATIENCE_MS;

	if ((j->failed_in & job_bit(w->id)) == 0)
		return (false);
	for (size_t i = 0; i < q->pool->group.n; i++) {
		const struct worker *other = worker_of(q->pool->members[i]);

		if (other != w && !other->choice.fewest_tries &&
		    bk_hub_choice_allows(other->choice, j->tries) &&
		    (j->holder == w->id ||
			(j->failed_in & job_bit(other->id)) == 0) &&
		    (worker_can_accept(other) ||
			llabs(now_ms - other->active_ms) < patience))
			return (true);
	}
	return (false);
}

bool
worker_may_have(const struct worker *w, const struct queue *q,
    const struct job *j, int64_t now_ms)
{
	return (bk_hub_choice_allows(w->choice, j->tries) &&
	    !avoids(q, j, w, now_ms));
}

uint32_t
queue_fewest_unloaded(const struct queue *q, const struct worker *w,
    int64_t now_ms)
{
	uint64_t end = attachment_next(q->attachment),
		 last = queue_last_place(q);
	uint32_t fewest = UINT32_MAX;

	for (struct job *j = jobs_from(q->jobs, 0);
	     j != NULL && j->id < end && j->id <= last;
	     j = jobs_after(q->jobs, j))
		if (j->tries < fewest && job_is_waiting(j) &&
		    j->due_ms <= now_ms && worker_may_have(w, q, j, now_ms))
			fewest = j->tries;
	return (fewest);
}
