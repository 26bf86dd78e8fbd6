/*
 * cluster - whole clusters under every kind of fault at once: writers,
 * recoveries, readers and repairers of their ledgers; bookies, whose own code
 * runs here, that die and come back with or without their unsynced tail, or
 * with full, failing or rotten disks; a network that loses, doubles and
 * reorders; a store that loses answers; processes that stand still. One seed is
 * one history; each is judged by the oracles of client-protocol.md 7.1.
 *
 *	cluster FIRST LAST	seeds in this range
 *	cluster SEED		one, and what happens is told
 *	cluster broken MUTANT SEED	the same with a rule broken, by its number
 *	cluster mutants		every broken rule is found
 *
 * limit: 600 s
 */
#include "t/lib/tap.h"
#include "t/sim/cluster/story.h"
#include "t/sim/mutant.h"

#include <bsd/stdlib.h>
#include <err.h>
#include <stdlib.h>

/* In which each has to show. The rarest does in one of 600. */
#define MUTANT_SEEDS 10000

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

	for (seed = first; seed <= last; seed++) {
		(void)story_run(seed, false, text);
		if (text[0] == '\0')
			continue;
		failed++;
		ok(false, "seed %" PRIu64 ": %s", seed, text);
		printf("# again: build/t/cluster %" PRIu64 "\n", seed);
	}
	ok(failed == 0, "seeds %" PRIu64 " to %" PRIu64 " hold", first, last);
	ok(story_run(first, false, text) == story_run(first, false, text),
	    "a seed is one history");
}

static void
tell_seed(uint64_t seed)
{
	char text[200];

	(void)story_run(seed, true, text);
	ok(text[0] == '\0', "seed %" PRIu64 " holds: %s", seed, text);
}

/* A rule is broken: some seed must show it. */
static void
try_mutant(enum mutant m)
{
	char text[200] = "";
	uint64_t seed;

	mutant = m;
	for (seed = 1; seed <= MUTANT_SEEDS && text[0] == '\0'; seed++)
		(void)story_run(seed, false, text);
	ok(text[0] != '\0', "%s: found with seed %" PRIu64, mutant_name(m),
	    seed - 1);
	printf("# %s\n", text);
	mutant = MUTANT_NONE;
}

int
main(int argc, char **argv)
{
	int m;

	if (argc == 2 && strcmp(argv[1], "mutants") == 0) {
		for (m = MUTANT_NONE + 1; m < MUTANTS; m++)
			try_mutant((enum mutant)m);
	} else if (argc == 2) {
		tell_seed(number(argv[1]));
	} else if (argc == 4 && strcmp(argv[1], "broken") == 0) {
		mutant = (enum mutant)number(argv[2]);
		tell_seed(number(argv[3]));
	} else if (argc == 3) {
		try_seeds(number(argv[1]), number(argv[2]));
	} else {
		errx(64, "usage: cluster FIRST LAST | SEED | mutants");
	}
	return (tap_done());
}
