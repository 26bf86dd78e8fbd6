/* earlier.c - tests the summaries of earlier ledgers and of outliers against a model. */
#include "client/name/earlier.h"

#include "client/ledger/ledger_times.h"
#include "client/ledger/outliers.h"
#include "t/lib/tap.h"

#include <stdlib.h>
#include <string.h>
#include <sys/param.h>

#define TIMES 50

static struct bk_chain_snapshot log_at = {.last_page.n = 1};
static struct bk_ledger_meta last;

/* Close the last ledger with two entries, append another, and return its key. */
static struct bk_earlier
append(void)
{
	struct bk_ledger_meta next;
	struct bk_earlier e = {0};

	last.state = BK_LEDGER_CLOSED;
	last.last_entry = 1;
	bk_ledger_meta_init(&next);
	bk_earlier_set(&next, &log_at, &last);
	(void)bk_ledger_numbers_get(&next, BK_EARLIER_KEY, &e,
	    sizeof(e) / sizeof(int64_t));
	bk_ledger_meta_fini(&last);
	last = next;
	log_at.chain.count++;
	return (e);
}

static void
test_growth(void)
{
	tap_case("the groups cover the retained ledgers, and stay few");
	for (log_at.chain.count = 1; log_at.chain.count < 3000;) {
		int64_t ledgers = 0, entries = 0, retained;
		struct bk_earlier e;

		log_at.chain.first =
		    log_at.chain.count - MIN(log_at.chain.count, 100);
		retained = (int64_t)(log_at.chain.count - log_at.chain.first);
		e = append();
		for (int64_t i = 0; i < e.ngroups; i++) {
			ledgers += e.groups[i].ledgers;
			entries += e.groups[i].entries;
		}
		ok(ledgers >= retained && ledgers <= e.position &&
			entries == 2 * ledgers && e.ngroups <= 9,
		    "position %d", (int)e.position);
	}
}

/* Return how many ledgers the successor of the third ledger summarizes. */
static int64_t
covered_after(const char *value)
{
	struct bk_earlier e;

	log_at.chain = (struct bk_chain){.count = 3};
	if (bk_ledger_meta_set_custom(&last, BK_EARLIER_KEY, value,
		strlen(value)) != 0)
		abort();
	e = append();
	return (e.groups[0].ledgers + e.groups[1].ledgers);
}

static void
test_damage(void)
{
	static const char *const bad[] = {"", "x", "1 2 0 0 0 1",
	    "2 2 0 0 0 1 2 4 0 1 0 0 0 0 0", "1 3 0 0 0 1 2 4 0 1 0 0 0 0 0",
	    "1 2 0 0 0 1 3 4 0 1 0 0 0 0 0", "1 2 0 0 0 1 0 4 0 1 0 0 0 0 0",
	    "1 2 0 0 0 1 2 -4 0 1 0 0 0 0 0", "1 2 0 0 0 21 2 4 0 1 0 0 0 0 0",
	    "1 2 0 0 0 1 2 99999999999999999999999 0 1 0 0 0 0 0"};

	tap_case("a damaged or misplaced key is not continued");
	is_int(covered_after("1 2 0 0 0 1 2 4 0 1 0 0 0 0 0"), 3,
	    "a valid key");
	for (size_t i = 0; i < sizeof(bad) / sizeof(*bad); i++)
		is_int(covered_after(bad[i]), 1, "'%s'", bad[i]);
}

static void
test_outliers(void)
{
	unsigned short seed[3] = {1, 2, 3};

	tap_case(
	    "every time is an outlier's, or within the main range and its lag");
	for (int round = 0; round < 2000; round++) {
		int64_t times[TIMES], max_ms = 0;
		struct bk_outliers o = {0};
		bool holds = true;

		for (int i = 0; i < TIMES; i++) {
			times[i] = nrand48(seed) % 10 > 0 ?
			    50 * BK_OUTLIER_MS + i * 100 + nrand48(seed) % 500 :
			    1 + nrand48(seed) % 104 * BK_OUTLIER_MS / 2;
			bk_outliers_note(&o, max_ms, times[i]);
			max_ms = MAX(max_ms, times[i]);
		}
		max_ms = 0;
		for (int i = 0; i < TIMES; i++) {
			holds &= times[i] <= o.max_ms ||
			    (times[i] >= o.main_ms &&
				max_ms - times[i] <= o.lag_ms);
			max_ms = MAX(max_ms, times[i]);
		}
		ok(holds && o.lag_ms <= BK_OUTLIER_MS, "round %d", round);
	}
}

int
main(void)
{
	bk_ledger_meta_init(&last);
	test_growth();
	test_damage();
	test_outliers();
	bk_ledger_meta_fini(&last);
	return (tap_done());
}
