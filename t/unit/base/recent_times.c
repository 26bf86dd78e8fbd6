/* recent_times.c - tests which durations show that an operation is persistently slow. */
#include "base/recent_times.h"

#include "t/lib/tap.h"

int
main(void)
{
	struct bk_recent_times t = {0};

	tap_case("a result needs three durations, and is their minimum");
	bk_recent_times_add(&t, 700, 1000);
	bk_recent_times_add(&t, 500, 2000);
	is_int(bk_recent_times_min(&t, 2000), 0, "two are too few");
	bk_recent_times_add(&t, 900, 3000);
	is_int(bk_recent_times_min(&t, 3000), 500, "the shortest of three");

	tap_case("a new duration replaces the oldest");
	bk_recent_times_add(&t, 800, 4000);
	bk_recent_times_add(&t, 950, 5000);
	is_int(bk_recent_times_min(&t, 5000), 800, "500 no longer counts");

	tap_case("the result expires without further operations");
	is_int(bk_recent_times_min(&t, 5000 + BK_RECENT_LIFETIME), 800,
	    "it lasts a minute");
	is_int(bk_recent_times_min(&t, 5001 + BK_RECENT_LIFETIME), 0,
	    "then it is unknown");
	return (tap_done());
}
