/* situations.c - what the retry rule and --rate must achieve in each situation. */
#include "env/env.h"
#include "t/lib/tap.h"
#include "t/sim/retry/retry.h"

#include <sysexits.h>

#define ONLY(mode) (1U << (mode))
#define UNORDERED (ONLY(SHARED) | ONLY(SOLE))
#define ALL (UNORDERED | ONLY(ORDERED))

/* The times allow for a round trip of about 0.3 ms for each try of a worker. */
static const struct example {
	const char *name;
	unsigned modes;
	struct situation situation;
	struct {
		int done;   /* At least so many jobs succeed. */
		int within; /* None does so after this time. */
		int dead;   /* Exactly so many use up their tries. */
		int failed; /* At most so many tries fail. */
	} bounds;
} examples[] = {
    {"an outage of 20 s loses no arriving job", UNORDERED,
	{.arrivals = 400,
	    .outage = 20,
	    .workers = TWO_WORKERS,
	    .max_tries = 5,
	    .until = 220},
	{400, 25, 0, 520}},
    {"an outage of 20 s loses no waiting job", UNORDERED,
	{.backlog = 50, .outage = 20, .max_tries = 5, .until = 220},
	{50, 26, 0, 200}},
    {"an outage of 600 s loses no arriving job", UNORDERED,
	{.arrivals = 12000,
	    .outage = 600,
	    .workers = TWO_WORKERS,
	    .max_tries = 5,
	    .until = 800},
	{12000, 640, 0, 15100}},
    {"an outage of 600 s uses up the tries of 50 waiting jobs", ALL,
	{.backlog = 50, .outage = 600, .max_tries = 5, .until = 800},
	{0, 0, 50, 250}},
    {"good jobs wait half a minute behind 300 bad ones", UNORDERED,
	{.backlog = 320, .bad = 300, .max_tries = 5, .until = 40},
	{20, 29, 0, 550}},
    {"good jobs wait four minutes behind 3000 bad ones", UNORDERED,
	{.backlog = 3020, .bad = 3000, .max_tries = 5, .until = 280},
	{20, 265, 0, 3550}},
    {"a throttled service makes no dead letters", UNORDERED,
	{.backlog = 600, .quota = 100, .max_tries = 5, .until = 200},
	{600, 53, 0, 650}},
    {"an outage of 8 s postpones few jobs by a long retry delay", UNORDERED,
	{.backlog = 2000,
	    .outage = 8,
	    .duration = BK_MS,
	    .retry_delay = 300,
	    .until = 48},
	{1885, 15, 0, 115}},
    {"a broken worker leaves most jobs to a healthy one", ONLY(SHARED),
	{.backlog = 600,
	    .workers = SECOND_IS_BROKEN,
	    .duration = 50 * BK_MS,
	    .retry_delay = 300,
	    .until = 100},
	{355, 20, 0, 245}},
    {"a large backlog is done soon after an outage", UNORDERED,
	{.backlog = 30000, .outage = 20, .duration = BK_MS / 10, .until = 200},
	{30000, 33, 0, 265}},
    {"jobs that fail once overtake those that always fail", UNORDERED,
	{.backlog = 100,
	    .bad = 100,
	    .arrivals = 3,
	    .arrive_from = 600,
	    .fail_once = true,
	    .until = 610},
	{3, 601, 0, 2000}},
    {"scattered bad jobs cause no pause", UNORDERED,
	{.backlog = 20000, .bad_every = 10, .max_tries = 5, .until = 900},
	{18000, 160, 2000, 10000}},

    {"the pause belongs to the process, not to each slot", UNORDERED,
	{.backlog = 2000,
	    .outage = 8,
	    .slots = 16,
	    .retry_delay = 300,
	    .until = 20},
	{1870, 10, 0, 130}},
    {"a consumer that keeps the order only pauses", ONLY(ORDERED),
	{.backlog = 50, .outage = 20, .max_tries = 5, .until = 100},
	{47, 30, 3, 19}},
    {"exit 65 causes no pause", UNORDERED,
	{.backlog = 320,
	    .bad = 300,
	    .status = EX_DATAERR,
	    .retry_delay = 300,
	    .until = 30},
	{20, 2, 0, 300}},
    {"exit 75 causes no pause", UNORDERED,
	{.backlog = 320,
	    .bad = 300,
	    .status = EX_TEMPFAIL,
	    .retry_delay = 300,
	    .until = 30},
	{20, 2, 0, 300}},
    {"exit 75 holds back last tries", UNORDERED,
	{.backlog = 50,
	    .outage = 20,
	    .status = EX_TEMPFAIL,
	    .max_tries = 5,
	    .until = 100},
	{47, 26, 3, 203}},
    {"with one try, an outage holds back first tries",
	ONLY(SHARED) | ONLY(ORDERED),
	{.backlog = 50, .outage = 18, .max_tries = 1, .until = 100},
	{39, 22, 11, 11}},
    {"the fewest tries are found beyond the jobs in the hub's memory",
	UNORDERED,
	{.backlog = 200,
	    .bad = 200,
	    .size = 20000,
	    .arrivals = 1,
	    .arrive_from = 40,
	    .fail_once = true,
	    .until = 50},
	{1, 41, 0, 650}},
    {"last tries that fill the hub's memory hold up no other retry", UNORDERED,
	{.backlog = 50,
	    .bad = 50,
	    .size = 20000,
	    .arrivals = 1,
	    .arrive_from = 3,
	    .fail_once = true,
	    .status = EX_TEMPFAIL,
	    .max_tries = 3,
	    .until = 300},
	{1, 4, 50, 151}},
    {"the fewest tries are found among all topics", UNORDERED,
	{.backlog = 200,
	    .bad = 200,
	    .two_topics = true,
	    .arrivals = 100,
	    .arrive_from = 40,
	    .fail_once = true,
	    .until = 70},
	{100, 52, 0, 1100}},
    {"--rate uses a quota fully, and never exceeds it", ALL,
	{.backlog = 600, .quota = 100, .rate = 100, .slots = 4, .until = 100},
	{600, 61, 0, 0}},
    {"a distant hub does not lower the rate", UNORDERED,
	{.backlog = 3000,
	    .quota = 1000,
	    .rate = 1000,
	    .slots = 32,
	    .latency = 40 * BK_MS,
	    .until = 100},
	{3000, 32, 0, 0}},
};

static void
check(const struct example *e, enum mode mode)
{
	static const char *const names[MODES] = {"shared", "sole", "ordered"};
	struct tally t;

	tap_case("%s: %s", names[mode], e->name);
	retry_run(&e->situation, mode, &t);
	printf("# %d done after %.1f s, %d dead, %d failed tries\n", t.done,
	    t.last_done, t.dead, t.failed);
	is_str(t.fault, "", "no invariant is broken");
	ok(t.done >= e->bounds.done, "%d jobs succeed", e->bounds.done);
	ok(t.last_done <= e->bounds.within, "they take at most %d s",
	    e->bounds.within);
	is_int(t.dead, e->bounds.dead, "the dead letters");
	ok(t.failed <= e->bounds.failed, "at most %d tries fail",
	    e->bounds.failed);
	if (mode == ORDERED)
		is_int(t.overtaken, 0, "no job overtakes another");
}

int
retry_test(void)
{
	for (size_t i = 0; i < sizeof(examples) / sizeof(*examples); i++)
		for (enum mode mode = SHARED; mode < MODES; mode++)
			if ((examples[i].modes & ONLY(mode)) != 0)
				check(&examples[i], mode);
	return (tap_done());
}
