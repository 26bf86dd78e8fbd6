/*
 * cluster - deterministic simulation of whole clusters under combined faults.
 *
 * The real client code writes, recovers, reads and repairs ledgers on bookies
 * that run the real server and storage code. Bookies crash, with or without
 * losing unsynced data, and their disks fill up, fail or corrupt data. The
 * network drops, duplicates and reorders frames. The metadata store loses
 * responses, processes are suspended and clocks jump. Some bookies lack
 * batches. The seed determines the whole run, which is checked against the
 * invariants listed in t/sim/sim_oracle.h and the bounds in costs.c. A cluster must
 * settle within a simulated hour. Some runs have no fault, and must raise no
 * alarm: the ledger scenarios with the seeds 20, 42, 64 and so on, and other runs
 * at random.
 *
 * Without a named kind, one seed in eight has slow links, and three in eight run
 * an unattended cluster. Their bounds are in slow_job.c and t/sim/life/checks.c.
 * The others run a ledger scenario, and then the scenario of takeover.c.
 *
 * Usage:
 *	cluster FIRST LAST          run the seeds in this range
 *	cluster SEED                run one seed and print its events and their hash
 *	cluster life FIRST [LAST]   run only unattended clusters (t/sim/life/life.h)
 *	cluster slow FIRST [LAST]   run only jobs on slow links (slow.h)
 *	cluster takeover FIRST [LAST] run only recoveries that time out (takeover.c)
 *	cluster hubs FIRST [LAST]   run regions of hubs instead (t/sim/hubs/hubs.h)
 *	cluster queues FIRST [LAST] add jobs that never finish (t/sim/hubs/queues.c)
 *	cluster unique FIRST [LAST] repeat unique ids (t/sim/hubs/unique.c)
 *	cluster order FIRST [LAST]  keep jobs in order, and pause them (t/sim/hubs/order.c)
 *	cluster mixed FIRST [LAST]  mix all of these with deletions (t/sim/hubs/turnover.c)
 *	cluster disks FIRST [LAST]  run lost and restored disks (t/sim/life/disks.h)
 *	cluster growth FIRST [LAST] run clusters that gain machines (t/sim/life/growth.h)
 *	cluster parking FIRST [LAST] run writers that share ledgers (t/sim/life/parking.h)
 *	cluster broken MUTANT FIRST [LAST]    run with a bug from mutant.h
 *	cluster mutants             check that every such bug is detected
 *	cluster regressions         repeat the seeds that have found real bugs
 *	cluster bad_bookie          bound the time that one bad bookie costs a reader
 *	cluster retry               run job queues through outages (t/sim/retry/retry.h)
 *
 * Set SIM_FRAMES to print every request and response too.
 *
 * limit: 600 s
 */
#include "t/lib/tap.h"
#include "t/sim/cluster/bad_bookie.h"
#include "t/sim/cluster/scenario.h"
#include "t/sim/cluster/slow.h"
#include "t/sim/hubs/hubs.h"
#include "t/sim/life/disks.h"
#include "t/sim/life/growth.h"
#include "t/sim/life/life.h"
#include "t/sim/life/parking.h"
#include "t/sim/mutant.h"
#include "t/sim/retry/retry.h"

#include <bsd/stdlib.h>
#include <err.h>
#include <malloc.h>
#include <stdlib.h>

/* Maximum number of seeds to try until a deliberate bug (mutant) is detected.
 * The hardest mutant to detect needs several hundred. */
#define MUTANT_SEEDS 10000
/* So many consecutive seeds include every kind of run. */
#define KIND_PERIOD 8

/* The kinds of run that the first argument can select. */
static const struct kind {
	const char *name;
	uint64_t (*run)(uint64_t seed, bool verbose, char fault[200]);
} kinds[] = {
    {"life", life_run},
    {"slow", slow_run},
    {"takeover", takeover_run},
    {"hubs", hubs_run},
    {"queues", hubs_run_queues},
    {"unique", hubs_run_unique},
    {"order", hubs_run_order},
    {"mixed", hubs_run_mixed},
    {"disks", disks_run},
    {"growth", growth_run},
    {"parking", parking_run},
};
static const struct kind *only;

void __wrap_heap_trim(void);

/* Do not return freed memory to the system. All simulated bookies share one
 * heap, and the next seed would have to fault the pages in again. */
void
__wrap_heap_trim(void)
{
}

static uint64_t
number(const char *text)
{
	const char *why;
	long long n = strtonum(text, 0, INT64_MAX, &why);

	if (why != NULL)
		errx(64, "%s: %s", text, why);
	return ((uint64_t)n);
}

