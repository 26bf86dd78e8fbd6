/*
 * loss.c - predicts what the options do to the backlog of one subscription.
 *
 * A move or a bound discards the backlog up to some id, and a filter discards part of
 * the rest. Messages that the stored filter or --seek skips anyway do not count. The
 * messages themselves are read only if a filter is involved.
 */
#include "hub-sub/loss.h"

#include "client/hub/hub_query.h"
#include "connect/hub_inspect.h"
#include "format/print/sub_settings.h"
#include "hub-sub/subscribe/span.h"
#include "hub-sub/subscribe/topic.h"

#include <sys/param.h>

/* A mere warning must not delay the start, so it reads at most this many messages. */
#define WARNING_READS_MAX 10000

struct prediction {
	struct loss *total;
	struct bk_bytes topic;
	struct span *backlog;
	struct span_gap finished; /* follows the scan through the backlog */
	struct bk_bytes old_filter, new_filter;
	uint64_t cut; /* the last id that a move or a bound discards */
};

/* Return the id up to which --seek skips messages on purpose. */
static uint64_t
seek_target(const struct options *o, const struct span *s)
{
	if (o->seek == BK_SEEK_END)
		return (s->last);
	if (o->seek == BK_SEEK_SKIP)
		return (s->before + MIN(o->seek_to, s->last - s->before));
	if (o->seek == BK_SEEK_ID && o->number == NUMBER_NONE &&
	    o->seek_to > s->before)
		return (MIN(o->seek_to - 1, s->last));
	return (s->before);
}

/* Move the cut to where -n or --since begins. */
static enum bk_status
predict_move(struct prediction *p)
{
	const struct options *o = p->total->o;
	struct bk_hubs_position target;
	struct span *retained = NULL;
	enum bk_status status = bk_hubs_locate(p->total->hubs, p->topic,
	    o->number != NUMBER_NONE ? BK_SEEK_START : BK_SEEK_TIME, o->seek_to,
	    &target);
	uint64_t cut = target.at.consumed;

	if (status == BK_OK && o->number != NUMBER_NONE) {
		retained = span_new(&target.at);
		cut = span_position(retained, o);
	}
	p->cut = MAX(p->cut, MIN(cut, p->backlog->last));
	span_free(retained);
	bk_buf_fini(&target.frame);
	return (status);
}

static bool
next_other(const struct options *o, struct bk_cursor *subs,
    struct bk_hub_sub_state *s)
{
	while (bk_hub_sub_state_next(subs, s))
		if (!bk_bytes_equal(s->name, bk_text_bytes(o->subscriber)))
			return (true);
	return (false);
}

/* Return the bound that will apply to the whole topic, or UINT64_MAX, and count what
 * it takes from the other subscriptions. */
static uint64_t
common_bound(struct loss *l, const struct bk_hub_topic_state *t)
{
	uint64_t bound = l->o->prefs.bound;
	struct bk_hub_sub_state s;
	struct bk_cursor subs;

	bk_cursor_init(&subs, t->subs.data, t->subs.len);
	while (next_other(l->o, &subs, &s))
		bound =
		    s.prefs.bound == 0 ? UINT64_MAX : MAX(bound, s.prefs.bound);
	bk_cursor_init(&subs, t->subs.data, t->subs.len);
	while (next_other(l->o, &subs, &s)) {
		uint64_t lag = t->last - MIN(t->last, s.consumed + s.finished);

		l->of_others += lag - MIN(lag, bound);
	}
	return (bound);
}

/* Move the cut to where --bound begins. A client without the right "admin" cannot see
 * the other subscriptions, and assumes that its own bound applies. */
static void
predict_bound(struct prediction *p)
{
	const struct bk_hub_request request = {.type = BK_HUB_REQ_TOPIC,
	    .topic = p->topic,
	    .omits_first = true};
	struct options newest = {.number = NUMBER_LAST,
	    .seek_to = p->total->o->prefs.bound};
	struct bk_hub_topic_state t;
	struct bk_hub_reply a;
	uint64_t cut;

	if (bk_hub_query_wait(p->total->hubs->hub, &request, &a) == BK_OK &&
	    bk_hub_topic_state_decode(bk_buf_content(&a.result), &t) == BK_OK)
		newest.seek_to = common_bound(p->total, &t);
	else
		p->total->is_upper_bound = true;
	bk_buf_fini(&a.result);
	cut = span_position(p->backlog, &newest);
	p->cut = MAX(p->cut, cut);
}

