/*
 * pace.c - tests how a background job spreads its writes over time, with a
 * simulated clock.
 */
#include "bk-bookied/jobs/flush.h"
#include "loop/core/loop.h"
#include "t/lib/tap.h"

#define MIB ((size_t)1024 * 1024)
#define MEMTABLE (64 * MIB)
/* Memory use of an empty memtable in bytes, which is the size of its hash
 * table. */
#define EMPTY (4 * MIB)
#define EXTENT 65536
#define START (1000 * BK_SECOND)

/* Simulate the flush of a full memtable to an infinitely fast disk, while `rate`
 * bytes are added in each of the first `add_ms` milliseconds. Return the duration
 * of the flush in milliseconds. */
static int64_t
flush_ms(size_t rate, int64_t add_ms)
{
	size_t filled = EMPTY, written = 0;
	struct pace p = {0};
	int64_t ms;

	p.added = filled;
	pace_begin(&p, FLUSH_SPEEDUP, START);
	for (ms = 0; written < MEMTABLE; ms++) {
		if (ms < add_ms)
			filled += rate;
		p.added = filled;
		while (written < MEMTABLE &&
		    !pace_is_ahead(&p, written, START + ms * BK_MS))
			written += EXTENT;
	}
	return (ms);
}

static void
test_urgent(void)
{
	struct pace p = {0};

	tap_case("an urgent job runs at full speed although adds arrive");
	pace_begin(&p, FLUSH_SPEEDUP, START);
	p.added = EXTENT;
	ok(pace_is_ahead(&p, MIB, START), "a job that is ahead waits");
	p.is_urgent = true;
	ok(!pace_is_ahead(&p, MIB, START), "it continues once it is urgent");
}

int
main(void)
{
	int64_t ms;

	tap_case("a flush without adds never waits");
	is_int(flush_ms(0, 0), 1, "the flush ends at once");

	tap_case("a paced flush ends before the next memtable is half full");
	for (size_t rate = 16384; rate <= MIB; rate *= 4) {
		size_t added = rate * (size_t)flush_ms(rate, INT64_MAX);

		ok(added <= MEMTABLE / 2 && added >= MEMTABLE / 4,
		    "%zu bytes arrive during the flush, at %zu per ms", added,
		    rate);
	}

	tap_case("a trickle of adds does not hold a flush back for long");
	ms = flush_ms(1, INT64_MAX);
	ok(ms > 1000 && ms < 5000, "the flush takes %" PRId64 " ms", ms);

	tap_case("a flush runs at full speed soon after adds stop");
	ms = flush_ms(1024, 100);
	ok(ms > 100 && ms <= 200, "the flush takes %" PRId64 " ms", ms);
	test_urgent();
	return (tap_done());
}
