/*
 * plan.c - a greedy planner.
 *
 * A pass offers each replica once to the disks that may take it. It prefers the machines
 * with the fewest other copies of its entries, and then the emptiest disk. The next offer
 * is always the largest remaining replica of the fullest disk. Each stage repeats
 * passes until one moves nothing. That must happen, because every move lowers the variance
 * of the disks' usage.
 */
#include "bk-ledger/balance/plan.h"

#include "base/xalloc.h"

#include <stdlib.h>
#include <sys/param.h>

#define NONE SIZE_MAX
/* The gap that the moves aim for, and the least change of a disk that is worth a plan,
 * in percentage points. */
#define GOAL 2
#define GAIN_MIN 1

struct stage {
	double tolerance; /* Gaps up to this size are left alone. */
	bool stops_at_mean;
	/* A replica may move again, or go to a bookie that its ledger has left. */
	bool may_rework;
};

/* The early stages avoid moves that later ones would have to correct. The last one
 * leaves no move that `trigger` would accept. */
static const struct stage stages[] = {
    {GOAL, true, false},
    {GOAL, false, false},
    {(GOAL + BALANCE_TOLERANCE) / 2.0, false, true},
};
static const struct stage trigger = {BALANCE_TOLERANCE, false, true};

struct planner {
	struct balance_model *m;
	struct balance_plan *plan;
	double mean;
	/* The replicas that this pass has not offered yet, as a list for each disk. */
	size_t *first, *next;
	/* The moves of each ledger, as a list from the latest one. */
	size_t *latest_move, *earlier_move;
	int64_t *used_before;
};

static double
percent(const struct balance_disk *d, int64_t bytes)
{
	return (100 * (double)bytes / (double)d->size);
}

static double
usage(const struct balance_disk *d)
{
	return (percent(d, d->used));
}

static struct balance_disk *
disk_of(const struct balance_model *m, size_t bookie)
{
	return (&m->disks[m->bookies[bookie].domain[BALANCE_DISK]]);
}

static struct balance_range
find_range(const struct balance_model *m)
{
	struct balance_range r = {0, 0, NONE};

	for (size_t i = 0; i < m->ndisks; i++) {
		const struct balance_disk *d = &m->disks[i];

		if (d->size == 0)
			continue;
		if (r.fullest == NONE)
			r = (struct balance_range){usage(d), usage(d), i};
		r.low = MIN(r.low, usage(d));
		if (usage(d) > r.high)
			r = (struct balance_range){r.low, usage(d), i};
	}
	return (r);
}

static double
find_mean(const struct balance_model *m)
{
	double size = 0, used = 0;

	for (size_t i = 0; i < m->ndisks; i++) {
		size += (double)m->disks[i].size;
		used += m->disks[i].size > 0 ? (double)m->disks[i].used : 0;
	}
	return (size > 0 ? 100 * used / size : 0);
}

/* The functions below test one move. */

bool
balance_has_member(const struct balance_ledger *l, size_t bookie)
{
	for (size_t i = 0; i < l->nfragments * l->ensemble_size; i++)
		if (l->members[i] == bookie)
			return (true);
	return (false);
}

static bool
is_rework(const struct planner *p, const struct balance_replica *r, size_t to)
{
	for (size_t i = p->latest_move[r->ledger]; i != NONE;
	     i = p->earlier_move[i])
		if (p->plan->moves[i].to == r->bookie ||
		    p->plan->moves[i].from == to)
			return (true);
	return (false);
}

/* Return whether the write set that begins at position `first` of `ensemble` loses a
 * domain if the bookie `to` replaces the replica's. */
static bool
narrows_write_set(const struct balance_model *m,
    const struct balance_replica *r, size_t to, const size_t *ensemble,
    size_t first)
{
	const struct balance_ledger *l = &m->ledgers[r->ledger];

	for (int d = 0; d < BALANCE_DOMAINS; d++) {
		bool is_member = false, keeps_old = false, has_new = false;

		for (size_t i = 0; i < l->write_quorum; i++) {
			size_t b = ensemble[(first + i) % l->ensemble_size];
			size_t domain = m->bookies[b].domain[d];

			is_member |= b == r->bookie;
			if (b == r->bookie)
				continue;
			keeps_old |= domain == m->bookies[r->bookie].domain[d];
			has_new |= domain == m->bookies[to].domain[d];
		}
		if (is_member && has_new && !keeps_old)
			return (true);
	}
	return (false);
}

static bool
narrows_spread(const struct balance_model *m, const struct balance_replica *r,
    size_t to)
{
	const struct balance_ledger *l = &m->ledgers[r->ledger];
	size_t nsets =
	    l->write_quorum < l->ensemble_size ? l->ensemble_size : 1;

	for (size_t f = 0; f < l->nfragments; f++)
		for (size_t first = 0; first < nsets; first++)
			if (narrows_write_set(m, r, to,
				l->members + f * l->ensemble_size, first))
				return (true);
	return (false);
}