static uint64_t
run_for_mutant(enum mutant m, uint64_t seed, bool verbose, char fault[200])
{
	if (m == MUTANT_NOTE_KEPT || m == MUTANT_END_HIDDEN)
		return (parking_run(seed, verbose, fault));
	return ((m == MUTANT_TIMEOUT_BY_AGE ? slow_run : scenario_run)(seed,
	    verbose, fault));
}

static uint64_t
run_ledgers(uint64_t seed, bool verbose, char fault[200])
{
	uint64_t history = scenario_run(seed, verbose, fault);

	if (fault[0] == '\0')
		history ^= takeover_run(seed, verbose, fault);
	return (history);
}

/* The seed also selects the kind of run. */
static uint64_t
run_seed(uint64_t seed, bool verbose, char fault[200])
{
	if (only != NULL)
		return (only->run(seed, verbose, fault));
	if (mutant != MUTANT_NONE)
		return (run_for_mutant(mutant, seed, verbose, fault));
	if (seed % KIND_PERIOD == 7)
		return (slow_run(seed, verbose, fault));
	if (seed % 2 == 1)
		return (life_run(seed, verbose, fault));
	return (run_ledgers(seed, verbose, fault));
}

static void
try_seeds(uint64_t first, uint64_t last)
{
	uint64_t seed, failed = 0, histories[KIND_PERIOD];
	char text[200];

	if (first > last)
		errx(64, "FIRST must not exceed LAST");
	tap_case("seeds %" PRIu64 " to %" PRIu64 " satisfy all invariants",
	    first, last);
	for (seed = first; seed <= last; seed++) {
		uint64_t history = run_seed(seed, false, text);

		if (seed - first < KIND_PERIOD)
			histories[seed - first] = history;
		if (text[0] == '\0')
			continue;
		failed++;
		ok(false, "seed %" PRIu64 ": %s", seed, text);
		printf("# to reproduce: build/t/cluster %s%s%" PRIu64 "\n",
		    only != NULL ? only->name : "", only != NULL ? " " : "",
		    seed);
	}
	ok(failed == 0, "no seed from %" PRIu64 " to %" PRIu64 " fails", first,
	    last);
	/* In reverse order, each seed meets what other runs have left behind. */
	tap_case("the first seeds from %" PRIu64 " are reproducible", first);
	for (uint64_t i = MIN(last - first + 1, KIND_PERIOD); i-- > 0;)
		ok(run_seed(first + i, false, text) == histories[i],
		    "seed %" PRIu64 " repeats its history", first + i);
}

static void
trace_seed(uint64_t seed)
{
	char text[200];

	tap_case("seed %" PRIu64 " satisfies all invariants", seed);
	printf("# the history's hash is %016" PRIx64 "\n",
	    run_seed(seed, true, text));
	ok(text[0] == '\0', "seed %" PRIu64 " violates an invariant: %s", seed,
	    text);
}

/* Inject a deliberate bug and check that some seed detects it. */
static void
try_mutant(enum mutant m)
{
	char text[200] = "";
	uint64_t seed;

	tap_case("the invariant checks detect %s", mutant_name(m));
	mutant = m;
	for (seed = 1; seed <= MUTANT_SEEDS && text[0] == '\0'; seed++)
		(void)run_seed(seed, false, text);
	ok(text[0] != '\0', "%s: detected within %" PRIu64 " seeds",
	    mutant_name(m), seed - 1);
	printf("# seed %" PRIu64 ": %s\n", seed - 1, text);
	mutant = MUTANT_NONE;
	(void)run_for_mutant(m, seed - 1, false, text);
	is_str(text, "", "the same seed passes without the bug");
}