bool
loss_narrows_filter(const struct options *o, const struct bk_hub_prefs *stored)
{
	struct bk_buf header = {0};
	bool narrows =
	    bk_hub_header_put(&header, bk_sub_filter(stored)) == -1 ||
	    !bk_hub_filter_passes(bk_sub_filter(&o->prefs),
		bk_buf_content(&header));

	bk_buf_fini(&header);
	return (narrows);
}

bool
loss_lowers_bound(const struct options *o, const struct bk_hub_prefs *stored)
{
	return (o->prefs.bound > 0 &&
	    (stored->bound == 0 || o->prefs.bound < stored->bound));
}

static bool
count_message(void *arg, const struct bk_hub_message *m)
{
	struct prediction *p = arg;

	if (span_has(p->backlog, &p->finished, m->id) &&
	    bk_hub_filter_passes(p->old_filter, m->header) &&
	    (m->id <= p->cut ||
		!bk_hub_filter_passes(p->new_filter, m->header))) {
		p->total->messages++;
		p->total->filtered += m->id > p->cut;
	}
	return (true);
}

/* Return whether a scan is within the limit, and if so count its messages as read. */
static bool
reserve_reads(struct loss *l, const struct bk_hubs_scan *scan)
{
	uint64_t n = scan->last - MIN(scan->after, scan->last);

	if (l->only_filter && n > WARNING_READS_MAX - l->reads)
		return (false);
	l->reads += n;
	return (true);
}

static enum bk_status
predict(struct prediction *p, const struct bk_hub_prefs *stored)
{
	struct loss *l = p->total;
	struct bk_hubs_scan scan = {.topic = p->topic,
	    .after = seek_target(l->o, p->backlog),
	    .deadline = l->deadline,
	    .visit = count_message,
	    .arg = p};
	bool narrows = loss_narrows_filter(l->o, stored);
	enum bk_status status;

	if (l->only_filter && !narrows)
		return (BK_OK);
	p->cut = scan.after;
	if (options_move_implicitly(l->o) && p->cut < p->backlog->last &&
	    (status = predict_move(p)) != BK_OK)
		return (status);
	if (!l->only_filter && loss_lowers_bound(l->o, stored))
		predict_bound(p);
	if (p->old_filter.len == 0) {
		l->messages += span_count(p->backlog, scan.after, p->cut);
		scan.after = p->cut;
	}
	l->narrows_filter |= narrows;
	scan.last = narrows ? p->backlog->last : p->cut;
	p->finished = span_gaps(p->backlog);
	if (!reserve_reads(l, &scan) || bk_hubs_scan(l->hubs, &scan) != BK_OK) {
		l->messages += span_count(p->backlog, scan.after, scan.last);
		l->filtered +=
		    span_count(p->backlog, MAX(scan.after, p->cut), scan.last);
		l->is_upper_bound = l->is_uncounted = true;
	}
	return (BK_OK);
}

enum bk_status
loss_count(struct loss *l, struct bk_bytes topic)
{
	struct prediction p = {.total = l,
	    .topic = topic,
	    .new_filter = bk_sub_filter(&l->o->prefs)};
	struct bk_hubs_position now;
	enum bk_status status = bk_hubs_subscription(l->hubs, topic,
	    bk_text_bytes(l->o->subscriber), &now);

	if (status == BK_OK)
		p.backlog = span_new(&now.at);
	if (status == BK_OK) {
		l->backlog += bk_hub_lag(&now.at);
		p.old_filter = bk_sub_filter(&now.at.prefs);
		status = predict(&p, &now.at.prefs);
	}
	span_free(p.backlog);
	bk_buf_fini(&now.frame);
	return (status);
}
