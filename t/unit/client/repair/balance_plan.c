/*
 * balance_plan.c - the planner of "bk-ledger balance", on chosen and on random clusters.
 *
 * The checker replays a plan on its own copy of the cluster, and counts the domains of
 * each write set from scratch.
 */
#include "bk-ledger/balance/plan.h"

#include "t/lib/tap.h"

#include <stdlib.h>
#include <sys/param.h>

#define BOOKIES 12
#define LEDGERS 400
#define MEMBERS 12 /* Three fragments of four bookies. */
#define GB INT64_C(1000000000)
#define SEEDS 1000

struct cluster {
	struct balance_disk disks[BOOKIES];
	struct balance_bookie bookies[BOOKIES];
	struct balance_ledger ledgers[LEDGERS];
	size_t members[LEDGERS][MEMBERS];
	int64_t stored[LEDGERS][BOOKIES];
	size_t nbookies, nledgers;
};

static struct cluster cluster;
static uint64_t state;

static size_t
below(size_t n)
{
	state = state * 6364136223846793005U + 1442695040888963407U;
	return ((size_t)(state >> 33) % n);
}

static struct balance_disk *
disk_of(struct cluster *c, size_t bookie)
{
	return (&c->disks[c->bookies[bookie].domain[BALANCE_DISK]]);
}

static double
usage(const struct balance_disk *d)
{
	return (100 * (double)d->used / (double)d->size);
}

/* Start with `n` empty bookies in one rack, each on its own machine. */
static struct cluster *
new_cluster(size_t n)
{
	cluster = (struct cluster){.nbookies = n};
	for (size_t i = 0; i < n; i++) {
		cluster.disks[i] = (struct balance_disk){100 * GB, 0, 88 * GB};
		cluster.bookies[i] =
		    (struct balance_bookie){{0, i, i}, true, 0};
	}
	return (&cluster);
}

static void
use(struct balance_disk *d, int64_t bytes)
{
	d->used += bytes;
	d->room = MAX(d->room - bytes, 0);
}

/* Add a ledger, of which each member stores `bytes` for each fragment. */
static void
add_ledger(struct cluster *c, struct balance_ledger shape,
    const size_t *members, int64_t bytes)
{
	size_t l = c->nledgers++;

	c->ledgers[l] = shape;
	for (size_t i = 0; i < shape.nfragments * shape.ensemble_size; i++) {
		c->members[l][i] = members[i];
		c->stored[l][members[i]] += bytes;
		c->bookies[members[i]].assigned += bytes;
		use(disk_of(c, members[i]), bytes);
	}
}

/* Add `n` ledgers on the first `copies` bookies. */
static void
fill(struct cluster *c, int n, size_t copies, int64_t bytes)
{
	while (n-- > 0)
		add_ledger(c,
		    (struct balance_ledger){0, 0, copies, copies, 1, NULL},
		    (const size_t[]){0, 1, 2}, bytes);
}

static struct balance_plan
make_plan(const struct cluster *original)
{
	static struct balance_replica replicas[LEDGERS * BOOKIES];
	static struct cluster c;
	struct balance_model m = {c.disks, c.bookies, c.ledgers, replicas,
	    original->nbookies, original->nbookies, original->nledgers, 0};
	struct balance_plan plan;

	c = *original;
	for (size_t l = 0; l < c.nledgers; l++) {
		c.ledgers[l].members = c.members[l];
		for (size_t b = 0; b < c.nbookies; b++)
			if (c.stored[l][b] > 0)
				replicas[m.nreplicas++] =
				    (struct balance_replica){l, b,
					c.stored[l][b]};
	}
	balance_plan_make(&m, &plan);
	return (plan);
}

/* The functions below check a plan. */

/* Count the domains of the write set that begins at the member with index `i`. */
static int
count_domains(const struct cluster *c, size_t ledger, size_t i, int domain)
{
	const struct balance_ledger *l = &c->ledgers[ledger];
	const size_t *ensemble = c->members[ledger] + i - i % l->ensemble_size;
	unsigned seen = 0;

	for (size_t k = 0; k < l->write_quorum; k++)
		seen |= 1U << c->bookies[ensemble[(i + k) % l->ensemble_size]]
				  .domain[domain];
	return (__builtin_popcount(seen));
}

static bool
replace_member(struct cluster *c, const struct balance_move *m)
{
	const struct balance_ledger *l = &c->ledgers[m->ledger];
	size_t n = l->nfragments * l->ensemble_size;
	int before[MEMBERS][BALANCE_DOMAINS] = {{0}};
	bool keeps_spread = true;

	for (size_t i = 0; i < n; i++)
		for (int d = 0; d < BALANCE_DOMAINS; d++)
			before[i][d] = count_domains(c, m->ledger, i, d);
	for (size_t i = 0; i < n; i++)
		if (c->members[m->ledger][i] == m->from)
			c->members[m->ledger][i] = m->to;
	for (size_t i = 0; i < n; i++)
		for (int d = 0; d < BALANCE_DOMAINS; d++)
			keeps_spread &=
			    count_domains(c, m->ledger, i, d) >= before[i][d];
	return (keeps_spread);
}