static void
repeat_slow_seeds(void)
{
	static const struct {
		uint64_t seed;
		const char *name;
	} cases[] = {
	    {53010151, "a read behind long polls is not passed over"},
	    {53003207, "a close leaves a bookie that begins to lag"},
	    {62002233, "a close leaves a bookie that has lagged only briefly"},
	    {2079, "a close leaves a bookie that lags just after a fast start"},
	    {61001738, "a 3/2/2 writer keeps its bookies when the rate drops"},
	    {61002355, "a 3/1/1 writer keeps its bookies when the rate drops"},
	    {53000071, "the only replica has a slow disk"},
	    {63000285, "a slow disk is not mistaken for latency"},
	    {53018559, "all replicas have slow disks"},
	    {62000959, "single entries are read from slow disks"},
	    {64000537, "a tiny first entry does not tie a reader to a bookie"},
	    {53002087, "a recovered ledger ends inside a batch"},
	    {53014703, "the batches of a striped read overlap little"},
	    {53018687, "a canceled speculative read is stopped"},
	    {43100494, "few batches are refused on the client's slow link"},
	    {53006087, "few batches are refused on the bookies' slow links"},
	    {62000529, "refused batches count against the budget"},
	    {65000367, "a recovery sends no batch that would be refused"},
	    {65000014, "expired polls do not keep returning an entry"},
	    {65002000, "a short read does not displace a longer one"},
	    {72001343, "a writer keeps a replacement when the rate drops"},
	    {61001399, "every bookie returns a small entry to a poll"},
	    {64001695, "a poll and a READ_LAC return the same entry"},
	    {72018519, "a slow disk has seven index files"},
	    {66000308, "a striped ledger is read through several index files"},
	    {833853983, "a repair keeps its spare when the rate drops"},
	    {732779783, "a repair keeps its spare after its last read"},
	    {481892927, "a repair keeps a spare that lacks batches"},
	    {271929967, "a check skips no bookie when the rate drops"},
	    {915848, "stopping a response does not time out the held reads"},
	    {424427223, "few short reads are repeated when the rate drops"},
	    {923857, "a reader tries a bookie that has sent only a tiny entry"},
	    {1883507407, "the next ledger is not read from a slow bookie"},
	    {1315644935,
		"a 2/1/1 writer keeps its bookies when the rate drops"},
	    {918004,
		"a close leaves a bookie that lags within one large entry"},
	    {922374, "input catches up after the writer was full"},
	    {918338, "a recovery reads many single entries over a long link"},
	    {920416, "the slow bookie has the only copy of an entry"},
	    {664233127, "socket buffers make a read slow enough for a trial"},
	    {839032335,
		"a lagging bookie makes a read slow enough for a trial"},
	    {412008432, "each lookup on a slow disk reads many index files"},
	    {923213, "a reader leaves a slow bookie that sends single packets"},
	};
	char text[200];

	for (size_t i = 0; i < sizeof(cases) / sizeof(*cases); i++) {
		tap_case("slow seed %" PRIu64 ": %s", cases[i].seed,
		    cases[i].name);
		(void)slow_run(cases[i].seed, false, text);
		is_str(text, "", "it satisfies all invariants");
	}
}

static void
repeat_life_seeds(void)
{
	static const struct {
		uint64_t seed;
		const char *name;
	} cases[] = {
	    {63000474, "a close marks a ledger whose new bookie was long lost"},
	    {71003381,
		"a ledger expires although the store postdated its start"},
	    {53003833, "an empty ledger with a postdated start expires"},
	    {3774, "no disk is lost while a destroyed bookie is registered"},
	    {1995734997, "a stuck recovery backs off between its rewrites"},
	    {1658927923, "three bookies recover an expired ledger at once"},
	};
	char text[200];

	for (size_t i = 0; i < sizeof(cases) / sizeof(*cases); i++) {
		tap_case("life seed %" PRIu64 ": %s", cases[i].seed,
		    cases[i].name);
		(void)life_run(cases[i].seed, false, text);
		is_str(text, "", "it satisfies all invariants");
	}
}

static void
repeat_ledger_seed(void)
{
	char text[200];

	tap_case(
	    "seed 1671901230: a bookie gains batches in the middle of a read");
	(void)run_seed(1671901230, false, text);
	is_str(text, "", "it satisfies all invariants");
}

static void
repeat_growth_seed(uint64_t seed, const char *name)
{
	char text[200];

	tap_case("growth seed %" PRIu64 ": %s", seed, name);
	(void)growth_run(seed, false, text);
	is_str(text, "", "it satisfies all invariants");
}

static void
repeat_disks_seeds(void)
{
	char text[200];

	tap_case(
	    "disks seed 1149437366: a disk from before a rename is not trusted");
	(void)disks_run(1149437366, false, text);
	is_str(text, "", "it satisfies all invariants");
	tap_case(
	    "disks seed 12: a missing history node is no evidence of reused ids");
	(void)disks_run(12, false, text);
	is_str(text, "", "it satisfies all invariants");
	tap_case(
	    "disks seed 317: a renamed history node is no evidence of reused ids");
	(void)disks_run(317, false, text);
	is_str(text, "", "it satisfies all invariants");
}

static void
repeat_parking_seed(void)
{
	char text[200];

	tap_case(
	    "parking seed 1720: a bookie that fails just before the parking is refilled");
	(void)parking_run(1720, false, text);
	is_str(text, "", "it satisfies all invariants");
}

