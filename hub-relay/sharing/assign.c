/*
 * assign.c - assigns the jobs of shared subscriptions to workers.
 *
 * Workers take turns. So do the queues of a worker, so that no topic starves, unless the
 * worker has an order of topics. A job with a stub (see load.c) is assigned at once, and
 * sent when its message has been fetched.
 */
#include "hub-relay/sharing/sharing_impl.h"

#include "base/xalloc.h"

#include <assert.h>
#include <errno.h>
#include <stdlib.h>

#define TURN_MAX 64 /* most jobs that a worker takes from one queue in a row */
/* The search for the fewest tries covers this many queues of a pool, in turn. */
#define COMPARED_MAX 256

/* A loaded job that could be assigned. `job` is NULL if there is none. */
struct candidate {
	struct queue *queue;
	struct messages *list;
	struct message *message;
	struct job *job;
};

void
queue_hold(struct queue *q, struct job *j, struct worker *w, int64_t now_ms)
{
	job_assign(q->jobs, j, JOB_HELD, w->id, now_ms);
	j->load = &w->load;
	w->load.count++;
	w->load.bytes += j->size;
	w->active_ms = now_ms;
}

/* Assign a worker a job whose message has `size` bytes, and has not been sent yet. */
static void
hold_new(struct queue *q, struct job *j, size_t size, struct worker *w,
    int64_t now_ms)
{
	assert(j->load == NULL && w->load.count < w->credit);
	j->size = (uint32_t)size;
	queue_hold(q, j, w, now_ms);
	if (w->priority != NULL)
		priority_note_job(w->priority, q->attachment);
}

/* Send a worker the job that it holds. */
static void
send_job(struct queue *q, struct job *j, struct bk_bytes body, struct worker *w)
{
	struct bk_bytes topic = topics_name(q->source.topics, q->jobs->topic);
	struct bk_bytes name =
	    intern_text(q->source.hub->names, q->jobs->subscriber);
	struct bk_buf *out = client_out(w->client);
	const size_t start = bk_buf_len(out);
	int encoded;

	assert(j->load == &w->load && !q->is_paused);
	j->deliveries++;
	if (j->tries > 0 || j->suspect) {
		struct bk_hub_response r =
		    attachment_job_delivery(q->attachment, j, body,
			j->deliveries);

		encoded = bk_hub_response_encode(&r, out);
	} else {
		encoded =
		    bk_hub_delivery_put(body, topic, name, j->deliveries, out);
	}
	if (encoded == 0)
		client_flush_messages(w->client, start);
	else
		client_end(w->client, strerror(errno));
}

void
queue_revoke_fetch(struct queue *q, const struct worker *w)
{
	struct fetch *f = q->fetch;
	struct job *j;

	if (f == NULL || f->worker == NULL || (w != NULL && f->worker != w))
		return;
	j = jobs_find(q->jobs, f->lookup.id);
	if (j != NULL && j->load == &f->worker->load) {
		job_set_state(q->jobs, j, JOB_OPEN);
		queue_expect(q, 0);
	}
	f->worker = NULL;
}

void
queue_free_fetch(struct queue *q)
{
	if (q->fetch != NULL)
		lookup_fini(&q->fetch->lookup);
	free(q->fetch);
	q->fetch = NULL;
}

/* A job that cannot be sent is left to a sweep, which also reports a lost message. */
static void
on_fetched(struct lookup *l, enum bk_status status)
{
	struct queue *q = l->arg;
	struct worker *w = q->fetch->worker;
	struct job *j = jobs_find(q->jobs, l->id);
	const bool is_wanted = w != NULL && j != NULL && j->load == &w->load &&
	    !q->is_paused && client_out(w->client) != NULL;
	struct record m;

	if (is_wanted && status == BK_OK && lookup_next(l, &m) && m.id == l->id)
		send_job(q, j, m.body, w);
	else
		queue_revoke_fetch(q, NULL);
	queue_free_fetch(q);
	if (w != NULL)
		worker_resume(w->client);
	queue_offer(q);
}

