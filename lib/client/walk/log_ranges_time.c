/*
 * log_ranges_time.c - finds the ledgers of a named log in a time window by bisection.
 *
 * Timestamps can decrease from one ledger to the next if a clock was wrong. The
 * search therefore bisects only ledgers whose metadata says that their
 * timestamps ascend (ledger_times.h). With good clocks, that is the whole log.
 * Other ledgers are judged by the bounds of whole groups (earlier.h), by those in their
 * own summary, or else by their entries.
 */
#include "client/walk/log_ranges.h"

#include "base/log/log.h"
#include "client/ledger/ledger_times.h"
#include "client/name/earlier.h"
#include "client/name/retention/log_total.h"
#include "meta/ledger/closing_time.h"

#include <stdckdint.h>
#include <stdlib.h>
#include <sys/param.h>

/* While the search skips recent ledgers, each step is this many times longer than the
 * previous step. */
#define STRIDE 8
/* A longer sorted series is bisected, unless its ledgers are summarized in groups. */
#define SUMMARIES 128

/* What a ledger's metadata says about the timestamps of its entries. */
struct lifetime {
	struct bk_ledger_times times; /* All zeros if there is no summary. */
	/* When the ledger was created, by the writer's clock if that was
	 * recorded, and otherwise by the metadata store's clock. */
	int64_t created;
	int64_t created_at_gate; /* BK_CREATED_AT_KEY, or -1. */
	/* When the metadata last changed, by the later of those two clocks, or
	 * INT64_MAX if the ledger is open or the time is unknown. */
	int64_t latest;
	struct bk_group own; /* The summary of this ledger, if it is closed. */
	bool has_groups;     /* It has BK_EARLIER_KEY. */
	bool is_empty;
	bool has_line_times; /* Its entries may be older than `created`. */
};

static enum bk_status
decode_lifetime(const struct bk_node *node, struct lifetime *life)
{
	struct bk_ledger_meta m;
	enum bk_status status;

	bk_ledger_meta_init(&m);
	status = bk_ledger_meta_decode(node->data, &m, NULL);
	if (status == BK_OK) {
		const struct bk_node_stat *stat = &node->stat;

		life->created = m.has_ctime ? m.ctime_ms : stat->created_ms;
		life->created_at_gate =
		    bk_ledger_meta_number(&m, BK_CREATED_AT_KEY);
		if (m.state != BK_LEDGER_CLOSED || stat->modified_ms == 0 ||
		    ckd_add(&life->latest, life->created,
			stat->modified_ms - stat->created_ms))
			life->latest = INT64_MAX;
		life->latest = MAX(life->latest, stat->modified_ms);
		(void)bk_ledger_times_get(&m, &life->times);
		if (m.state == BK_LEDGER_CLOSED)
			bk_group_init(&life->own, &m);
		life->has_groups =
		    bk_ledger_meta_custom(&m, BK_EARLIER_KEY) != NULL;
		life->is_empty =
		    m.state == BK_LEDGER_CLOSED && m.last_entry < 0;
		life->has_line_times = bk_ledger_has_line_times(&m);
	}
	bk_ledger_meta_fini(&m);
	return (status);
}

/* Reads the times in a ledger's metadata into *life. Returns BK_ENOLEDGER
 * if the ledger was deleted or its metadata is corrupt. That is not logged
 * here; the reader reports such a ledger if it lies within the time window. */
static enum bk_status
read_lifetime(const struct bk_log_ranges *p, int64_t ledger_id,
    struct lifetime *life)
{
	const struct bk_tree *tree = p->walk->client->tree;
	char path[BK_PATH_MAX + 1];
	struct bk_node node;
	enum bk_status status;

	*life = (struct lifetime){.latest = INT64_MAX};
	if (bk_ledger_path(tree, ledger_id, path) != 0)
		return (BK_ENOLEDGER);
	do
		status = bk_node_get(tree->meta, path, BK_NO_WATCH, &node);
	while (p->walk->ops->retry(p->walk->arg, status));
	if (status == BK_OK)
		status = decode_lifetime(&node, life);
	bk_node_fini(&node);
	return (status == BK_ENONODE || status == BK_EBADMETA ? BK_ENOLEDGER :
								status);
}

/*
 * A ledger is closed before the next ledger is created, so the next ledger's
 * creation time also serves as a bound. That bound is ignored if it is earlier
 * than this ledger's creation time, because the next writer's clock was then behind.
 * A writer that may only append is not trusted, so the gate's clock must agree.
 */
