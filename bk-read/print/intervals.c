/* intervals.c - finds the boundaries of intervals, also where the UTC offset changes. */
#include "bk-read/print/intervals.h"

#include "base/lower_bound.h"

#include <time.h>

#define DAY (INT64_C(24) * 3600 * 1000)
#define WEEK (7 * DAY)
#define FIRST_MONDAY (4 * DAY) /* 5 January 1970 */

static int64_t
modulo(int64_t n, int64_t divisor)
{
	return (n % divisor + (n % divisor < 0 ? divisor : 0));
}

static int64_t
utc_offset(int64_t ms)
{
	time_t seconds = (time_t)((ms - modulo(ms, 1000)) / 1000);
	struct tm tm;

	return (localtime_r(&seconds, &tm) != NULL ?
		(int64_t)tm.tm_gmtoff * 1000 :
		0);
}

/* Returns how far a reading of the local clock is past a multiple of `length`. */
static int64_t
phase(int64_t local, int64_t length)
{
	return (
	    modulo(local - (length % WEEK == 0 ? FIRST_MONDAY : 0), length));
}

/* Returns whether an interval begins at `ms`. A repeated hour does not begin another day. */
static bool
is_boundary(int64_t ms, int64_t length)
{
	int64_t now = ms + utc_offset(ms), before = ms - 1 + utc_offset(ms - 1);
	int64_t step =
	    now - phase(now, length) - (before - phase(before, length));

	return (length % DAY == 0 ? step > 0 :
				    step != 0 || phase(now, length) == 0);
}

/* Returns a time after `low`, and at most `high`, at which the offset changes. The offsets
 * at those two times must differ. */
static int64_t
find_change(int64_t low, int64_t high)
{
	int64_t offset = utc_offset(low);

	return (BK_LOWER_BOUND(t, low + 1, high, utc_offset(t) == offset));
}

int64_t
interval_start(int64_t ms, int64_t length)
{
	for (;;) {
		int64_t offset = utc_offset(ms);
		int64_t start = ms - phase(ms + offset, length);

		if (utc_offset(start) != offset)
			start = find_change(start, ms);
		if (is_boundary(start, length))
			return (start);
		ms = start - 1;
	}
}

int64_t
interval_end(int64_t ms, int64_t length)
{
	do {
		int64_t offset = utc_offset(ms);
		int64_t end = ms - phase(ms + offset, length) + length;

		ms = utc_offset(end) == offset ? end : find_change(ms, end);
	} while (!is_boundary(ms, length));
	return (ms);
}