/* Each limit has a margin that grows with the stage's tolerance. A move that has only
 * just failed in the last stage therefore cannot trigger the next plan. */
static enum balance_obstacle
test_move(const struct planner *p, const struct stage *stage,
    const struct balance_replica *r, size_t to)
{
	const struct balance_model *m = p->m;
	const struct balance_disk *source = disk_of(m, r->bookie);
	const struct balance_disk *target = disk_of(m, to);
	double gap, fall, rise, margin = stage->tolerance / 2;

	if (!m->bookies[to].is_writable || target->size == 0 ||
	    (gap = usage(source) - usage(target)) <= stage->tolerance)
		return (BALANCE_READ_ONLY);
	if (balance_has_member(&m->ledgers[r->ledger], to) ||
	    (!stage->may_rework && is_rework(p, r, to)))
		return (BALANCE_HAS_COPY);
	if (narrows_spread(m, r, to))
		return (BALANCE_SPREAD);
	fall = percent(source, r->bytes);
	rise = percent(target, r->bytes);
	if (MAX(fall, rise) > gap - margin ||
	    (stage->stops_at_mean &&
		(usage(source) - fall < p->mean - margin ||
		    usage(target) + rise > p->mean + margin)))
		return (BALANCE_TOO_LARGE);
	if (percent(target, target->room - r->bytes) < margin - GOAL / 2.0)
		return (BALANCE_NO_ROOM);
	return (BALANCE_NO_OBSTACLE);
}

/* Return whether the bookie `a` is a better target than `b`. */
static bool
is_emptier(const struct balance_model *m, size_t a, size_t b)
{
	const struct balance_disk *x = disk_of(m, a), *y = disk_of(m, b);

	return (x == y ? m->bookies[a].assigned < m->bookies[b].assigned :
			 x->size > 0 && usage(x) < usage(y));
}

/* Count the members on the machine of `to` that share a write set with the replica. */
static size_t
count_neighbours(const struct balance_model *m, const struct balance_replica *r,
    size_t to)
{
	const struct balance_ledger *l = &m->ledgers[r->ledger];
	size_t machine = m->bookies[to].domain[BALANCE_MACHINE];
	size_t e = l->ensemble_size, n = 0;

	for (size_t i = 0; i < l->nfragments * e; i++)
		for (size_t k = 1; l->members[i] == r->bookie && k < e; k++) {
			size_t other = l->members[i - i % e + (i + k) % e];

			n += MIN(k, e - k) < l->write_quorum &&
			    m->bookies[other].domain[BALANCE_MACHINE] ==
				machine;
		}
	return (n);
}

static size_t
find_target(const struct planner *p, const struct stage *stage,
    const struct balance_replica *r)
{
	size_t best = NONE, fewest = SIZE_MAX;

	if (r->bytes <= 0 || disk_of(p->m, r->bookie)->size == 0)
		return (NONE);
	for (size_t b = 0; b < p->m->nbookies; b++) {
		size_t n;

		if ((fewest == 0 && !is_emptier(p->m, b, best)) ||
		    test_move(p, stage, r, b) != BALANCE_NO_OBSTACLE)
			continue;
		n = count_neighbours(p->m, r, b);
		if (n < fewest || (n == fewest && is_emptier(p->m, b, best))) {
			best = b;
			fewest = n;
		}
	}
	return (best);
}

/* The functions below build the plan. */

static void
add_move(struct planner *p, struct balance_replica *r, size_t to)
{
	struct balance_model *m = p->m;
	struct balance_ledger *l = &m->ledgers[r->ledger];
	struct balance_plan *plan = p->plan;

	XARRAY_GROW(plan->moves, plan->nmoves);
	XARRAY_GROW(p->earlier_move, plan->nmoves);
	p->earlier_move[plan->nmoves] = p->latest_move[r->ledger];
	p->latest_move[r->ledger] = plan->nmoves;
	plan->moves[plan->nmoves++] =
	    (struct balance_move){r->ledger, r->bookie, to, r->bytes};
	plan->bytes += r->bytes;
	for (size_t i = 0; i < l->nfragments * l->ensemble_size; i++)
		if (l->members[i] == r->bookie)
			l->members[i] = to;
	m->bookies[r->bookie].assigned -= r->bytes;
	m->bookies[to].assigned += r->bytes;
	disk_of(m, r->bookie)->used -= r->bytes;
	disk_of(m, to)->used += r->bytes;
	disk_of(m, to)->room -= r->bytes;
	r->bookie = to;
}

/* Take the next replica to offer off its list. Return NULL if none is left. */
static struct balance_replica *
next_offer(struct planner *p)
{
	const struct balance_disk *disks = p->m->disks;
	size_t fullest = NONE, r;

	for (size_t d = 0; d < p->m->ndisks; d++)
		if (p->first[d] != NONE && disks[d].size > 0 &&
		    (fullest == NONE ||
			usage(&disks[d]) > usage(&disks[fullest])))
			fullest = d;
	if (fullest == NONE)
		return (NULL);
	r = p->first[fullest];
	p->first[fullest] = p->next[r];
	return (&p->m->replicas[r]);
}

