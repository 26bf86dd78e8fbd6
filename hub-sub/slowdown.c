/*
 * slowdown.c - decides when tries are spaced out, and by how much.
 *
 * Bad jobs pile up among the retries, so a series of failed retries alone says
 * nothing about the surroundings. It counts only in a process that has never had a
 * success, which may have started during an outage.
 *
 * The cause may also be a run of bad jobs, which only an untried job can get past.
 * First tries are therefore the most frequent. Last tries are the rarest, because
 * they turn a job into a dead letter.
 */
#include "hub-sub/slowdown.h"

#include "env/env.h"

#include <sys/param.h>

#define PAUSE_MIN (100 * BK_MS)
#define PAUSE_MAX BK_SECOND
#define PAUSE_DIVISOR 10 /* a pause is this part of the slowdown's duration */
/* The distance between two retries, and before a last try, in pauses. */
#define RETRY_PAUSES 3
#define LAST_TRY_PAUSES 5

bool
slowdown_is_active(const struct slowdown *s)
{
	return (s->njobs + s->retries >= SLOWDOWN_JOBS);
}

void
slowdown_note_success(struct slowdown *s)
{
	*s = (struct slowdown){.has_succeeded = true};
}

static bool
is_known(const struct slowdown *s, uint64_t key)
{
	for (unsigned i = 0; i < s->njobs; i++)
		if (s->jobs[i] == key)
			return (true);
	return (false);
}

bool
slowdown_note_failure(struct slowdown *s, uint64_t key, uint32_t tries,
    int64_t max_tries, int64_t now)
{
	if (slowdown_is_active(s))
		return (false);
	if ((tries == 1 || !s->has_succeeded) && !is_known(s, key))
		s->jobs[s->njobs++] = key;
	else if (max_tries != 0 && s->njobs >= SLOWDOWN_JOBS / 2)
		s->retries++;
	s->since = s->retried = now;
	return (slowdown_is_active(s));
}

/* The pause depends on the time and not on the number of failures, because all
 * running jobs may fail at the same moment. */
static int64_t
pause_at(const struct slowdown *s, int64_t now)
{
	return (
	    MAX(PAUSE_MIN, MIN((now - s->since) / PAUSE_DIVISOR, PAUSE_MAX)));
}

int64_t
slowdown_pause(const struct slowdown *s, int64_t max_tries, int64_t now)
{
	return (pause_at(s, now) * (max_tries == 1 ? LAST_TRY_PAUSES : 1));
}

int64_t
slowdown_retry_wait(const struct slowdown *s, uint32_t tries, int64_t max_tries,
    int64_t now)
{
	int64_t pauses =
	    tries + 1 == max_tries ? LAST_TRY_PAUSES : RETRY_PAUSES;

	if (tries == 0 || !slowdown_is_active(s))
		return (0);
	return (MAX(s->retried + pauses * pause_at(s, s->retried) - now, 0));
}