/* Make a move, and return the rule that it breaks, or NULL. */
static const char *
apply(struct cluster *c, const struct balance_move *m)
{
	struct balance_disk *from = disk_of(c, m->from),
			    *to = disk_of(c, m->to);
	int64_t *stored = c->stored[m->ledger];
	double high, low;

	if (from->size == 0 || to->size == 0 || !c->bookies[m->to].is_writable)
		return ("uses an unavailable bookie");
	if (m->bytes <= 0 || stored[m->from] != m->bytes || stored[m->to] != 0)
		return ("does not move one whole replica to a new bookie");
	if (m->bytes > to->room)
		return ("overfills a disk");
	if (!replace_member(c, m))
		return ("narrows the spread");
	high = usage(from);
	low = usage(to);
	stored[m->from] = 0;
	stored[m->to] = m->bytes;
	from->used -= m->bytes;
	use(to, m->bytes);
	return (usage(from) > low && usage(to) < high ? NULL : "overshoots");
}

static double
gap_of(const struct cluster *c)
{
	double low = 1e9, high = 0;

	for (size_t i = 0; i < c->nbookies; i++)
		if (c->disks[i].size > 0) {
			low = MIN(low, usage(&c->disks[i]));
			high = MAX(high, usage(&c->disks[i]));
		}
	return (MAX(high - low, 0));
}

/* Plan and make at most `limit` moves. The result has no array of moves. */
static struct balance_plan
run(struct cluster *c, size_t limit, const char *name)
{
	struct balance_plan plan = make_plan(c);
	const char *fault = NULL;

	for (size_t i = 0; i < MIN(plan.nmoves, limit) && fault == NULL; i++)
		fault = apply(c, &plan.moves[i]);
	ok(fault == NULL, "%s: a move %s", name, fault != NULL ? fault : "");
	free(plan.moves);
	plan.moves = NULL;
	return (plan);
}

/* The functions below are the test cases. */

static void
test_new_machines(void)
{
	struct cluster *c = new_cluster(6);
	struct balance_plan plan;

	tap_case("three empty disks take half of the data of three full ones");
	fill(c, 154, 3, GB / 2);
	plan = run(c, SIZE_MAX, "first run");
	ok(gap_of(c) <= 2, "the gap is %f", gap_of(c));
	ok(plan.bytes <= 3 * 39 * GB, "%" PRId64 " bytes move", plan.bytes);
	is_int(plan.obstacle, BALANCE_EVEN, "the obstacle");
	is_int(run(c, SIZE_MAX, "second run").nmoves, 0, "further moves");
}

static void
test_sizes(void)
{
	struct cluster *c = new_cluster(3);

	tap_case(
	    "disks of different sizes and contents get the same percentage");
	c->disks[1] = (struct balance_disk){20 * GB, 0, 17 * GB};
	c->disks[2] = (struct balance_disk){400 * GB, 40 * GB, 312 * GB};
	fill(c, 400, 1, GB / 5);
	(void)run(c, SIZE_MAX, "run");
	ok(gap_of(c) <= 3, "the gap is %f", gap_of(c));
}

static void
test_shared_disk(void)
{
	struct cluster *c = new_cluster(3);

	tap_case("two bookies on one disk take no more than one would");
	c->bookies[2].domain[BALANCE_DISK] = 1;
	c->disks[2].size = 0;
	fill(c, 80, 1, GB);
	(void)run(c, SIZE_MAX, "run");
	ok(gap_of(c) <= 2, "the gap is %f", gap_of(c));
}

static void
test_other_machine(void)
{
	struct cluster *c = new_cluster(4);

	tap_case(
	    "a copy moves to another machine rather than to an emptier disk");
	c->bookies[1].domain[BALANCE_MACHINE] = 0;
	c->bookies[2].domain[BALANCE_MACHINE] = 0;
	use(&c->disks[3], 10 * GB);
	fill(c, 70, 2, GB);
	(void)run(c, 1, "the first move");
	is_int(c->disks[3].used, 11 * GB, "the usage of the other machine");
}

static void
expect_obstacle(struct cluster *c, enum balance_obstacle want, const char *name)
{
	struct balance_plan plan = run(c, SIZE_MAX, name);

	is_int(plan.nmoves, 0, "%s: the moves", name);
	is_int(plan.obstacle, want, "%s: the obstacle", name);
}

static struct cluster *
full_cluster(size_t n, size_t copies)
{
	fill(new_cluster(n), 70, copies, GB);
	return (&cluster);
}

