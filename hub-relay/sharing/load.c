/*
 * load.c - decides which jobs of a shared subscription are in memory.
 *
 * A job is in memory ("loaded") only until a worker takes it. If it comes back,
 * it is read from the log again when it is due, so a job that waits for a retry
 * costs only its struct job. When memory is short, a loaded job has only a stub,
 * which keeps the job's place in the queue but omits its message.
 */
#include "hub-relay/sharing/sharing_impl.h"

#include "base/xalloc.h"
#include "hub-relay/subscriptions/backlog.h"

#include <assert.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>

/* Each of a queue's two lists holds up to LOADED_MAX bytes. The limit drops to
 * LOADED_MIN while all queues together hold more than LOADED_ALL bytes. */
#define LOADED_MAX ((size_t)256 * 1024)
#define LOADED_MIN ((size_t)2048)
#define LOADED_ALL ((size_t)32 << 20)
/* While all queues hold more than LOADED_ALL bytes, a message above LOADED_MIN bytes is
 * loaded as a stub. Smaller messages need more reads per byte, so they have this limit. */
#define LOADED_SMALL_ALL ((size_t)48 << 20)
/* The pause between two sweeps is at least 1 ms for this many jobs. */
#define SWEEP_JOBS_PER_MS 4096
/* Two reloads are this far apart, and again as far for each RELOAD_JOBS jobs. */
#define RELOAD_MS 50
#define RELOAD_JOBS 16384
#define READ_RETRY_MS 1000

static void sweep(struct queue *q);

size_t
queue_loaded_limit(const struct queue *q)
{
	return (
	    q->source.hub->loaded_bytes < LOADED_ALL ? LOADED_MAX : LOADED_MIN);
}

static size_t *
bytes_of(struct queue *q, const struct messages *list)
{
	return (list == &q->fresh ? &q->fresh_bytes : &q->again_bytes);
}

void
queue_set_ready(struct queue *q, bool ready)
{
	assert(q->pool->nready > 0 || !q->is_ready);
	if (q->is_ready)
		TAILQ_REMOVE(&q->pool->ready, q, in_ready);
	if (ready)
		TAILQ_INSERT_TAIL(&q->pool->ready, q, in_ready);
	q->pool->nready += ready;
	q->pool->nready -= q->is_ready;
	q->is_ready = ready;
}

void
queue_unload(struct queue *q, struct messages *list, struct message *m)
{
	assert(*bytes_of(q, list) >= sizeof(*m) + m->len);
	assert(q->source.hub->loaded_bytes >= message_memory(m));
	STAILQ_REMOVE(list, m, message, next);
	*bytes_of(q, list) -= sizeof(*m) + m->len;
	q->source.hub->loaded_bytes -= message_memory(m);
	free(m);
}

/* The functions below decide when a job is loaded. */

static void
start_sweep(struct queue *q, uint32_t most_tries)
{
	q->cursor = 1;
	q->due_ms = INT64_MAX;
	q->most_tries = most_tries;
	sweep(q);
}

/* During a sweep, only queue_reload_for() sets the timer. */
static void
on_timer(void *arg)
{
	struct queue *q = arg;

	if (q->cursor != 0) {
		q->offer(q);
		return;
	}
	backlog_trim(q->source.topics, q->jobs);
	start_sweep(q, UINT32_MAX);
}

static void
set_timer(struct queue *q, int64_t delay_ms)
{
	struct bk_env *env = q->source.hub->runtime->env;

	if (q->timer == NULL)
		q->timer = xnonnull(env->ops->timer_new(env, on_timer, q));
	env->ops->timer_set(q->timer, delay_ms * BK_MS);
}

static void
arm_timer(struct queue *q)
{
	int64_t pause = (int64_t)(q->jobs->n / SWEEP_JOBS_PER_MS);

	if (q->cursor == 0 && q->due_ms != INT64_MAX)
		set_timer(q,
		    MAX(q->due_ms - attachment_clock(q->attachment), pause));
}

void
queue_expect(struct queue *q, int64_t due_ms)
{
	if (due_ms >= q->due_ms)
		return;
	q->due_ms = due_ms;
	arm_timer(q);
}

void
queue_clock_moved(struct job_list *l, int64_t step_ms)
{
	if (l->queue != NULL && l->queue->due_ms != INT64_MAX)
		l->queue->due_ms += step_ms;
	if (l->queue != NULL)
		l->queue->reload_ms = 0;
}

void
queue_load(struct queue *q, struct messages *list, struct job *j,
    struct bk_bytes body)
{
	const bool is_stub = q->source.hub->loaded_bytes >=
	    (body.len > LOADED_MIN ? LOADED_ALL : LOADED_SMALL_ALL);
	struct message *m = xmalloc(sizeof(*m) + (is_stub ? 0 : body.len));