bool
bk_ranges_ends_before(const struct bk_log_ranges *p, size_t i)
{
	struct lifetime life, next;

	if (read_lifetime(p, p->walk->ledger_id, &life) != BK_OK)
		return (false);
	return (life.latest < p->since ||
	    (i + 1 < p->n &&
		read_lifetime(p, p->items[i + 1].ledger_id, &next) == BK_OK &&
		next.created >= life.created &&
		MAX(next.created, next.created_at_gate) < p->since));
}

static enum bk_ledger_age
age_of(const struct bk_log_ranges *p, const struct bk_ledger_times *t)
{
	if (t->max_ms < p->since)
		return (BK_AGE_TOO_OLD);
	return (t->min_ms >= p->until ? BK_AGE_TOO_NEW : BK_AGE_MAY_MATCH);
}

/* Among the ledgers from `low` up to `high`, whose timestamps ascend, finds
 * those that have the given age, and marks them. They are the first ones if
 * `age` is BK_AGE_TOO_OLD, and otherwise the last ones. */
static enum bk_status
bisect_ledgers(struct bk_log_ranges *p, size_t low, size_t high,
    enum bk_ledger_age age)
{
	bool old = age == BK_AGE_TOO_OLD;
	struct lifetime life;

	/* Most periods are recent, so their start is first sought near the end. */
	for (size_t step = 1; low < high; step = MIN(step * STRIDE, p->n)) {
		size_t middle = old && step < (high - low) / 2 ?
		    high - step :
		    low + (high - low) / 2;
		enum bk_status status =
		    read_lifetime(p, p->items[middle].ledger_id, &life);
		size_t i = middle;
		bool found;

		/* Judge a deleted ledger by its neighbour nearer the window. */
		while (status == BK_ENOLEDGER && (old ? ++i < high : i-- > low))
			status = read_lifetime(p, p->items[i].ledger_id, &life);
		if (status != BK_OK && status != BK_ENOLEDGER)
			return (status);
		found =
		    life.times.ascending > 0 && age_of(p, &life.times) == age;
		if (found && old)
			while (low <= i)
				p->items[low++].age = age;
		else if (found)
			while (high > i)
				p->items[--high].age = age;
		else if (old)
			high = middle;
		else
			low = middle + 1;
	}
	return (BK_OK);
}

/* Returns the first of the ledgers whose times are known to ascend up to ledger `last`. */
static size_t
ascends_from(const struct bk_log_ranges *p, size_t last,
    const struct bk_ledger_times *t)
{
	size_t i = last;

	while (i > 0 &&
	    p->items[last].position - p->items[i - 1].position <
		(uint64_t)t->ascending)
		i--;
	return (i);
}

/* Marks the ledgers whose timestamps ascend up to ledger *i, which has the
 * summary `t`. Sets *i to the first of them. */
static enum bk_status
judge_ascending(struct bk_log_ranges *p, size_t *i,
    const struct bk_ledger_times *t)
{
	size_t last = *i;
	enum bk_ledger_age age = p->items[last].age = age_of(p, t);
	enum bk_status status = BK_OK;

	for (size_t first = ascends_from(p, last, t); *i > first;)
		p->items[--*i].age =
		    age == BK_AGE_TOO_OLD ? age : BK_AGE_MAY_MATCH;
	if (age != BK_AGE_TOO_OLD && p->since != INT64_MIN)
		status = bisect_ledgers(p, *i, last, BK_AGE_TOO_OLD);
	if (status == BK_OK && age == BK_AGE_TOO_NEW)
		status = bisect_ledgers(p, *i, last, BK_AGE_TOO_NEW);
	return (status);
}

/* Judges ledger `i`, which has no summary, by its entries. If they cannot be
 * read, the times in the metadata decide, so that damage far from the window
 * does not make the search fail. */
