/* array.c - tests the macros that grow arrays. */
#include "base/array.h"
#include "t/lib/tap.h"

#include <errno.h>
#include <stdlib.h>

#define COUNT 1000

static bool
is_sequence(const size_t *array, size_t n)
{
	for (size_t i = 0; i < n; i++)
		if (array[i] != i)
			return (false);
	return (true);
}

static void
test_reserve(void)
{
	size_t *array = NULL, capacity = 0, previous = 0, resizes = 0, n;

	tap_case("an array keeps its elements and doubles its capacity");
	for (n = 0; n < COUNT; n++) {
		if (BK_ARRAY_RESERVE(array, capacity, n + 1) != 0)
			break;
		resizes += capacity != previous;
		previous = capacity;
		array[n] = n;
	}
	ok(n == COUNT && is_sequence(array, n), "all elements are kept");
	is_int(resizes, 11, "number of allocations");

	tap_case("a size that overflows fails and changes nothing");
	is_int(BK_ARRAY_RESERVE(array, capacity, SIZE_MAX / 2), -1, "result");
	is_int(errno, ENOMEM, "errno");
	is_int(capacity, previous, "capacity");
	ok(is_sequence(array, n), "all elements are kept");
	free(array);
}

static void
test_grow(void)
{
	size_t *array = NULL, n = 0;

	tap_case("an array without a capacity grows again after removals");
	for (int round = 0; round < 3; round++) {
		for (n /= 3; n < COUNT && BK_ARRAY_GROW(array, n) == 0; n++)
			array[n] = n;
		ok(n == COUNT && is_sequence(array, n), "round %d", round);
	}
	free(array);
}

int
main(void)
{
	test_reserve();
	test_grow();
	return (tap_done());
}