	assert(job_is_waiting(j));
	*m = (struct message){.id = j->id, .len = body.len, .is_stub = is_stub};
	if (!is_stub)
		memcpy(m->encoded, body.data, body.len);
	STAILQ_INSERT_TAIL(list, m, next);
	*bytes_of(q, list) += sizeof(*m) + m->len;
	q->source.hub->loaded_bytes += message_memory(m);
	job_set_state(q->jobs, j, JOB_LOADED);
	if (!q->is_ready)
		queue_set_ready(q, true);
}

void
queue_evict(struct queue *q, int64_t tries, size_t bytes)
{
	struct messages kept = STAILQ_HEAD_INITIALIZER(kept);
	struct message *m;

	while ((m = STAILQ_FIRST(&q->again)) != NULL) {
		struct job *j = jobs_find(q->jobs, m->id);

		if (j != NULL && j->state == JOB_LOADED && j->tries > tries &&
		    q->again_bytes > bytes) {
			job_set_state(q->jobs, j, JOB_OPEN);
			queue_unload(q, &q->again, m);
		} else {
			STAILQ_REMOVE_HEAD(&q->again, next);
			STAILQ_INSERT_TAIL(&kept, m, next);
		}
	}
	STAILQ_CONCAT(&q->again, &kept);
}

void
queue_reload_for(struct queue *q, const struct worker *w, uint32_t tries,
    int64_t now_ms)
{
	uint32_t fewest;

	if (q->cursor == 0 || q->loading ||
	    q->again_bytes <= queue_loaded_limit(q) / 2)
		return;
	if (now_ms >= q->reload_ms) {
		q->reload_ms = now_ms +
		    RELOAD_MS * (int64_t)(1 + q->jobs->n / RELOAD_JOBS);
		if ((fewest = queue_fewest_unloaded(q, w, now_ms)) < tries) {
			queue_evict(q, fewest, queue_loaded_limit(q) / 2);
			start_sweep(q, fewest);
		}
	}
	/* A sweep that waits for memory does not notice when a job becomes due. */
	if (q->cursor != 0)
		set_timer(q, q->reload_ms - now_ms);
}

/* The functions below read jobs from the log again. */

/* Return the id from which no job is read. Otherwise, jobs beyond the limit per topic
 * could fill the list, and keep out the older job for which they wait. */
static uint64_t
sweep_end(const struct queue *q)
{
	return (
	    MIN(attachment_next(q->attachment) - 1, queue_last_place(q)) + 1);
}

static void
sweep(struct queue *q)
{
	uint64_t end;
	int64_t now_ms;

	if (q->cursor == 0 || q->loading ||
	    q->again_bytes >= queue_loaded_limit(q))
		return;
	now_ms = attachment_clock(q->attachment);
	end = sweep_end(q);
	for (struct job *j = jobs_from(q->jobs, q->cursor);
	     j != NULL && j->id < end; j = jobs_after(q->jobs, j)) {
		if (!job_is_waiting(j))
			continue;
		if (j->due_ms > now_ms || j->tries > q->most_tries) {
			queue_expect(q, j->due_ms);
		} else {
			lookup_start(&q->lookup, j->id);
			q->cursor = j->id + 1;
			q->loading = true;
			return;
		}
	}
	q->cursor = 0;
	arm_timer(q);
}

void
queue_on_lookup(struct lookup *l, enum bk_status status)
{
	struct queue *q = l->arg;
	int64_t now_ms = attachment_clock(q->attachment);
	const uint64_t end = sweep_end(q);
	bool found = false;
	struct record m;
	struct job *j;

	q->loading = false;
	while (status == BK_OK && lookup_next(l, &m) &&
	    m.id < attachment_next(q->attachment) &&
	    (m.id == l->id || q->again_bytes < queue_loaded_limit(q))) {
		found |= m.id == l->id;
		j = jobs_find(q->jobs, m.id);
		if (j != NULL && j->id < end && job_is_waiting(j) &&
		    j->due_ms <= now_ms && j->tries <= q->most_tries)
			queue_load(q, &q->again, j, m.body);
	}
	lookup_fini(l);
	if (status != BK_OK && status != BK_ENOENTRY && status != LOG_LOST) {
		attachment_report_unreadable(q->attachment, l->id, status);
		queue_expect(q, now_ms + READ_RETRY_MS);
	} else if (!found && jobs_find(q->jobs, l->id) != NULL) {
		attachment_report_loss(q->attachment, l->id, l->id);
		jobs_finish(q->jobs, l->id, l->id);
	}
	q->offer(q);
	sweep(q);
}

void
queue_refill(struct queue *q)
{
	const struct message *next = STAILQ_FIRST(&q->fresh);
	const uint64_t last = queue_last_place(q);

	queue_set_ready(q,
	    (next != NULL && next->id <= last) ||
		(q->again_bytes > 0 && last > 0));
	if (q->fresh_bytes <= queue_loaded_limit(q) / 2)
		deliver_pause(q->attachment, false);
	if (q->again_bytes <= queue_loaded_limit(q) / 2)
		sweep(q);
}
