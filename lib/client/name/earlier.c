/* earlier.c - builds, stores and uses the summaries of a log's earlier ledgers. */
#include "client/name/earlier.h"

#include "client/core/lost.h"
#include "client/ledger/ledger_times.h"
#include "client/ledger/outliers.h"
#include "client/ledger/possible_size.h"

#include <assert.h>
#include <stdckdint.h>
#include <stddef.h>
#include <string.h>
#include <sys/param.h>

#define VERSION 1
#define NUMBERS(bytes) ((bytes) / sizeof(int64_t))
/* While no group is accepted, each batch of ledgers is this many times as large as the last. */
#define GROWTH 8
#define WIDTH_MAX 128
/* After this many round trips in which groups have saved less than a full batch, the walk
 * prefers needless requests to further round trips. */
#define SLOW_ROUNDS_MAX 8

static size_t
stored_numbers(const struct bk_earlier *e)
{
	return (NUMBERS(offsetof(struct bk_earlier, groups) +
	    (size_t)e->ngroups * sizeof(*e->groups)));
}

/* Decode the key of the ledger at `position`, or zero *e if it is missing or invalid. The
 * key of a copied ledger is invalid, because the copy of a log may differ from the original. */
static void
decode(const struct bk_ledger_meta *m, uint64_t position, struct bk_earlier *e)
{
	size_t n =
	    bk_ledger_numbers_get(m, BK_EARLIER_KEY, e, NUMBERS(sizeof(*e)));
	bool is_valid = n >= NUMBERS(offsetof(struct bk_earlier, groups)) &&
	    e->version == VERSION && (uint64_t)e->position == position &&
	    e->ngroups <= BK_GROUPS_MAX && n == stored_numbers(e) &&
	    bk_ledger_meta_custom(m, BK_COPIED_KEY) == NULL;

	for (int64_t i = 0; is_valid && i < e->ngroups; i++) {
		uint64_t ledgers = (uint64_t)e->groups[i].ledgers;

		is_valid = ledgers > 0 && ledgers <= position;
		position -= ledgers;
	}
	if (!is_valid)
		*e = (struct bk_earlier){0};
}

bool
bk_order_steps_back(struct bk_order *o, const struct bk_ledger_meta *m)
{
	bool has_line_times = bk_ledger_has_line_times(m), steps;
	struct bk_ledger_times t;

	if (!bk_ledger_times_get(m, &t) || t.ascending <= 1)
		o->flags &= ~BK_ORDER_ASCENDS;
	if (m->state == BK_LEDGER_CLOSED && m->last_entry < 0)
		return (false);
	steps = (o->flags & BK_ORDER_ASCENDS) == 0 &&
	    (has_line_times || (o->flags & BK_ORDER_LINE_TIMES) != 0);
	/* An overlap within the ledger's own disorder is no step. */
	if (o->max_ms > 0 && t.max_ms > 0 &&
	    o->max_ms - t.min_ms <= bk_ledger_lag(m))
		steps = false;
	*o = (struct bk_order){BK_ORDER_KNOWN | BK_ORDER_ASCENDS |
		(has_line_times ? BK_ORDER_LINE_TIMES : 0),
	    t.max_ms};
	return (steps);
}

void
bk_group_init(struct bk_group *g, const struct bk_ledger_meta *m)
{
	struct bk_ledger_times t = {0};
	struct bk_outliers o = {0};

	if (m->last_entry >= 0 && bk_ledger_times_get(m, &t) &&
	    !bk_outliers_get(m, m->last_entry + 1, &o))
		o.main_ms = t.min_ms;
	*g = (struct bk_group){1, m->last_entry + 1, m->length, m->write_quorum,
	    0, t.min_ms, o.max_ms, o.main_ms, t.max_ms};
	if (g->entries > 0 && t.min_ms == 0)
		g->flags = BK_GROUP_UNTIMED;
	if (bk_lost_length_is_unknown(m) ||
	    !bk_size_is_possible(g->entries, g->length) ||
	    bk_ledger_meta_custom(m, BK_LOST_KEY) != NULL ||
	    bk_ledger_meta_custom(m, BK_LOST_END_KEY) != NULL ||
	    bk_ledger_meta_custom(m, BK_RESTORED_KEY) != NULL)
		g->flags |= BK_GROUP_DAMAGED;
}

/* Extend `g` by the group that follows it. */
static void
join(struct bk_group *g, const struct bk_group *next)
{
	if (next->entries > 0) {
		g->min_ms = g->entries > 0 ? MIN(g->min_ms, next->min_ms) :
					     next->min_ms;
		g->main_ms = g->entries > 0 ? MIN(g->main_ms, next->main_ms) :
					      next->main_ms;
	}
	g->outlier_ms = MAX(g->outlier_ms, next->outlier_ms);
	g->max_ms = MAX(g->max_ms, next->max_ms);
	g->ledgers += next->ledgers;
	g->flags |= next->flags;
	if (g->copies != next->copies)
		g->copies = 0;
	if (ckd_add(&g->entries, g->entries, next->entries) ||
	    ckd_add(&g->length, g->length, next->length))
		g->flags |= BK_GROUP_DAMAGED;
}