/* Start to read the message of a job that a worker holds. */
static void
fetch_job(struct queue *q, const struct job *j, struct worker *w)
{
	assert(q->fetch == NULL);
	q->fetch = xmalloc(sizeof(*q->fetch));
	*q->fetch = (struct fetch){queue_lookup(q, on_fetched), w};
	lookup_start(&q->fetch->lookup, j->id);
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
	const uint64_t last = queue_last_place(q);
	struct message *m, *next;

	for (m = STAILQ_FIRST(list); m != NULL && !is_best(c, w); m = next) {
		struct job *j = jobs_find(q->jobs, m->id);

		next = STAILQ_NEXT(m, next);
		/* A former holder may have finished or reclaimed the job. */
		if (j == NULL || j->state != JOB_LOADED)
			queue_unload(q, list, m);
		else if (m->id > last && list == &q->fresh)
			return; /* The list is sorted. */
		else if (m->id <= last &&
		    (c->job == NULL || j->tries < c->job->tries) &&
		    worker_may_have(w, q, j, now_ms))
			*c = (struct candidate){q, list, m, j};
	}
}

/* Return the job that a queue has for a worker. There is none while a better one is being
 * read. The caller must call queue_refill() afterwards. */
static struct candidate
choose(struct queue *q, const struct worker *w, int64_t now_ms)
{
	bool fresh_first = q->fresh_next || w->choice.fewest_tries;
	struct candidate c = {.queue = q};
	uint32_t tries;

	if (q->fetch != NULL)
		return (c);
	search(&c, fresh_first ? &q->fresh : &q->again, w, now_ms);
	search(&c, fresh_first ? &q->again : &q->fresh, w, now_ms);
	if (is_best(&c, w) || !bk_hub_choice_is_narrow(w->choice))
		return (c);
	tries = tries_of(&c);
	queue_reload_for(q, w, tries, now_ms);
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
	const struct message *m = c->message;

	hold_new(q, c->job, m->len, w, now_ms);
	if (m->is_stub)
		fetch_job(q, c->job, w);
	else
		send_job(q, c->job, (struct bk_bytes){m->encoded, m->len}, w);
	queue_unload(q, c->list, c->message);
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

/* The most urgent job for a worker that has an order of topics. */
struct urgency {
	/* The lowest key wins. Its low 32 bits are the topic's rank. If the worker prefers
	 * the fewest tries, the high 32 bits are the job's tries. */
	uint64_t key;
	struct queue *queue; /* NULL if the job is still being loaded */
};

/* Replace *best if an attachment has a more urgent job for a worker. */
static void
compare_urgency(struct urgency *best, struct attachment *a, struct worker *w)
{
	const uint32_t rank = priority_rank(w->priority, a);
	struct queue *q;

	if (rank >= best->key)
		return;
	if ((q = attachment_queue(a)) != NULL) {
		const struct candidate c = choose(q, w, attachment_clock(a));
		const uint64_t tries =
		    w->choice.fewest_tries ? tries_of(&c) : 0;

		if (c.job != NULL && (tries << 32 | rank) < best->key)
			*best = (struct urgency){tries << 32 | rank, q};
		queue_refill(q);
	}
	if (rank < best->key && priority_awaits(w, a, rank))
		*best = (struct urgency){rank, NULL};
}

/* Return the most urgent job whose key is below `limit`, or else that limit. */
static struct urgency
most_urgent(struct worker *w, uint64_t limit)
{
	struct urgency best = {limit, NULL};

	for (size_t i = 0; i < w->npools; i++)
		for (struct attachment *a = NULL;
		     (a = attachment_of_group(w->pools[i]->client, a)) != NULL;)
			compare_urgency(&best, a, w);
	return (best);
}

/* Return true if a worker must not take a job of `q` now, because a more urgent one exists.
 * In either case, schedule serve_in_order(), which assigns that job or reports a rank. */
static bool
is_outranked(struct queue *q, struct worker *w)
{
	uint32_t rank;

	if (w->priority == NULL || !worker_can_accept(w))
		return (false);
	priority_wake(w->priority);
	rank = priority_rank(w->priority, q->attachment);
	return (rank > 0 && most_urgent(w, rank).key < rank);
}

static struct worker *
next_worker(struct pool *p)
{
	p->turn = (p->turn + 1) % p->group.n;
	return (worker_of(p->members[p->turn]));
}

void
queue_offer(struct queue *q)
{
	int64_t now_ms = attachment_clock(q->attachment);

	for (size_t idle = 0; idle < q->pool->group.n;) {
		struct worker *w = next_worker(q->pool);

		idle =
		    !is_outranked(q, w) && assign(q, w, now_ms) ? 0 : idle + 1;
	}
	queue_refill(q);
}

void
queue_offer_fresh(struct queue *q, struct job *j, struct bk_bytes body)
{
	bool is_next = q->fresh_bytes == 0 && q->fetch == NULL &&
	    j->id <= queue_last_place(q);

	for (size_t i = 0; is_next && i < q->pool->group.n; i++) {
		struct worker *w = next_worker(q->pool);

		if (worker_can_accept(w) &&
		    bk_hub_choice_allows(w->choice, 0) && !is_outranked(q, w)) {
			hold_new(q, j, body.len, w,
			    attachment_clock(q->attachment));
			send_job(q, j, body, w);
			return;
		}
	}
	queue_load(q, &q->fresh, j, body);
	if (q->fresh_bytes >= queue_loaded_limit(q))
		deliver_pause(q->attachment, true);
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
		queue_refill(q);
	}
}

