/*
 * priority.c - decides whether a worker with an order of topics waits for an urgent job.
 *
 * A job is ready even if the hub has yet to read it from the log. Less urgent jobs that
 * are in memory therefore wait for that read, unless it seems to be stuck.
 */
#include "hub-relay/sharing/sharing_impl.h"

#include "base/xalloc.h"
#include "crypto/digest.h"

#include <assert.h>
#include <stdlib.h>

#define WAIT_MAX (5 * BK_SECOND)
/* A read may find nothing for the worker, and then causes no event. */
#define POLL (5 * BK_MS)

/* The table chooses a slot by the bits above the lowest 20, and reserves 0. With so few
 * names, an unkeyed hash is safe. */
static uint64_t
hash_of(struct bk_bytes topic)
{
	return ((uint64_t)bk_crc32c(0, topic.data, topic.len) << 20 | 1);
}

static uint32_t
find_rank(const struct priority *p, struct bk_bytes topic)
{
	const uint64_t hash = hash_of(topic);
	const struct bk_hash_slot *slot = NULL;

	while ((slot = bk_hash_table_find(&p->ranks, hash, slot)) != NULL)
		if (bk_bytes_equal(p->topics[slot->value], topic))
			return ((uint32_t)slot->value);
	return (BK_HUB_RANK_LAST);
}

/* A topic that is listed twice keeps its first rank. */
static void
index_order(struct priority *p)
{
	struct bk_hash_slot *slot;
	struct bk_bytes topic;
	struct bk_cursor c;

	bk_cursor_init(&c, bk_buf_head(&p->order), bk_buf_len(&p->order));
	for (uint32_t rank = 0; bk_hub_order_next(&c, &topic); rank++) {
		assert(rank < BK_HUB_ORDER_MAX);
		if (find_rank(p, topic) != BK_HUB_RANK_LAST)
			continue;
		p->topics[rank] = topic;
		slot = xnonnull(bk_hash_table_add(&p->ranks, hash_of(topic)));
		slot->value = rank;
	}
}

struct priority *
priority_new(struct bk_env *env, struct bk_bytes order,
    void (*resume)(void *arg), void *arg)
{
	struct priority *p = xcalloc(1, sizeof(*p));

	p->env = env;
	xbuf_put(&p->order, order.data, order.len);
	index_order(p);
	p->timer = xnonnull(env->ops->timer_new(env, resume, arg));
	return (p);
}

void
priority_free(struct priority *p)
{
	if (p == NULL)
		return;
	if (p->timer != NULL)
		p->env->ops->timer_free(p->timer);
	bk_hash_table_fini(&p->ranks);
	bk_buf_fini(&p->order);
	free(p);
}

uint32_t
priority_rank(const struct priority *p, const struct attachment *a)
{
	return (find_rank(p, attachment_topic(a)));
}

void
priority_wake(struct priority *p)
{
	p->env->ops->timer_set(p->timer, 0);
}

/* Under a limit per topic, a job waits until the end of its predecessor is stored. Return
 * true if the worker that reported that end needs its remaining credit for such jobs. */
static bool
awaits_place(const struct queue *q, const struct worker *w)
{
	return (q->per_topic != 0 && q->finisher == w->id &&
	    queue_unstored_ends(q) >= w->credit - w->load.count &&
	    (q->fresh_bytes + q->again_bytes > 0 ||
		attachment_is_searching(q->attachment)));
}

/* Return true if the hub is about to have a job of an attachment in memory. */
static bool
is_loading(const struct attachment *a, const struct queue *q,
    const struct worker *w)
{
	if (q == NULL)
		return (attachment_is_searching(a));
	if (q->is_paused)
		return (false);
	if (q->fetch != NULL || q->loading || awaits_place(q, w))
		return (true);
	if (q->cursor == 0 && q->due_ms <= attachment_clock(a))
		return (true);
	return (attachment_is_searching(a) &&
	    attachment_next(a) <= queue_last_place(q));
}

bool
priority_awaits(struct worker *w, const struct attachment *a, uint32_t rank)
{
	const bool is_awaited = is_loading(a, attachment_queue(a), w);

	w->priority->is_stuck[rank] &= is_awaited;
	return (is_awaited && !w->priority->is_stuck[rank]);
}

void
priority_wait(struct priority *p, uint32_t rank)
{
	const int64_t now = bk_now(p->env);

	if (p->wait_end == 0) {
		p->wait_end = now + WAIT_MAX;
	} else if (now >= p->wait_end) {
		p->is_stuck[rank] = true;
		p->wait_end = 0;
	}
	p->env->ops->timer_set(p->timer, POLL);
}

void
priority_note_job(struct priority *p, const struct attachment *a)
{
	p->is_stuck[priority_rank(p, a)] = false;
	p->wait_end = 0;
	p->is_known_empty = p->owes_answer = false;
}

void
priority_report(struct worker *w, uint32_t rank)
{
	w->priority->is_known_empty = rank == BK_HUB_RANK_LAST;
	w->priority->owes_answer = false;
	client_respond(w->client,
	    &(struct bk_hub_response){.next_rank = rank + 1});
}
