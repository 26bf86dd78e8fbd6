/*
 * cluster - deterministic simulation of whole clusters under combined faults.
 *
 * The real client code writes, recovers, reads and repairs ledgers on bookies
 * that run the real server and storage code. Bookies crash, with or without
 * losing unsynced data, and their disks fill up, fail or corrupt data. The
 * network drops, duplicates and reorders frames. The metadata store loses
 * responses, processes are suspended and clocks jump. Some bookies lack
 * batches. The seed determines the whole run, which is checked against the
 * invariants listed in t/sim/sim_oracle.h.
 *
 * Usage:
 *	cluster FIRST LAST          run the seeds in this range
 *	cluster SEED                run one seed and print its events
 *	cluster broken MUTANT SEED  the same, with a bug from mutant.h
 *	cluster mutants             check that every such bug is detected
 *
 * limit: 600 s
 */
#include "t/lib/tap.h"
#include "t/sim/cluster/scenario.h"
#include "t/sim/mutant.h"

#include <bsd/stdlib.h>
#include <err.h>
#include <malloc.h>
#include <stdlib.h>

/* Maximum number of seeds to try until a deliberate bug (mutant) is detected.
 * The hardest mutant to detect needs several hundred. */
#define MUTANT_SEEDS 10000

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

static void
try_seeds(uint64_t first, uint64_t last)
{
	uint64_t seed, failed = 0;
	char text[200];

	tap_case("seeds %" PRIu64 " to %" PRIu64 " satisfy all invariants",
	    first, last);
	for (seed = first; seed <= last; seed++) {
		(void)scenario_run(seed, false, text);
		if (text[0] == '\0')
			continue;
		failed++;
		ok(false, "seed %" PRIu64 ": %s", seed, text);
		printf("# to reproduce: build/t/cluster %" PRIu64 "\n", seed);
	}
	ok(failed == 0, "no seed from %" PRIu64 " to %" PRIu64 " fails", first,
	    last);
	tap_case("seed %" PRIu64 " is reproducible", first);
	ok(scenario_run(first, false, text) == scenario_run(first, false, text),
	    "both runs have the same history hash");
}

static void
trace_seed(uint64_t seed)
{
	char text[200];

	tap_case("seed %" PRIu64 " satisfies all invariants", seed);
	(void)scenario_run(seed, true, text);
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
		(void)scenario_run(seed, false, text);
	ok(text[0] != '\0', "%s: detected within %" PRIu64 " seeds",
	    mutant_name(m), seed - 1);
	printf("# seed %" PRIu64 ": %s\n", seed - 1, text);
	mutant = MUTANT_NONE;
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
	if (argc == 2 && strcmp(argv[1], "mutants") == 0) {
		for (m = MUTANT_NONE + 1; m < MUTANTS; m++)
			try_mutant((enum mutant)m);
	} else if (argc == 2) {
		trace_seed(number(argv[1]));
	} else if (argc == 4 && strcmp(argv[1], "broken") == 0) {
		mutant = (enum mutant)number(argv[2]);
		trace_seed(number(argv[3]));
	} else if (argc == 3) {
		try_seeds(number(argv[1]), number(argv[2]));
	} else {
		errx(64,
		    "usage: cluster FIRST LAST | SEED | broken MUTANT "
		    "SEED | mutants");
	}
	return (tap_done());
}