/* Assign a worker the job with the fewest tries from all of its queues. Return true if it
 * got one. */
static bool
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
	queue_refill(best);
	return (assigned);
}

/* Assign the jobs of a pool's queues to a worker. Return true if it got any. */
static bool
queues_serve(struct pool *p, struct worker *w)
{
	for (size_t left = p->nready; left > 0 && worker_can_accept(w);
	     left--) {
		struct queue *q = TAILQ_FIRST(&p->ready);
		int64_t now_ms = attachment_clock(q->attachment);
		int n = 0;

		while (n < TURN_MAX && assign(q, w, now_ms))
			n++;
		queue_refill(q);
		if (n > 0)
			return (true);
	}
	return (false);
}

/* A worker with several hubs waits for this report before it starts a less urgent job. */
static void
report_next_rank(struct worker *w)
{
	const struct priority *p = w->priority;

	if (worker_can_accept(w) && (p->owes_answer || !p->is_known_empty))
		priority_report(w, BK_HUB_RANK_LAST);
	else if (p->owes_answer)
		priority_report(w,
		    (uint32_t)most_urgent(w, BK_HUB_RANK_LAST - 1).key);
}

/* Assign a worker the jobs of its most urgent topics. */
static void
serve_in_order(struct worker *w)
{
	while (worker_can_accept(w)) {
		const struct urgency u = most_urgent(w, UINT64_MAX);
		bool assigned;

		if (u.key == UINT64_MAX)
			break;
		assigned = u.queue != NULL &&
		    assign(u.queue, w, attachment_clock(u.queue->attachment));
		if (u.queue != NULL)
			queue_refill(u.queue);
		if (!assigned) {
			priority_wait(w->priority, (uint32_t)u.key);
			return;
		}
	}
	w->priority->wait_end = 0;
	report_next_rank(w);
}

void
worker_resume(struct client *c)
{
	struct worker *w = worker_of(c);

	if (w != NULL && w->priority != NULL) {
		serve_in_order(w);
		return;
	}
	if (w != NULL && w->choice.fewest_tries) {
		while (queues_serve_fewest(w))
			continue;
		return;
	}
	for (size_t idle = 0; w != NULL && idle < w->npools;) {
		w->turn = (w->turn + 1) % w->npools;
		idle = queues_serve(w->pools[w->turn], w) ? 0 : idle + 1;
	}
}
