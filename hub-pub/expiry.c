/*
 * expiry.c - applies the old and the new retention rule to a topic's range of ids.
 *
 * If a limit cannot be evaluated, an old one is assumed to keep everything and a new
 * one nothing, so that the result is an upper bound.
 */
#include "hub-pub/expiry.h"

#include "base/os/clock.h"
#include "connect/hub_inspect.h"

#include <sys/param.h>

/* Roughly what a hub adds to a message's size, besides the name of the region. */
#define METADATA_BYTES 20

/* The ids above `after`, up to and including `last`, are retained. */
struct range {
	struct bk_hubs *hubs;
	struct bk_bytes topic;
	uint64_t after, last;
	int64_t deadline;
};

static int64_t
size_of(const struct bk_hub_message *m)
{
	return ((int64_t)(m->body.len + m->header.len + m->region.len +
	    METADATA_BYTES));
}

static bool
add_size(void *excess, const struct bk_hub_message *m)
{
	*(int64_t *)excess += size_of(m);
	return (true);
}

static bool
subtract_size(void *excess, const struct bk_hub_message *m)
{
	*(int64_t *)excess -= size_of(m);
	return (*(int64_t *)excess >= 0);
}

/* Measure the range, and then drop its oldest messages until the excess is gone. */
static bool
limit_size(struct range *r, int64_t bytes)
{
	int64_t excess = -bytes;
	struct bk_hubs_scan scan = {.topic = r->topic,
	    .after = r->after,
	    .last = r->last,
	    .deadline = r->deadline,
	    .visit = add_size,
	    .arg = &excess};

	if (bk_hubs_scan(r->hubs, &scan) != BK_OK)
		return (false);
	scan.after = r->after;
	scan.visit = subtract_size;
	if (excess > 0 && bk_hubs_scan(r->hubs, &scan) != BK_OK)
		return (false);
	r->after = MIN(scan.after, r->last);
	return (true);
}

static bool
limit_age(struct range *r, int64_t age_ms)
{
	int64_t since = bk_wall_ms() - age_ms;
	struct bk_hubs_position p;
	enum bk_status status = bk_hubs_locate(r->hubs, r->topic, BK_SEEK_TIME,
	    (uint64_t)MAX(since, 0), &p);

	if (status == BK_OK)
		r->after = MAX(r->after, MIN(p.at.consumed, r->last));
	bk_buf_fini(&p.frame);
	return (status == BK_OK);
}

/* Apply the limits of `k` that are stricter than those already applied. Return false
 * if one cannot be evaluated. */
static bool
apply(struct range *r, const struct bk_hub_retention *k,
    const struct bk_hub_retention *applied)
{
	if (!rule_is_set(k))
		r->after = r->last;
	if (k->count != 0 && r->last - r->after > (uint64_t)k->count)
		r->after = r->last - (uint64_t)k->count;
	return ((!limit_is_stricter(k->age_ms, applied->age_ms) ||
		    limit_age(r, k->age_ms)) &&
	    (!limit_is_stricter(k->bytes, applied->bytes) ||
		limit_size(r, k->bytes)));
}

struct expiry
expiry_predict(const struct options *o, struct bk_hubs *hubs,
    const struct bk_hub_topic_state *t)
{
	struct range r = {.hubs = hubs,
	    .topic = bk_text_bytes(o->topic),
	    .after = MIN(MAX(t->first, 1) - 1, t->last),
	    .last = t->last,
	    .deadline = bk_clock_now() + BK_INSPECT_TIME};
	struct expiry e = {
	    .precision =
		o->keep.bytes != 0 || t->keep.bytes != 0 ? "about " : ""};

	/* The hub has applied the old age to t->first, by its own clock. */
	if (!apply(&r, &t->keep,
		&(struct bk_hub_retention){.age_ms = t->keep.age_ms}) ||
	    t->first == 0)
		e.is_uncounted = true;
	e.retained = e.released = r.last - r.after;
	if (apply(&r, &o->keep, &t->keep))
		e.released -= r.last - r.after;
	else
		e.is_uncounted = true;
	if (e.is_uncounted)
		e.precision = "up to ";
	return (e);
}
