/* hist.c - tests the histogram with known distributions. */
#include "base/hist.h"
#include "t/lib/tap.h"

static bool
near(uint64_t got, uint64_t want)
{
	return (got >= want && got <= want + want / 60 + 1);
}

int
main(void)
{
	static struct bk_hist h, extremes, alike;
	uint64_t i;

	tap_case("quantiles are within the stated error");
	is_int(bk_hist_quantile(&h, 0.5), 0,
	    "the median of an empty histogram is 0");
	for (i = 1; i <= 100000; i++)
		bk_hist_add(&h, i * 1000);
	ok(near(bk_hist_quantile(&h, 0.5), 50001000), "p50 of 1..100000 us");
	ok(near(bk_hist_quantile(&h, 0.99), 99001000), "p99");
	is_int(bk_hist_quantile(&h, 1), 100000000, "the maximum is exact");

	tap_case("0 and UINT64_MAX can be recorded");
	bk_hist_add(&extremes, UINT64_MAX);
	bk_hist_add(&extremes, 0);
	ok(extremes.count == 2 && extremes.max == UINT64_MAX &&
		bk_hist_count_up_to(&extremes, 0) == 1,
	    "count, maximum and lowest bucket");

	tap_case("a value can be recorded several times in one call");
	bk_hist_add(&alike, 1000);
	bk_hist_add_many(&alike, 5000, 3);
	ok(alike.count == 4 && alike.sum == 16000 &&
		bk_hist_count_up_to(&alike, 1000) == 1 &&
		near(bk_hist_quantile(&alike, 0.5), 5000),
	    "count, sum and median");
	return (tap_done());
}