static void
test_obstacles(void)
{
	struct cluster *c;

	tap_case("an empty plan has a reason");
	expect_obstacle(new_cluster(0), BALANCE_ONE_DISK, "no disk");
	expect_obstacle(full_cluster(1, 1), BALANCE_ONE_DISK, "one disk");
	fill(c = new_cluster(2), 10, 1, GB);
	expect_obstacle(c, BALANCE_EVEN, "a gap of ten points");
	fill(c = new_cluster(2), 10, 1, 1000);
	use(&c->disks[0], 70 * GB);
	expect_obstacle(c, BALANCE_NO_DATA, "other data");
	(c = full_cluster(2, 1))->bookies[1].is_writable = false;
	expect_obstacle(c, BALANCE_READ_ONLY, "a read-only bookie");
	use(&(c = full_cluster(3, 3))->disks[0], 20 * GB);
	expect_obstacle(c, BALANCE_HAS_COPY, "copies everywhere");
	c = new_cluster(3);
	c->disks[1].size *= 100;
	c->bookies[1].domain[BALANCE_RACK] = 1;
	c->bookies[2].domain[BALANCE_RACK] = 1;
	fill(c, 70, 2, GB);
	expect_obstacle(c, BALANCE_SPREAD, "a bookie in the other rack");
	fill(c = new_cluster(2), 1, 1, 70 * GB);
	expect_obstacle(c, BALANCE_TOO_LARGE, "one large ledger");
	(c = full_cluster(2, 1))->disks[1].room = GB / 2;
	expect_obstacle(c, BALANCE_NO_ROOM, "no room");
}

static void
add_random_bookie(struct cluster *c, size_t i, size_t nracks, bool is_plain)
{
	struct balance_bookie *b = &c->bookies[i];
	int64_t size = (int64_t)(50 + below(4) * 100) * GB;

	c->disks[i] = (struct balance_disk){size, 0, size / 100 * 88};
	if (is_plain)
		return;
	b->domain[BALANCE_RACK] = below(nracks);
	if (i > 0 && below(4) == 0) {
		*b = b[-1];
		b->domain[BALANCE_DISK] =
		    below(2) == 0 ? i : b->domain[BALANCE_DISK];
	}
	b->is_writable = below(8) != 0;
	if (below(4) == 0)
		use(&c->disks[i], size / 100 * (int64_t)below(70));
	if (b->domain[BALANCE_DISK] != i || below(20) == 0)
		c->disks[i].size = 0;
}

static void
add_random_ledger(struct cluster *c, size_t nold, bool is_plain)
{
	size_t e = is_plain ? 1 : 1 + below(MIN(nold, 4)), members[MEMBERS];
	struct balance_ledger shape = {0, 0, e, 1 + below(e),
	    is_plain || below(4) != 0 ? 1 : 2 + below(2), NULL};
	int64_t bytes = (int64_t)(1 + below(500)) *
	    (!is_plain && below(30) == 0 ? GB / 20 : GB / 1000);

	for (size_t f = 0; f < shape.nfragments; f++)
		for (size_t p = 0, first = below(nold); p < e; p++)
			members[f * e + p] = (first + p) % nold;
	for (size_t i = 0; i < shape.nfragments * e; i++)
		if (disk_of(c, members[i])->room < MEMBERS * bytes)
			return;
	add_ledger(c, shape, members, bytes);
}

/* Nothing restricts the moves in a plain cluster. */
static struct cluster *
random_cluster(bool is_plain)
{
	struct cluster *c = new_cluster(2 + below(BOOKIES - 1));
	size_t nracks = 1 + below(4), nold = 1 + below(c->nbookies);

	for (size_t i = 0; i < c->nbookies; i++)
		add_random_bookie(c, i, nracks, is_plain);
	for (size_t n = 1 + below(LEDGERS); n > 0; n--)
		add_random_ledger(c, nold, is_plain);
	return (c);
}

/* Change the usage of each disk by up to half a point. */
static void
add_noise(struct cluster *c)
{
	for (size_t i = 0; i < c->nbookies; i++)
		use(&c->disks[i], c->disks[i].size / 200 * (int64_t)below(2));
}

static void
test_random(void)
{
	int nplans = 0;

	tap_case("random plans keep every rule, survive a kill, and are final");
	for (unsigned seed = 1; seed <= SEEDS; seed++) {
		bool is_plain = seed % 4 == 0;
		struct balance_plan plan;
		struct cluster *c;
		char name[32];

		(void)snprintf(name, sizeof(name), "seed %u", seed);
		state = seed;
		c = random_cluster(is_plain);
		if (below(2) == 0)
			(void)run(c, below(50), name);
		plan = run(c, SIZE_MAX, name);
		nplans += plan.nmoves > 0;
		ok(MAX(gap_of(c), plan.after.high - plan.after.low) <
			MIN(gap_of(c), plan.after.high - plan.after.low) + 1e-6,
		    "%s: the forecast is wrong", name);
		if (is_plain)
			ok(gap_of(c) <= BALANCE_TOLERANCE, "%s: the gap is %f",
			    name, gap_of(c));
		if (plan.nmoves > 0)
			add_noise(c);
		is_int(run(c, SIZE_MAX, name).nmoves, 0, "%s: further moves",
		    name);
	}
	ok(nplans > SEEDS / 3, "only %d plans have moves", nplans);
}

int
main(void)
{
	test_new_machines();
	test_sizes();
	test_shared_disk();
	test_other_machine();
	test_obstacles();
	test_random();
	return (tap_done());
}
