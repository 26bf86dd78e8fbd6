/* backlog.c - combines a consume position, a job list and a message bound. */
#include "hub-relay/subscriptions/backlog.h"

#include "wire/hedwig/hedwig.h"

#include <sys/param.h>

uint64_t
backlog_bound(const struct topics *t, uint32_t topic)
{
	const struct sub *subs = topics_subs(t, topic);
	struct bk_hub_prefs prefs;
	uint64_t bound = 0;

	for (uint32_t i = 0; i < topics_at(t, topic)->nsubs; i++) {
		if (bk_hub_prefs_decode(topics_prefs(t, &subs[i]), &prefs) !=
			BK_OK ||
		    !prefs.has_bound || prefs.bound == 0)
			return (0);
		bound = MAX(bound, prefs.bound);
	}
	return (bound);
}

/* Return how many of the last ids it takes to include `n` that are not skipped. */
static uint64_t
with_skipped(const struct backlog *b, uint64_t n)
{
	for (size_t i = b->jobs != NULL ? b->jobs->skipped.n : 0; i-- > 0;) {
		const struct bk_id_range *r = &b->jobs->skipped.ranges[i];

		if (b->last - r->last >= n)
			break;
		n += r->last - r->first + 1;
	}
	return (n);
}

/* Return the id of the oldest message that a bound keeps, or 0 if it keeps all. */
static uint64_t
oldest_kept(const struct topics *t, uint32_t topic, const struct backlog *b,
    uint64_t bound)
{
	uint64_t tail = backlog_tail(b), count = backlog_count(b);
	uint64_t id = 0, span = with_skipped(b, bound);

	if (count <= bound)
		return (0);
	if (b->last + 1 - tail >= span)
		return (topics_count_back(t, topic, span));
	for (; count >= bound; count--)
		id = backlog_next(b, id + 1);
	return (id);
}

struct backlog
backlog_of(struct topics *t, uint32_t topic, const struct sub *sub,
    uint64_t bound)
{
	struct backlog b = {.consumed = topics_consumed(t, topic, sub),
	    .last = topics_at(t, topic)->last};
	uint64_t first;

	if (b.consumed >= b.last)
		return (b);
	b.jobs = jobs_of(topics_jobs(t), topic, sub->name);
	if (bound != 0 &&
	    (first = oldest_kept(t, topic, &b, bound)) > b.consumed)
		b.consumed = first - 1;
	return (b);
}

uint64_t
backlog_next(const struct backlog *b, uint64_t id)
{
	return (jobs_next_unfinished(b->jobs, MAX(id, b->consumed + 1)));
}

uint64_t
backlog_tail(const struct backlog *b)
{
	return (MAX(b->consumed, b->jobs != NULL ? b->jobs->frontier : 0) + 1);
}

uint64_t
backlog_count_range(const struct backlog *b, struct bk_id_range ids)
{
	uint64_t tail = backlog_tail(b), n = 0;

	for (uint64_t id = backlog_next(b, ids.first);
	     id < tail && id <= ids.last; id = backlog_next(b, id + 1))
		n++;
	if ((ids.first = MAX(ids.first, tail)) > ids.last)
		return (n);
	n += ids.last - ids.first + 1;
	return (
	    b->jobs != NULL ? n - bk_id_set_count(&b->jobs->skipped, ids) : n);
}

uint64_t
backlog_count(const struct backlog *b)
{
	return (backlog_count_range(b, (struct bk_id_range){1, b->last}));
}

uint64_t
backlog_finished(const struct backlog *b)
{
	return (b->last > b->consumed ?
		b->last - b->consumed - backlog_count(b) :
		0);
}

void
backlog_trim(struct topics *t, struct job_list *l)
{
	uint64_t bound = backlog_bound(t, l->topic);

	if (bound != 0)
		jobs_finish(l, 0,
		    backlog_of(t, l->topic,
			topics_sub_find(t, l->topic, l->subscriber), bound)
			.consumed);
}