static void
run_pass(struct planner *p, const struct stage *stage)
{
	const struct balance_model *m = p->m;
	struct balance_replica *r;
	size_t to;

	for (size_t d = 0; d < m->ndisks; d++)
		p->first[d] = NONE;
	for (size_t i = 0; i < m->nreplicas; i++) {
		size_t d =
		    m->bookies[m->replicas[i].bookie].domain[BALANCE_DISK];

		p->next[i] = p->first[d];
		p->first[d] = i;
	}
	while ((r = next_offer(p)) != NULL)
		if ((to = find_target(p, stage, r)) != NONE)
			add_move(p, r, to);
}

static void
run_stages(struct planner *p)
{
	size_t before;

	for (size_t i = 0; i < sizeof(stages) / sizeof(*stages); i++)
		do {
			before = p->plan->nmoves;
			run_pass(p, &stages[i]);
		} while (p->plan->nmoves > before);
}

static bool
is_triggered(const struct planner *p)
{
	for (size_t i = 0; i < p->m->nreplicas; i++)
		if (find_target(p, &trigger, &p->m->replicas[i]) != NONE)
			return (true);
	return (false);
}

static bool
is_worthwhile(const struct planner *p)
{
	for (size_t i = 0; i < p->m->ndisks; i++) {
		const struct balance_disk *d = &p->m->disks[i];

		if (d->size > 0 &&
		    percent(d, llabs(d->used - p->used_before[i])) >= GAIN_MIN)
			return (true);
	}
	return (false);
}

/* Return the obstacle of the move off the fullest disk that passes the most tests. */
static enum balance_obstacle
find_obstacle(const struct planner *p, const struct balance_range *range)
{
	const struct balance_model *m = p->m;
	enum balance_obstacle worst = BALANCE_NO_DATA;
	size_t ndisks = 0;

	for (size_t i = 0; i < m->ndisks; i++)
		ndisks += m->disks[i].size > 0;
	if (ndisks < 2)
		return (BALANCE_ONE_DISK);
	if (range->high - range->low <= BALANCE_TOLERANCE)
		return (BALANCE_EVEN);
	for (size_t i = 0; i < m->nreplicas; i++) {
		const struct balance_replica *r = &m->replicas[i];

		if (r->bytes <= 0 ||
		    disk_of(m, r->bookie) != &m->disks[range->fullest])
			continue;
		for (size_t b = 0; b < m->nbookies; b++) {
			enum balance_obstacle o = test_move(p, &trigger, r, b);

			worst = MAX(worst, o);
		}
	}
	/* A move remains possible only if the plan was not worthwhile. */
	return (worst == BALANCE_NO_OBSTACLE ? BALANCE_NO_DATA : worst);
}

/* Sort by size, and then by ledger and bookie, so that the order is total. */
static int
by_size(const void *a, const void *b)
{
	const struct balance_replica *x = a, *y = b;

	if (x->bytes != y->bytes)
		return (x->bytes < y->bytes ? -1 : 1);
	if (x->ledger != y->ledger)
		return (x->ledger < y->ledger ? -1 : 1);
	return ((x->bookie > y->bookie) - (x->bookie < y->bookie));
}

static void
make_plan(struct planner *p)
{
	struct balance_model *m = p->m;
	struct balance_plan *plan = p->plan;

	for (size_t i = 0; i < m->nledgers; i++)
		p->latest_move[i] = NONE;
	for (size_t i = 0; i < m->ndisks; i++)
		p->used_before[i] = m->disks[i].used;
	if (m->nreplicas > 0)
		qsort(m->replicas, m->nreplicas, sizeof(*m->replicas), by_size);
	plan->before = plan->after = find_range(m);
	plan->obstacle = find_obstacle(p, &plan->before);
	if (plan->obstacle < BALANCE_NO_DATA || !is_triggered(p))
		return;
	run_stages(p);
	if (!is_worthwhile(p)) {
		plan->nmoves = 0;
		plan->bytes = 0;
		return;
	}
	plan->after = find_range(m);
	plan->obstacle = find_obstacle(p, &plan->after);
}

void
balance_plan_make(struct balance_model *m, struct balance_plan *plan)
{
	struct planner p = {
	    .m = m,
	    .plan = plan,
	    .mean = find_mean(m),
	    .first = xcalloc(m->ndisks + 1, sizeof(size_t)),
	    .next = xcalloc(m->nreplicas + 1, sizeof(size_t)),
	    .latest_move = xcalloc(m->nledgers + 1, sizeof(size_t)),
	    .used_before = xcalloc(m->ndisks + 1, sizeof(int64_t)),
	};

	*plan = (struct balance_plan){0};
	make_plan(&p);
	free(p.first);
	free(p.next);
	free(p.latest_move);
	free(p.earlier_move);
	free(p.used_before);
}
