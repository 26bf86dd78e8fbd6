/*
 * slowdown.c - decides when tries are spaced out, and by how much.
 *
 * A slowdown needs failed first tries. Bad jobs pile up among the retries, so a
 * series of failed retries alone says nothing about the surroundings.
 */
#include "hub-sub/slowdown.h"

#include "env/env.h"

#include <sys/param.h>

#define FAILURES_MAX 8
#define PAUSE_MIN (100 * BK_MS)
#define PAUSE_MAX (5 * BK_SECOND)

bool
slowdown_is_active(const struct slowdown *s)
{
	return (s->failures + s->exhausted == FAILURES_MAX);
}

bool
slowdown_note_failure(struct slowdown *s, uint32_t tries, int64_t max_tries,
    int64_t now)
{
	if (slowdown_is_active(s))
		return (false);
	if (tries == 1)
		s->failures++;
	else if (tries == max_tries && s->exhausted < s->failures)
		s->exhausted++;
	s->since = now;
	return (slowdown_is_active(s));
}

/* The pause depends on the time and not on the number of failures, because all
 * running jobs may fail at the same moment. */
int64_t
slowdown_pause(const struct slowdown *s, int64_t now)
{
	return (MAX(PAUSE_MIN, MIN((now - s->since) / 2, PAUSE_MAX)));
}