static void
repeat_hub_seeds(void)
{
	static const struct {
		uint64_t seed;
		const char *name;
	} cases[] = {
	    {138, "hubs without a registration take no shards"},
	    {143, "the move of an unused shard causes no report of a gap"},
	    {4281, "a former owner reports no gap"},
	    {1727, "a former owner reports no restore"},
	    {961, "a subscriber leaves a hub without the store"},
	    {1292, "a remote region leaves a hub without the store"},
	    {224, "two unreachable bookies rarely replace each other"},
	    {2421, "a hub renews a watch that fires during the read"},
	    {1385480806, "a hub accepts shards soon after an outage"},
	    {848044950, "twenty ledgers are marked for repair"},
	    {1447707209, "full disks cause two rollovers in each shard"},
	};
	char text[200];

	for (size_t i = 0; i < sizeof(cases) / sizeof(*cases); i++) {
		tap_case("hubs seed %" PRIu64 ": %s", cases[i].seed,
		    cases[i].name);
		(void)hubs_run_undelayed(cases[i].seed, false, text);
		is_str(text, "", "it satisfies all invariants");
	}
}

static void
repeat_hub_seeds_with_delays(void)
{
	static const struct {
		uint64_t seed;
		const char *name;
	} cases[] = {
	    {679, "a correction of the clock shortens no delay"},
	    {123647177, "a jump around a claim shortens no delay"},
	    {528243661, "a hub accepts shards after an outage of the store"},
	    {124736210, "a former owner reports no lost delayed message"},
	    {723025159, "a crash before the first message is no gap"},
	    {465565420, "two hubs rebalance just as the third is cut off"},
	};
	char text[200];

	for (size_t i = 0; i < sizeof(cases) / sizeof(*cases); i++) {
		tap_case("hubs seed %" PRIu64 ": %s", cases[i].seed,
		    cases[i].name);
		(void)hubs_run(cases[i].seed, false, text);
		is_str(text, "", "it satisfies all invariants");
	}
}

static void
repeat_queues_seed(void)
{
	char text[200];

	tap_case(
	    "queues seed 598713463: a publisher does not keep resending its backlog");
	(void)hubs_run_queues(598713463, false, text);
	is_str(text, "", "it satisfies all invariants");
}

static void
repeat_mixed_seed(void)
{
	char text[200];

	tap_case(
	    "mixed seed 1324242927: a former owner gives no outdated response");
	(void)hubs_run_mixed(1324242927, false, text);
	is_str(text, "", "it satisfies all invariants");
}

int
main(int argc, char **argv)
{
	int m;

#ifdef __GLIBC__
	/* Keep freed memory, so that the next seed causes no page faults. */
	(void)mallopt(M_MMAP_THRESHOLD, 32 << 20);
	(void)mallopt(M_TRIM_THRESHOLD, 256 << 20);
#endif
	for (size_t i = 0; argc > 2 && i < sizeof(kinds) / sizeof(*kinds); i++)
		if (strcmp(argv[1], kinds[i].name) == 0)
			only = &kinds[i];
	if (only != NULL) {
		argc--;
		argv++;
	}
	if (argc > 3 && strcmp(argv[1], "broken") == 0) {
		if (number(argv[2]) >= MUTANTS)
			errx(64, "%s: no such mutant", argv[2]);
		mutant = (enum mutant)number(argv[2]);
		argc -= 2;
		argv += 2;
	}
	if (argc == 2 && strcmp(argv[1], "bad_bookie") == 0)
		return (bad_bookie_test());
	if (argc == 2 && strcmp(argv[1], "retry") == 0)
		return (retry_test());
	if (argc == 2 && strcmp(argv[1], "mutants") == 0) {
		for (m = MUTANT_NONE + 1; m < MUTANTS; m++)
			try_mutant((enum mutant)m);
	} else if (argc == 2 && strcmp(argv[1], "regressions") == 0) {
		repeat_slow_seeds();
		repeat_life_seeds();
		repeat_ledger_seed();
		repeat_growth_seed(3059,
		    "a writer closes a ledger that has gained copies");
		repeat_growth_seed(3360,
		    "a ledger is refilled although both of its dates are old");
		repeat_disks_seeds();
		repeat_parking_seed();
		repeat_hub_seeds();
		repeat_hub_seeds_with_delays();
		repeat_queues_seed();
		repeat_mixed_seed();
	} else if (argc == 2) {
		trace_seed(number(argv[1]));
	} else if (argc == 3) {
		try_seeds(number(argv[1]), number(argv[2]));
	} else {
		errx(64,
		    "usage: cluster [life | slow | takeover | hubs | queues | unique | order | mixed | disks | growth | parking] [broken MUTANT] FIRST [LAST] | mutants | regressions | bad_bookie | retry");
	}
	return (tap_done());
}