static enum bk_ledger_age
judge_entries(const struct bk_log_ranges *p, size_t i,
    const struct lifetime *life)
{
	struct bk_entry_span span;
	enum bk_status status = bk_ranges_span(p, i, &span);
	bool too_new = !life->has_line_times && life->created >= p->until;

	if (status == BK_OK && span.first < span.end)
		return (BK_AGE_MAY_MATCH);
	if (status == BK_OK && span.cut)
		return (span.first > 0 ? BK_AGE_MAY_MATCH : BK_AGE_TOO_NEW);
	if (status == BK_OK)
		return (BK_AGE_TOO_OLD);
	if (!too_new && !bk_ranges_ends_before(p, i))
		return (BK_AGE_MAY_MATCH);
	if (status != BK_ENOLEDGER && !bk_walk_is_stopped(p->walk))
		bk_log(BK_LOG_WARNING,
		    "%s: ledger %lld: %s; skipping it, because it is outside "
		    "the period unless its writer's clock was wrong",
		    p->walk->name, (long long)p->items[i].ledger_id,
		    bk_status_text(status));
	return (too_new ? BK_AGE_TOO_NEW : BK_AGE_TOO_OLD);
}

/* A walk over the ledgers of `p`, from the index `first` on. */
struct pass {
	struct bk_group_walk walk;
	const struct bk_log_ranges *p;
	size_t first;
	int64_t *oldest, *newest; /* See bk_ranges_extent(). */
};

static struct bk_named_log_ledger
ledger_at(void *arg, size_t i)
{
	const struct pass *s = arg;
	const struct bk_listed_ledger *l = &s->p->items[s->first + i];

	return ((struct bk_named_log_ledger){l->position, l->ledger_id});
}

/* Walks over the ledgers before `end`. Returns the first one that was handled. */
static size_t
run_pass(struct pass *s, size_t end)
{
	s->walk.tree = s->p->walk->client->tree;
	s->walk.left = end - s->first;
	s->walk.ledger_at = ledger_at;
	s->walk.arg = s;
	(void)bk_group_walk_run(&s->walk);
	return (s->first + s->walk.left);
}

static enum bk_ledger_age
age_of_group(const struct bk_log_ranges *p, const struct bk_group *g)
{
	struct bk_ledger_times t = {.min_ms = g->min_ms, .max_ms = g->max_ms};

	if (bk_ranges_may_skip_outliers(p, g->outlier_ms))
		t.min_ms = g->main_ms;
	return (age_of(p, &t));
}

static bool
judge_group(void *arg, const struct bk_group *g, size_t first, size_t end)
{
	const struct bk_log_ranges *p = ((struct pass *)arg)->p;
	enum bk_ledger_age age = age_of_group(p, g);
	bool is_inside = g->min_ms >= p->since && g->max_ms < p->until;

	if ((g->flags & BK_GROUP_UNTIMED) != 0 ||
	    (age == BK_AGE_MAY_MATCH && !is_inside))
		return (false);
	while (first < end)
		p->items[first++].age = age;
	return (true);
}

static enum bk_status
judge_bounds(void *arg, struct bk_visit *v)
{
	const struct pass *s = arg;
	struct bk_ledger_times t;
	struct bk_group g;

	if (v->status != BK_OK || !bk_ledger_times_get(&v->meta, &t) ||
	    (t.ascending > SUMMARIES && s->walk.earlier.ngroups == 0))
		return (BK_EUNDECIDED);
	bk_group_init(&g, &v->meta);
	s->p->items[v->index].age =
	    g.entries > 0 ? age_of_group(s->p, &g) : age_of(s->p, &t);
	return (BK_OK);
}

/* Marks the ledger `i`, which has a summary, and the ledgers before it until
 * one needs another method or a retry. Returns the first marked ledger. */
static size_t
judge_unsorted(struct bk_log_ranges *p, size_t i, const struct lifetime *life)
{
	struct pass s = {{.visit = judge_bounds, .accepts = judge_group},
	    .p = p};

	p->items[i].age = life->is_empty ? age_of(p, &life->times) :
					   age_of_group(p, &life->own);
	return (run_pass(&s, i));
}

/* Returns whether to bisect the ascending series that ends with the ledger `i`. If the
 * ledger has groups, they are faster unless the series reaches the start of the log. */
static bool
prefers_bisection(const struct bk_log_ranges *p, size_t i,
    const struct lifetime *life)
{
	return (life->times.ascending > 0 &&
	    (!life->has_groups || ascends_from(p, i, &life->times) == 0));
}

