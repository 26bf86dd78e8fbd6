/*
 * hub_priority.c - keeps a worker's order of topics, and knows which hubs may have an
 * urgent job.
 *
 * A hub assigns its most urgent job whenever the worker has credit, or else reports the rank
 * of its next one. Its latest answer therefore bounds the rank of its other jobs.
 */
#include "client/hub/hub_consumer.h"

#include "client/hub/hub_impl.h"
#include "wire/hedwig/hedwig_priority.h"

/* A topic whose hub is down delays the start of the others for at most this time. */
#define ATTACH_WAIT (5 * BK_SECOND)

void
bk_hub_set_order(struct bk_hub *h, struct bk_bytes order,
    void (*answered)(void *arg), void *arg)
{
	h->priority = (struct bk_hub_priority){order, answered, arg};
}

struct attachments {
	bool has_active, has_queued;
};

static void
add_route(struct bk_hub_route *r, void *arg)
{
	struct attachments *all = arg;

	all->has_active |= !TAILQ_EMPTY(&r->active);
	all->has_queued |= !TAILQ_EMPTY(&r->queued);
}

static bool
is_attached(struct bk_hub *h)
{
	struct attachments all = {0};

	bk_hub_each_route(h, add_route, &all);
	return (
	    all.has_active && !all.has_queued && h->requested + h->nbusy == 0);
}

bool
bk_hub_priority_withholds_credit(struct bk_hub_link *link, int64_t now)
{
	struct bk_hub_link_priority *p = &link->priority;

	if (link->hub->priority.order.len == 0)
		return (false);
	if (link->beat_at == 0)
		*p = (struct bk_hub_link_priority){.rank = BK_HUB_RANK_LAST,
		    .withheld_until = now + ATTACH_WAIT};
	if (now < p->withheld_until && is_attached(link->hub))
		p->withheld_until = 0;
	return (now < p->withheld_until);
}

static void
set_rank(struct bk_hub_link *link, uint32_t rank)
{
	link->priority.rank = rank;
	link->priority.since = bk_clock_coarse();
}

void
bk_hub_priority_await(struct bk_hub_link *link)
{
	/* A hub that hangs delays the worker only once. */
	if (link->hub->priority.order.len > 0 && !link->priority.is_silent)
		set_rank(link, 0);
	link->priority.is_silent = true;
}

void
bk_hub_priority_reported(struct bk_hub_link *link, uint32_t rank)
{
	const struct bk_hub_priority *p = &link->hub->priority;

	set_rank(link, rank);
	if (p->order.len > 0)
		p->answered(p->arg);
}

uint32_t
bk_hub_note_job(struct bk_hub_sub *s)
{
	const uint32_t rank =
	    bk_hub_order_rank(s->hub->priority.order, bk_hub_sub_topic(s));

	set_rank(s->route->link, rank);
	return (rank);
}

void
bk_hub_expect_job(struct bk_hub_sub *s)
{
	/* A hub that has no job has credit already, and will not answer again. */
	if (s->state == BK_SUB_ATTACHED &&
	    s->route->link->priority.rank != BK_HUB_RANK_LAST)
		bk_hub_priority_await(s->route->link);
}

bool
bk_hub_expects_more_urgent(const struct bk_hub_sub *s, uint32_t rank)
{
	const int64_t now = bk_clock_coarse();
	const struct bk_hub_link *link;

	TAILQ_FOREACH(link, &s->hub->links, next)
		if (link != s->route->link && link->beat_at != 0 &&
		    link->priority.rank < rank &&
		    now - link->priority.since < BK_HUB_ANSWER_WAIT)
			return (true);
	return (false);
}
