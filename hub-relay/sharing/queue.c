/*
 * queue.c - assigns the jobs of a shared subscription to workers.
 *
 * A job is in memory ("loaded") only until a worker takes it. If it comes back,
 * it is read from the log again when it is due, so a job that waits for a retry
 * costs only its struct job. Workers take turns, and so do the queues of a
 * worker, so that no topic starves.
 */
#include "hub-relay/sharing/sharing_impl.h"

#include "base/log/log.h"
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
#define TURN_MAX 64 /* most jobs that a worker takes from one queue in a row */
/* The search for the fewest tries covers this many queues of a pool, in turn. */
#define COMPARED_MAX 256
#define FAILURES_MAX 60
/* The pause between two sweeps is at least 1 ms for this many jobs. */
#define SWEEP_JOBS_PER_MS 4096
/* Two reloads are this far apart, and again as far for each RELOAD_JOBS jobs. */
#define RELOAD_MS 50
#define RELOAD_JOBS 16384
#define READ_RETRY_MS 1000

/* A loaded job that could be assigned. `job` is NULL if there is none. */
struct candidate {
	struct queue *queue;
	struct messages *list;
	struct message *message;
	struct job *job;
};

static void offer(struct queue *q);
static void sweep(struct queue *q);

static size_t
loaded_limit(const struct queue *q)
{
	return (
	    q->source.hub->loaded_bytes < LOADED_ALL ? LOADED_MAX : LOADED_MIN);
}

static size_t *
bytes_of(struct queue *q, const struct messages *list)
{
	return (list == &q->fresh ? &q->fresh_bytes : &q->again_bytes);
}

/* Put a queue at the end of its pool's ready queues, or remove it from them. */
static void
set_ready(struct queue *q, bool ready)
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