/* Sets the age of every ledger, from the newest to the oldest. */
static enum bk_status
judge_ledgers(struct bk_log_ranges *p)
{
	enum bk_status status = BK_OK;
	struct lifetime life;

	for (size_t i = p->n;
	     status == BK_OK && !bk_walk_is_stopped(p->walk) && i-- > 0;) {
		status = read_lifetime(p, p->items[i].ledger_id, &life);
		if (status == BK_ENOLEDGER) {
			if (i + 1 < p->n &&
			    p->items[i + 1].age == BK_AGE_TOO_OLD)
				p->items[i].age = BK_AGE_TOO_OLD;
			status = BK_OK;
		} else if (status == BK_OK && prefers_bisection(p, i, &life)) {
			status = judge_ascending(p, &i, &life.times);
		} else if (status == BK_OK && life.times.max_ms > 0) {
			i = judge_unsorted(p, i, &life);
		} else if (status == BK_OK &&
		    (i + 1 < p->n || p->until != INT64_MAX)) {
			p->items[i].age = judge_entries(p, i, &life);
		}
	}
	return (status);
}

enum bk_status
bk_ranges_narrow(struct bk_log_ranges *p, bool keeps_end)
{
	enum bk_status status;

	if (p->n < 2 || (p->since == INT64_MIN && p->until == INT64_MAX))
		return (BK_OK);
	if ((status = judge_ledgers(p)) != BK_OK)
		return (status);
	while (p->first + 1 < p->n && p->items[p->first].age == BK_AGE_TOO_OLD)
		p->first++;
	while (p->end > p->first + 1 && !keeps_end &&
	    p->items[p->end - 1].age == BK_AGE_TOO_NEW)
		p->end--;
	return (BK_OK);
}

bool
bk_ranges_excludes(const struct bk_log_ranges *p, size_t i)
{
	return (i + 1 < p->end &&
	    (p->items[i].age != BK_AGE_MAY_MATCH || p->items[i].is_ruled_out));
}

enum bk_status
bk_ranges_span(const struct bk_log_ranges *p, size_t i,
    struct bk_entry_span *span)
{
	enum bk_status status;

	*span = (struct bk_entry_span){0};
	if (bk_ranges_excludes(p, i)) {
		span->cut = p->items[i].age == BK_AGE_TOO_NEW;
		return (BK_OK);
	}
	if ((status = bk_walk_open_ledger(p->walk, p->items[i].ledger_id)) ==
	    BK_OK)
		status = bk_ranges_search(p, i, 0, span);
	bk_walk_close_ledger(p->walk);
	return (status);
}

/* Sets *t from the first and the last entry of a ledger that has no summary. */
static bool
probe_times(struct bk_walk *w, int64_t ledger_id, struct bk_ledger_times *t)
{
	int64_t last = -1;
	bool known = bk_walk_open_ledger(w, ledger_id) == BK_OK &&
	    bk_ledger_times_ascend(bk_reader_meta(w->reader)) &&
	    bk_walk_last(w, &last) == BK_OK;

	*t = (struct bk_ledger_times){.min_ms = INT64_MAX, .max_ms = INT64_MIN};
	if (known && last >= 0)
		known = bk_walk_probe(w, 0) == BK_OK &&
		    (t->min_ms = w->probed_time) != BK_TIME_UNKNOWN &&
		    bk_walk_probe(w, last) == BK_OK &&
		    (t->max_ms = w->probed_time) != BK_TIME_UNKNOWN;
	bk_walk_close_ledger(w);
	return (known);
}

/* Returns whether the ledgers from `first` on are as their summaries describe them,
 * apart from lost entries and added copies. */
static bool
is_complete(const struct bk_log_ranges *p, size_t first)
{
	const struct bk_chain_total all = {.from = p->items[first].position,
	    .to = p->items[p->n - 1].position + 1};

	return (p->walk->chain != NULL &&
	    bk_log_total_check(p->walk->client->tree, p->walk->chain, all) ==
		BK_OK);
}

static bool
extend_by_group(void *arg, const struct bk_group *g, size_t first, size_t end)
{
	const struct pass *s = arg;

	if ((g->flags & BK_GROUP_UNTIMED) != 0 ||
	    (uint64_t)g->ledgers != end - first)
		return (false);
	if (g->entries > 0) {
		*s->oldest = MIN(*s->oldest, g->min_ms);
		*s->newest = MAX(*s->newest, g->max_ms);
	}
	return (true);
}

static enum bk_status
extend_by_ledger(void *arg, struct bk_visit *v)
{
	const struct pass *s = arg;
	struct bk_group g;

	if (s->walk.earlier.ngroups == 0 || v->meta.state != BK_LEDGER_CLOSED)
		return (BK_EUNDECIDED);
	bk_group_init(&g, &v->meta);
	return (extend_by_group(arg, &g, 0, 1) ? BK_OK : BK_EUNDECIDED);
}

