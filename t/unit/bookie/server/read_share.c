/*
 * read_share.c - tests the limit on the share of a bookie's time that clients
 * reading old entries may use. The clock is simulated.
 */
#include "bk-bookied/server/read_share.h"
#include "loop/core/loop.h"
#include "t/lib/tap.h"

#define START (1000 * BK_SECOND)
#define READ_TIME INT64_C(1000)

/* Simulate a client that sends `reads` requests at a time for ten seconds, while
 * `add_rate` add requests arrive per second. Return the percentage of the time that
 * the bookie spent on the reads. */
static int64_t
percent_reading(unsigned reads, int64_t add_rate)
{
	struct read_share r = {0};
	int64_t now = START, reading = 0;

	while (now < START + 10 * BK_SECOND) {
		int64_t began = now;

		now += reads * READ_TIME;
		reading += now - began;
		now += read_share_charge(&r, reads,
		    (uint64_t)((now - START) * add_rate / BK_SECOND), began,
		    now);
	}
	return (reading * 100 / (now - START));
}

int
main(void)
{
	struct read_share r = {0};

	tap_case(
	    "backlog readers get an eighth of the time while many adds arrive");
	is_int(percent_reading(100, 20000), 12, "with 100 reads at a time");
	is_int(percent_reading(2000, 1000000), 12, "with 2000 reads at a time");

	tap_case("readers run at full speed while few adds arrive");
	is_int(percent_reading(100, 0), 100, "without adds");
	is_int(percent_reading(100, 5000), 100, "with 5000 adds per second");

	tap_case("a client that sends few requests at a time never pauses");
	is_int(percent_reading(8, 1000000), 100, "with 8 reads at a time");

	tap_case("a stall of the bookie does not pause readers for long");
	is_int(read_share_charge(&r, 100, UINT32_MAX, START, START + BK_SECOND),
	    20 * BK_MS, "the pause is limited");
	return (tap_done());
}
