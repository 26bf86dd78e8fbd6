/*
 * pool.c - keeps track of workers and pools.
 *
 * When a worker joins or leaves one subscription, its attachment moves to the
 * pool with the new set of workers. When a connection closes, it leaves its
 * pools, and no attachment moves. A pool that no subscription uses is freed
 * when one of its workers next looks for a pool.
 */
#include "hub-relay/sharing/sharing_impl.h"

#include "base/xalloc.h"

#include <assert.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>

static struct worker *
worker_open(struct client *c)
{
	struct client_streams *streams = client_streams(c);

	if (streams->worker == NULL && !client_is_gone(c)) {
		streams->worker = xcalloc(1, sizeof(*streams->worker));
		streams->worker->client = c;
	}
	return (streams->worker);
}

static void
pool_free(struct pool *p)
{
	deliver_client_closed(p->client);
	assert(TAILQ_EMPTY(&p->all) && p->nready == 0);
	for (size_t i = 0; i < p->group.n; i++) {
		struct worker *w = worker_of(p->members[i]);

		for (size_t k = 0; k < w->npools; k++)
			if (w->pools[k] == p)
				w->pools[k] = w->pools[--w->npools];
	}
	client_close_group(p->client);
	free(p);
}

/* Return the pool that has the same members as `wanted`, or NULL. */
static struct pool *
pool_find(const struct pool *wanted)
{
	const struct worker *w = worker_of(wanted->members[0]);

	for (size_t i = w->npools; i-- > 0;) {
		struct pool *p = w->pools[i];

		if (p->group.n == wanted->group.n &&
		    memcmp(p->members, wanted->members,
			p->group.n * sizeof(struct client *)) == 0)
			return (p);
		if (client_streams_empty(client_streams(p->client)) &&
		    !client_is_awaited(p->client))
			pool_free(p);
	}
	return (NULL);
}

static void
pool_register(struct pool *p)
{
	struct worker *w;

	for (size_t i = 0; i < p->group.n; i++) {
		w = worker_of(p->members[i]);
		XARRAY_RESERVE(w->pools, w->size, w->npools + 1);
	}
	p->client = client_new_group(&p->group);
	client_streams(p->client)->queue_ops = &queue_ops;
	TAILQ_INIT(&p->all);
	TAILQ_INIT(&p->ready);
	for (size_t i = 0; i < p->group.n; i++) {
		w = worker_of(p->members[i]);
		w->pools[w->npools++] = p;
	}
}

/* Return the pool with the members of `base`, which may be NULL, and with or without `c`.
 * The result must have a member. */
static struct pool *
pool_derive(const struct pool *base, struct client *c, bool with)
{
	size_t n = base != NULL ? base->group.n : 0;
	struct pool *p =
	    xcalloc(1, sizeof(*p) + (n + 1) * sizeof(struct client *));
	struct pool *found;

	p->group.members = p->members;
	for (size_t i = 0; i <= n; i++) {
		if (with && (i == n || member_precedes(c, base->members[i]))) {
			p->members[p->group.n++] = c;
			with = false;
		}
		if (i < n && base->members[i] != c)
			p->members[p->group.n++] = base->members[i];
	}
	if ((found = pool_find(p)) == NULL) {
		pool_register(p);
		return (p);
	}
	free(p);
	return (found);
}

struct client *
pool_with(struct client *c, uint32_t id, const struct attachment *a)
{
	static uint64_t last_serial;
	struct worker *w = worker_open(c);
	struct pool *p;

	if (w == NULL)
		return (NULL);
	if (w->serial == 0)
		w->serial = ++last_serial;
	if (w->id == 0)
		w->id = id != 0 ? id : (uint32_t)((uintptr_t)c >> 4) | 1;
	p = pool_derive(a != NULL ? pool_of(a) : NULL, c, true);
	return (p->client);
}

static void
move_attachment(struct attachment *a, struct pool *to)
{
	struct job_list *l = attachment_jobs(a);

	if (l != NULL && l->queue != NULL)
		queue_move(l->queue, to);
	deliver_move(a, to->client);
}

void
worker_join(struct client *c, struct attachment *a, struct client *pool,
    struct bk_bytes held, struct bk_buf *kept)
{
	struct job_list *l = attachment_jobs(a);

	if (l != NULL) {
		(void)queue_open(a, l);
		queue_reclaim(l->queue, worker_of(c), held, kept);
	}
	move_attachment(a, (struct pool *)client_group(pool));
}

static size_t
index_of(const struct pool *p, const struct client *c)
{
	size_t i = 0;

	while (i < p->group.n && p->members[i] != c)
		i++;
	return (i);
}

static void
resume_members(const struct pool *p)
{
	for (size_t i = 0; p->nready > 0 && i < p->group.n; i++)
		worker_resume(p->members[i]);
}

bool
worker_leave(struct client *c, struct attachment *a)
{
	struct job_list *l = attachment_jobs(a);
	struct pool *p = pool_of(a);

	if (p == NULL || index_of(p, c) == p->group.n)
		return (false);
	if (l != NULL && l->queue != NULL)
		queue_release(l->queue, worker_of(c), DEPARTURE_ORDERLY);
	if (p->group.n == 1)
		return (true);
	p = pool_derive(p, c, false);
	move_attachment(a, p);
	resume_members(p);
	return (false);
}

void
worker_closed(struct client *c, bool may_return)
{
	struct worker *w = worker_of(c);
	enum departure how = may_return  ? DEPARTURE_FORCED :
	    client_streams(c)->is_frozen ? DEPARTURE_ORDERLY :
					   DEPARTURE_ABRUPT;
	struct queue *q;

	if (w == NULL)
		return;
	w->credit = 0;
	while (w->npools > 0) {
		struct pool *p = w->pools[--w->npools];
		size_t i = index_of(p, c);

		assert(i < p->group.n);
		TAILQ_FOREACH(q, &p->all, in_all)
			queue_release(q, w, how);
		memmove(p->members + i, p->members + i + 1,
		    (--p->group.n - i) * sizeof(struct client *));
		if (p->group.n == 0)
			pool_free(p);
		else
			resume_members(p);
	}
	assert(w->load.count == 0 && w->load.bytes == 0);
	client_streams(c)->worker = NULL;
	priority_free(w->priority);
	free(w->pools);
	free(w);
}

uint32_t
worker_id(struct client *c)
{
	return (worker_of(c) != NULL ? worker_of(c)->id : 0);
}

void
worker_set_choice(struct client *c, struct bk_hub_choice choice)
{
	struct worker *w =
	    bk_hub_choice_is_narrow(choice) ? worker_open(c) : worker_of(c);

	if (w != NULL)
		w->choice = choice;
}

static void
on_priority_timer(void *client)
{
	worker_resume(client);
}

void
worker_set_order(struct client *c, struct bk_env *env, struct bk_bytes order)
{
	struct worker *w;

	if (!bk_hub_order_is_valid(order))
		client_end(c, "malformed order of topics");
	else if ((w = worker_open(c)) != NULL && w->priority == NULL)
		w->priority = priority_new(env, order, on_priority_timer, c);
}

void
worker_set_credit(struct client *c, uint64_t credit)
{
	struct worker *w = credit > 0 ? worker_open(c) : worker_of(c);

	if (w != NULL)
		w->credit = (uint32_t)MIN(credit, UINT32_MAX);
	if (w != NULL && w->priority != NULL)
		w->priority->owes_answer = credit > 0;
	worker_resume(c);
}
