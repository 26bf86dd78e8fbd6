/*
 * recent_times.h - tells whether an operation is persistently slow.
 *
 * The result is the shortest of the last few durations, so that a single pause does not
 * count and a single fast operation resets it. A zeroed struct has no durations. It is not
 * thread-safe.
 */
#ifndef BK_RECENT_TIMES_H
#define BK_RECENT_TIMES_H

#include <stdint.h>

#define BK_RECENT_TIMES 3
#define BK_RECENT_LIFETIME (INT64_C(60) * 1000000000) /* A minute. */

struct bk_recent_times {
	int64_t ns[BK_RECENT_TIMES];
	uint64_t count;
	int64_t ended_at; /* When the last operation ended. */
};

/* Record an operation that took `ns` and ended at the monotonic time `now`. */
static inline void
bk_recent_times_add(struct bk_recent_times *t, int64_t ns, int64_t now)
{
	t->ns[t->count++ % BK_RECENT_TIMES] = ns > 0 ? ns : 1;
	t->ended_at = now;
}

/* Return the shortest recent duration. Return 0 if there were too few operations, or if
 * the last one is older than BK_RECENT_LIFETIME. */
static inline int64_t
bk_recent_times_min(const struct bk_recent_times *t, int64_t now)
{
	int64_t min = t->ns[0];

	for (int i = 1; i < BK_RECENT_TIMES; i++)
		if (t->ns[i] < min)
			min = t->ns[i];
	return (now - t->ended_at <= BK_RECENT_LIFETIME ? min : 0);
}

#endif