void
bk_earlier_set(struct bk_ledger_meta *next, const struct bk_chain_snapshot *at,
    const struct bk_ledger_meta *previous)
{
	const struct bk_chain *log = &at->chain;
	int64_t listed = (int64_t)(log->count - log->first), oldest;
	struct bk_earlier e;
	struct bk_group g;
	bool is_known;

	if (listed == 0 || previous->state != BK_LEDGER_CLOSED)
		return;
	decode(previous, log->count - 1, &e);
	bk_group_init(&g, previous);
	is_known = (e.order.flags & BK_ORDER_KNOWN) != 0;
	if ((bk_order_steps_back(&e.order, previous) || !is_known) &&
	    listed > 1)
		g.flags |= BK_GROUP_STEPS;
	while (e.ngroups == BK_GROUPS_MAX ||
	    (e.ngroups > 0 && e.groups[e.ngroups - 1].ledgers <= g.ledgers)) {
		join(&e.groups[--e.ngroups], &g);
		g = e.groups[e.ngroups];
	}
	e.groups[e.ngroups++] = g;
	/* Drop the groups that truncation has removed entirely. */
	for (oldest = e.ngroups; oldest > 0 && listed > 0;)
		listed -= e.groups[--oldest].ledgers;
	e.ngroups -= oldest;
	assert(e.ngroups > 0 && e.ngroups <= BK_GROUPS_MAX);
	memmove(e.groups, e.groups + oldest, (size_t)e.ngroups * sizeof(g));
	e.version = VERSION;
	e.position = (int64_t)log->count;
	e.previous_id = bk_chain_last_ledger(at);
	(void)bk_ledger_numbers_set(next, BK_EARLIER_KEY, &e,
	    stored_numbers(&e));
}

/* The functions below walk over the ledgers. */

struct batch {
	struct bk_group_walk *w;
	/* The batch has the ledgers before this index, the newest first. */
	size_t end;
	/* The ledger that was visited last has no groups, so earlier ones probably have none. */
	bool lacks_groups;
};

/* Return whether the decoded key describes the ledgers that are listed before the ledger
 * `i`, which has this position. */
static bool
describes_list(const struct bk_group_walk *w, size_t i, uint64_t position)
{
	return (i > 0 && position - w->ledger_at(w->arg, 0).position == i &&
	    w->earlier.previous_id == w->ledger_at(w->arg, i - 1).ledger_id);
}

static enum bk_status
visit_ledger(void *arg, struct bk_visit *v)
{
	struct batch *b = arg;
	struct bk_group_walk *w = b->w;
	struct bk_earlier *e = &w->earlier;
	size_t i = v->index = b->end - 1 - v->index;
	uint64_t position = w->ledger_at(w->arg, i).position;
	enum bk_status status;

	if (i >= w->left)
		return (BK_OK);
	decode(&v->meta, position, e);
	if (v->status != BK_OK || !describes_list(w, i, position))
		e->ngroups = e->order.flags = 0;
	b->lacks_groups = e->ngroups == 0;
	if ((status = w->visit(w->arg, v)) != BK_OK)
		return (status);
	for (w->left = i;
	     w->accepts != NULL && w->left > 0 && e->ngroups > 0;) {
		const struct bk_group *g = &e->groups[--e->ngroups];
		size_t first =
		    w->left - (size_t)MIN((uint64_t)g->ledgers, w->left);

		if (!w->accepts(w->arg, g, first, w->left))
			break;
		w->left = first;
	}
	return (BK_OK);
}

enum bk_status
bk_group_walk_run(struct bk_group_walk *w)
{
	size_t width = w->accepts != NULL ? 1 : WIDTH_MAX;
	enum bk_status status = BK_OK;
	int64_t ids[WIDTH_MAX] = {0};
	size_t slow_rounds = 0;

	while (status == BK_OK && w->left > 0) {
		struct batch b = {w, .end = w->left};
		size_t n = MIN(width, w->left), skipped;

		for (size_t k = 0; k < n; k++)
			ids[k] = w->ledger_at(w->arg, b.end - 1 - k).ledger_id;
		status = bk_ledgers_visit(w->tree, ids, n, visit_ledger, &b);
		skipped = b.end - n - w->left;
		slow_rounds += skipped < WIDTH_MAX;
		if (b.lacks_groups ||
		    (skipped < WIDTH_MAX && slow_rounds >= SLOW_ROUNDS_MAX))
			width = WIDTH_MAX;
		else
			width =
			    skipped > 0 ? 1 : MIN(width * GROWTH, WIDTH_MAX);
	}
	return (status);
}