static void
unload(struct queue *q, struct messages *list, struct message *m)
{
	assert(*bytes_of(q, list) >= sizeof(*m) + m->len);
	assert(q->source.hub->loaded_bytes >= *bytes_of(q, list));
	STAILQ_REMOVE(list, m, message, next);
	*bytes_of(q, list) -= sizeof(*m) + m->len;
	q->source.hub->loaded_bytes -= sizeof(*m) + m->len;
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

/* During a sweep, only reload_for() sets the timer. */
static void
on_timer(void *arg)
{
	struct queue *q = arg;

	if (q->cursor != 0) {
		offer(q);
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
		q->timer = env->ops->timer_new(env, on_timer, q);
	if (q->timer == NULL)
		client_end(q->pool->client, "out of memory");
	else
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

/* Make sure that a sweep begins at the time `due_ms`, or soon after. */
static void
expect(struct queue *q, int64_t due_ms)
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

static void
load(struct queue *q, struct messages *list, struct job *j,
    struct bk_bytes body)
{
	struct message *m = malloc(sizeof(*m) + body.len);

	assert(job_is_waiting(j));
	if (m == NULL) {
		expect(q, attachment_clock(q->attachment) + READ_RETRY_MS);
		return;
	}
	*m = (struct message){.id = j->id, .len = body.len};
	memcpy(m->encoded, body.data, body.len);
	STAILQ_INSERT_TAIL(list, m, next);
	*bytes_of(q, list) += sizeof(*m) + m->len;
	q->source.hub->loaded_bytes += sizeof(*m) + m->len;
	job_set_state(q->jobs, j, JOB_LOADED);
	if (!q->is_ready)
		set_ready(q, true);
}

/* Unload retries with more than `tries` tries, until the list is half empty. */
static void
evict(struct queue *q, uint32_t tries)
{
	struct messages kept = STAILQ_HEAD_INITIALIZER(kept);
	struct message *m;

	while ((m = STAILQ_FIRST(&q->again)) != NULL) {
		struct job *j = jobs_find(q->jobs, m->id);

		if (j != NULL && j->state == JOB_LOADED && j->tries > tries &&
		    q->again_bytes > loaded_limit(q) / 2) {
			job_set_state(q->jobs, j, JOB_OPEN);
			unload(q, &q->again, m);
		} else {
			STAILQ_REMOVE_HEAD(&q->again, next);
			STAILQ_INSERT_TAIL(&kept, m, next);
		}
	}
	STAILQ_CONCAT(&q->again, &kept);
}

/* The due jobs may not all fit in memory. If that keeps a job with fewer than `tries`
 * tries from a worker, start to load that job in place of others. */
static void
reload_for(struct queue *q, const struct worker *w, uint32_t tries,
    int64_t now_ms)
{
	uint32_t fewest;

	if (q->cursor == 0 || q->loading ||
	    q->again_bytes <= loaded_limit(q) / 2)
		return;
	if (now_ms >= q->reload_ms) {
		q->reload_ms = now_ms +
		    RELOAD_MS * (int64_t)(1 + q->jobs->n / RELOAD_JOBS);
		if ((fewest = queue_fewest_unloaded(q, w, now_ms)) < tries) {
			evict(q, fewest);
			start_sweep(q, fewest);
		}
	}
	/* A sweep that waits for memory does not notice when a job becomes due. */
	if (q->cursor != 0)
		set_timer(q, q->reload_ms - now_ms);
}

/* The functions below assign jobs to workers. */

static void
hold(struct queue *q, struct job *j, struct worker *w, int64_t now_ms)
{
	job_assign(q->jobs, j, JOB_HELD, w->id, now_ms);
	j->load = &w->load;
	w->load.count++;
	w->load.bytes += j->size;
	w->active_ms = now_ms;
}

static void
send_job(struct queue *q, struct job *j, struct bk_bytes body, struct worker *w,
    int64_t now_ms)
{
	struct bk_bytes topic = topics_name(q->source.topics, q->jobs->topic);
	struct bk_bytes name =
	    intern_text(q->source.hub->names, q->jobs->subscriber);

	assert(j->load == NULL && w->load.count < w->credit);
	j->size = (uint32_t)body.len;
	j->deliveries++;
	hold(q, j, w, now_ms);
	if (j->tries > 0 || j->suspect) {
		struct bk_hub_response r =
		    attachment_job_delivery(q->attachment, j, body,
			j->deliveries);

		client_respond(w->client, &r);
	} else if (bk_hub_delivery_put(body, topic, name, j->deliveries,
		       client_out(w->client)) == 0) {
		client_flush(w->client);
	} else {
		client_end(w->client, "out of memory");
	}
}

static uint32_t
tries_of(const struct candidate *c)
{
	return (c->job != NULL ? c->job->tries : UINT32_MAX);
}

/* Return true if a worker would prefer no other job to the candidate. */
static bool
is_best(const struct candidate *c, const struct worker *w)
{
	return (
	    c->job != NULL && (!w->choice.fewest_tries || c->job->tries == 0));
}

/* Replace the candidate if `list` has a better job for a worker. */
static void
search(struct candidate *c, struct messages *list, const struct worker *w,
    int64_t now_ms)
{
	struct queue *q = c->queue;
	struct message *m, *next;

	for (m = STAILQ_FIRST(list); m != NULL && !is_best(c, w); m = next) {
		struct job *j = jobs_find(q->jobs, m->id);

		next = STAILQ_NEXT(m, next);
		/* A former holder may have finished or reclaimed the job. */
		if (j == NULL || j->state != JOB_LOADED)
			unload(q, list, m);
		else if ((c->job == NULL || j->tries < c->job->tries) &&
		    worker_may_have(w, q, j, now_ms))
			*c = (struct candidate){q, list, m, j};
	}
}

/* Return the job that a queue has for a worker. There is none while a better one is being
 * read. The caller must call refill() afterwards. */
static struct candidate
choose(struct queue *q, const struct worker *w, int64_t now_ms)
{
	bool fresh_first = q->fresh_next || w->choice.fewest_tries;
	struct candidate c = {.queue = q};
	uint32_t tries;

	search(&c, fresh_first ? &q->fresh : &q->again, w, now_ms);
	search(&c, fresh_first ? &q->again : &q->fresh, w, now_ms);
	if (is_best(&c, w) || !bk_hub_choice_is_narrow(w->choice))
		return (c);
	tries = tries_of(&c);
	reload_for(q, w, tries, now_ms);
	if (c.job != NULL &&
	    (c.job->state != JOB_LOADED ||
		(q->loading && q->most_tries < tries)))
		c.job = NULL;
	return (c);
}

static void
send_candidate(const struct candidate *c, struct worker *w, int64_t now_ms)
{
	struct queue *q = c->queue;

	send_job(q, c->job,
	    (struct bk_bytes){c->message->encoded, c->message->len}, w, now_ms);
	unload(q, c->list, c->message);
	q->fresh_next = c->list == &q->again;
}

static bool
assign(struct queue *q, struct worker *w, int64_t now_ms)
{
	struct candidate c;

	if (!worker_can_accept(w))
		return (false);
	c = choose(q, w, now_ms);
	if (c.job != NULL)
		send_candidate(&c, w, now_ms);
	return (c.job != NULL);
}

/* End a queue's turn. Reading resumes only once a list is half empty, because
 * each read from the log may need an index lookup. */
static void
refill(struct queue *q)
{
	set_ready(q, q->fresh_bytes + q->again_bytes > 0);
	if (q->fresh_bytes <= loaded_limit(q) / 2)
		deliver_pause(q->attachment, false);
	if (q->again_bytes <= loaded_limit(q) / 2)
		sweep(q);
}

static struct worker *
next_worker(struct pool *p)
{
	p->turn = (p->turn + 1) % p->group.n;
	return (worker_of(p->members[p->turn]));
}

/* Assign a queue's loaded jobs to its workers in turn. */
static void
offer(struct queue *q)
{
	int64_t now_ms = attachment_clock(q->attachment);

	for (size_t idle = 0; idle < q->pool->group.n;)
		idle = assign(q, next_worker(q->pool), now_ms) ? 0 : idle + 1;
	refill(q);
}

/* Set *best to the pool's queue with the best job for a worker, and *tries to the tries of
 * that job, unless *best is at least as good. */
static void
compare_queues(struct pool *p, const struct worker *w, struct queue **best,
    uint32_t *tries)
{
	size_t compared = 0;

	for (size_t left = p->nready;
	     left > 0 && *tries > 0 && compared < COMPARED_MAX; left--) {
		struct queue *q = TAILQ_FIRST(&p->ready);
		const struct candidate c =
		    choose(q, w, attachment_clock(q->attachment));

		compared += c.job != NULL;
		if (c.job != NULL && (*best == NULL || c.job->tries < *tries)) {
			*best = q;
			*tries = c.job->tries;
		}
		refill(q);
	}
}

bool
queues_serve_fewest(struct worker *w)
{
	uint32_t tries = UINT32_MAX;
	struct queue *best = NULL;
	bool assigned;

	if (!worker_can_accept(w))
		return (false);
	w->turn++;
	for (size_t i = 0; i < w->npools; i++)
		compare_queues(w->pools[(w->turn + i) % w->npools], w, &best,
		    &tries);
	if (best == NULL)
		return (false);
	assigned = assign(best, w, attachment_clock(best->attachment));
	refill(best);
	return (assigned);
}

bool
queues_serve(struct pool *p, struct worker *w)
{
	for (size_t left = p->nready; left > 0 && worker_can_accept(w);
	     left--) {
		struct queue *q = TAILQ_FIRST(&p->ready);
		int64_t now_ms = attachment_clock(q->attachment);
		int n = 0;

		while (n < TURN_MAX && assign(q, w, now_ms))
			n++;
		refill(q);
		if (n > 0)
			return (true);
	}
	return (false);
}

/* The functions below read jobs from the log again. */

static void
sweep(struct queue *q)
{
	uint64_t end = attachment_next(q->attachment);
	int64_t now_ms;

	if (q->cursor == 0 || q->loading || q->again_bytes >= loaded_limit(q))
		return;
	now_ms = attachment_clock(q->attachment);
	for (struct job *j = jobs_from(q->jobs, q->cursor);
	     j != NULL && j->id < end; j = jobs_after(q->jobs, j)) {
		if (!job_is_waiting(j))
			continue;
		if (j->due_ms > now_ms || j->tries > q->most_tries) {
			expect(q, j->due_ms);
		} else if (lookup_start(&q->lookup, j->id) == 0) {
			q->cursor = j->id + 1;
			q->loading = true;
			return;
		} else {
			expect(q, now_ms + READ_RETRY_MS);
		}
	}
	q->cursor = 0;
	arm_timer(q);
}

static void
on_lookup(struct lookup *l, enum bk_status status)
{
	struct queue *q = l->arg;
	int64_t now_ms = attachment_clock(q->attachment);
	bool found = false;
	struct record m;
	struct job *j;

	q->loading = false;
	while (status == BK_OK && lookup_next(l, &m) &&
	    m.id < attachment_next(q->attachment) &&
	    (m.id == l->id || q->again_bytes < loaded_limit(q))) {
		found |= m.id == l->id;
		j = jobs_find(q->jobs, m.id);
		if (j != NULL && job_is_waiting(j) && j->due_ms <= now_ms &&
		    j->tries <= q->most_tries)
			load(q, &q->again, j, m.body);
	}
	lookup_fini(l);
	if (status != BK_OK && status != BK_ENOENTRY && status != LOG_LOST) {
		attachment_report_unreadable(q->attachment, l->id, status);
		expect(q, now_ms + READ_RETRY_MS);
	} else if (!found && jobs_find(q->jobs, l->id) != NULL) {
		attachment_report_loss(q->attachment, l->id, l->id);
		jobs_finish(q->jobs, l->id, l->id);
	}
	offer(q);
	sweep(q);
}

/* The functions below receive an attachment's messages and the workers'
 * reports. */

struct queue *
queue_open(struct attachment *a, struct job_list *l)
{
	struct queue *q = l->queue;

	if (q != NULL || (q = calloc(1, sizeof(*q))) == NULL)
		return (q);
	q->pool = pool_of(a);
	q->attachment = a;
	q->source = attachment_source(a);
	q->jobs = l;
	q->due_ms = INT64_MAX;
	q->lookup = (struct lookup){.log = q->source.log,
	    .index = q->source.index,
	    .topic = l->topic,
	    .done = on_lookup,
	    .arg = q};
	STAILQ_INIT(&q->fresh);
	STAILQ_INIT(&q->again);
	TAILQ_INSERT_TAIL(&q->pool->all, q, in_all);
	return (l->queue = q);
}

static void
take(struct attachment *a, struct job_list *l, struct job *j,
    const struct record *m)
{
	struct queue *q = queue_open(a, l);

	if (q == NULL) {
		client_end(attachment_client(a), "out of memory");
		return;
	}
	if (!job_is_waiting(j))
		return;
	/* A job that has failed may have to wait for a certain worker, so it
	 * must not take up the space of the fresh jobs. */
	if ((j->due_ms != 0 && j->due_ms > attachment_clock(a)) ||
	    j->failed_in != 0 || j->tries > 0) {
		expect(q, j->due_ms);
		return;
	}
	for (size_t i = 0; q->fresh_bytes == 0 && i < q->pool->group.n; i++) {
		struct worker *w = next_worker(q->pool);

		if (worker_can_accept(w) &&
		    bk_hub_choice_allows(w->choice, 0)) {
			send_job(q, j, m->body, w, attachment_clock(a));
			return;
		}
	}
	load(q, &q->fresh, j, m->body);
	if (q->fresh_bytes >= loaded_limit(q))
		deliver_pause(a, true);
}

static void
detach(struct job_list *l)
{
	struct queue *q = l->queue;

	queue_release(q, NULL, DEPARTURE_FORCED);
	while (!STAILQ_EMPTY(&q->fresh))
		unload(q, &q->fresh, STAILQ_FIRST(&q->fresh));
	while (!STAILQ_EMPTY(&q->again))
		unload(q, &q->again, STAILQ_FIRST(&q->again));
	assert(q->fresh_bytes == 0 && q->again_bytes == 0);
	set_ready(q, false);
	TAILQ_REMOVE(&q->pool->all, q, in_all);
	lookup_fini(&q->lookup);
	if (q->timer != NULL)
		q->source.hub->runtime->env->ops->timer_free(q->timer);
	l->queue = NULL;
	free(q);
}

const struct job_queue_ops queue_ops = {take, detach};

void
queue_move(struct queue *q, struct pool *to)
{
	bool ready = q->is_ready;

	set_ready(q, false);
	TAILQ_REMOVE(&q->pool->all, q, in_all);
	q->pool = to;
	TAILQ_INSERT_TAIL(&to->all, q, in_all);
	set_ready(q, ready);
}

void
queue_release(struct queue *q, struct worker *w, enum departure how)
{
	bool reserve = how == DEPARTURE_FORCED;
	int64_t now_ms = attachment_clock(q->attachment);
	struct job *j;

	JOBS_FOREACH(j, q->jobs) {
		if (j->load == NULL || (w != NULL && j->load != &w->load))
			continue;
		if (w != NULL && client_streams(w->client)->is_frozen)
			j->alone = false;
		job_set_state(q->jobs, j, reserve ? JOB_HELD : JOB_OPEN);
		if (reserve)
			j->due_ms = now_ms + JOB_RESERVE_MS;
		else if (j->alone)
			j->due_ms = now_ms + j->delay_ms;
		/* The job may still be running. */
		if (how == DEPARTURE_ABRUPT && j->started)
			j->due_ms =
			    MAX(j->due_ms, now_ms + RECONNECT_TIME / BK_MS);
		expect(q, j->due_ms);
	}
}

void
queue_reclaim(struct queue *q, struct worker *w, struct bk_bytes held,
    struct bk_buf *kept)
{
	int64_t now_ms = attachment_clock(q->attachment);
	struct bk_hub_outcome o;
	struct bk_cursor c;
	struct job *j;

	w->active_ms = MAX(w->active_ms, now_ms);
	JOBS_FOREACH(j, q->jobs)
		if (j->state == JOB_HELD && j->holder == w->id) {
			job_set_state(q->jobs, j, JOB_OPEN);
			expect(q, 0);
		}
	bk_cursor_init(&c, held.data, held.len);
	while (bk_hub_outcome_next(&c, BK_HUB_LEVEL_2, &o))
		if (o.kind == BK_OUTCOME_HELD &&
		    (j = jobs_find(q->jobs, o.id)) != NULL &&
		    j->state != JOB_HELD && bk_buf_put_varint(kept, o.id) == 0)
			hold(q, j, w, now_ms);
	/* The worker is alive, so its other tries have ended. Their results were
	 * lost with the shard's previous owner. */
	JOBS_FOREACH(j, q->jobs)
		if (j->started && j->holder == w->id && j->state != JOB_HELD) {
			j->started = j->alone = false;
			jobs_touch(q->jobs, j);
		}
}

void
queue_note(struct job_list *l, struct client *c, const struct job *j,
    enum bk_hub_outcome_kind kind)
{
	struct worker *w = worker_of(c);

	if (l->queue == NULL)
		return;
	if (job_is_waiting(j))
		expect(l->queue, j->due_ms);
	if (w != NULL && kind == BK_OUTCOME_DONE)
		w->failures = 0;
	else if (w != NULL && kind == BK_OUTCOME_FAILED &&
	    w->failures < FAILURES_MAX)
		w->failures++;
}