bool
bk_ranges_extent(const struct bk_log_ranges *p, int64_t *oldest,
    int64_t *newest)
{
	struct pass s = {{.visit = extend_by_ledger,
			     .accepts = extend_by_group},
	    p, 0, oldest, newest};
	bool trusts_groups = p->n > 1 && is_complete(p, 0);
	struct lifetime life;

	for (size_t i = p->n; i-- > 0;) {
		size_t last = i;

		if (read_lifetime(p, p->items[i].ledger_id, &life) != BK_OK)
			return (false);
		if (life.is_empty)
			continue;
		if (life.times.max_ms == 0 &&
		    !probe_times(p->walk, p->items[i].ledger_id, &life.times))
			return (false);
		*oldest = MIN(*oldest, life.times.min_ms);
		*newest = MAX(*newest, life.times.max_ms);
		i = ascends_from(p, last, &life.times);
		for (size_t k = i; k < last; k++) {
			if (read_lifetime(p, p->items[k].ledger_id, &life) !=
			    BK_OK)
				return (false);
			if (!life.is_empty) {
				*oldest = MIN(*oldest, life.times.min_ms);
				break;
			}
		}
		if (trusts_groups && life.has_groups)
			i = run_pass(&s, i);
	}
	return (true);
}

/* Returns whether the last two ledgers show that no line times step back. This is the
 * usual case: one summary covers the log, except perhaps for its open ledger. */
static bool
is_one_series(const struct bk_log_ranges *p, size_t first)
{
	struct lifetime life;
	size_t i = p->end - 1;

	if (read_lifetime(p, p->items[i].ledger_id, &life) != BK_OK)
		return (false);
	if (ascends_from(p, i, &life.times) <= first)
		return (true);
	return (!life.has_line_times &&
	    read_lifetime(p, p->items[i - 1].ledger_id, &life) == BK_OK &&
	    !life.has_line_times && !life.is_empty &&
	    ascends_from(p, i - 1, &life.times) <= first);
}

struct steps {
	struct bk_listed_ledger *items;
	struct bk_order order;
};

static enum bk_status
mark_step(void *arg, struct bk_visit *v)
{
	struct steps *s = arg;
	struct bk_listed_ledger *l = &s->items[v->index];

	/* The reader reports a ledger that is deleted or has invalid metadata. */
	if (v->status != BK_OK) {
		s->order.flags &= ~BK_ORDER_ASCENDS;
		return (bk_response_lost(v->status) ? v->status : BK_OK);
	}
	/* A gap must stay within one part, whose reader reports it. */
	l->may_step_back = bk_order_steps_back(&s->order, &v->meta) &&
	    v->index > 0 && l->position == l[-1].position + 1;
	return (BK_OK);
}

static enum bk_status
mark_recorded_step(void *arg, struct bk_visit *v)
{
	const struct pass *s = arg;
	struct steps steps = {&s->p->items[s->first], s->walk.earlier.order};

	return ((steps.order.flags & BK_ORDER_KNOWN) != 0 ?
		mark_step(&steps, v) :
		BK_EUNDECIDED);
}

static bool
has_no_step(void *arg, const struct bk_group *g, size_t first, size_t end)
{
	(void)arg;
	(void)first;
	(void)end;
	return ((g->flags & BK_GROUP_STEPS) == 0);
}

enum bk_status
bk_ranges_mark_steps(struct bk_log_ranges *p, size_t first)
{
	struct pass s = {{.visit = mark_recorded_step, .accepts = has_no_step},
	    .p = p, .first = first};
	size_t end = p->end;
	enum bk_status status;
	int64_t *ids;

	if (end <= first + 1 || is_one_series(p, first))
		return (BK_OK);
	if (end - first >= BK_GROUPS_WORTHWHILE && is_complete(p, first))
		end = run_pass(&s, end);
	if (end <= first + 1)
		return (BK_OK);
	if ((ids = calloc(end - first, sizeof(*ids))) == NULL)
		return (BK_ENOMEM);
	for (size_t i = first; i < end; i++)
		ids[i - first] = p->items[i].ledger_id;
	do
		status =
		    bk_ledgers_visit(p->walk->client->tree, ids, end - first,
			mark_step, &(struct steps){.items = &p->items[first]});
	while (p->walk->ops->retry(p->walk->arg, status));
	free(ids);
	return (status);
}
