/* lower_bound.c - compares the binary search with a linear one. */
#include "base/lower_bound.h"
#include "t/lib/tap.h"

#include <stddef.h>
#include <stdint.h>

#define COUNT 40

static size_t
linear_search(const int *items, size_t low, size_t high, int key)
{
	while (low < high && items[low] < key)
		low++;
	return (low);
}

static void
test_ranges(void)
{
	int items[COUNT], wrong = 0, outside = 0;

	tap_case("every range and key gives the result of a linear search");
	/* The small values repeat, and the large ones have gaps. */
	for (int i = 0; i < COUNT; i++)
		items[i] = i * i / COUNT;
	for (size_t low = 0; low <= COUNT; low++)
		for (size_t high = low; high <= COUNT; high++)
			for (int key = -1; key <= COUNT; key++) {
				size_t at = BK_LOWER_BOUND(i, low, high,
				    (outside += i < low || i >= high,
					items[i] < key));

				wrong +=
				    at != linear_search(items, low, high, key);
			}
	is_int(wrong, 0, "wrong results");
	is_int(outside, 0, "probes outside the range");
}

static void
test_bounds(void)
{
	int low = 0, high = 8, probes = 0;

	tap_case("bounds may be negative or at the limit of their type");
	is_int(BK_LOWER_BOUND(i, -9, 9, i < -4), -4, "negative");
	ok(BK_LOWER_BOUND(i, 0, UINT64_MAX, (probes++, i < UINT64_MAX - 1)) ==
		UINT64_MAX - 1,
	    "largest");
	ok(probes <= 64, "each probe halves the range");

	tap_case("the bounds are evaluated once");
	is_int(BK_LOWER_BOUND(i, low++, high++, i < 5), 5, "result");
	ok(low == 1 && high == 9, "each bound is incremented once");
}

int
main(void)
{
	test_ranges();
	test_bounds();
	return (tap_done());
}
