/*
 * slowdown.h - spaces out the tries while different jobs keep failing.
 *
 * Such failures suggest a common cause, such as an outage of a database. At full
 * speed, they would use up the tries of every waiting job.
 */
#ifndef SUB_SLOWDOWN_H
#define SUB_SLOWDOWN_H

#include <stdbool.h>
#include <stdint.h>

/* A zeroed struct means full speed. Times are monotonic, in ns. */
struct slowdown {
	/* Since the last success: the jobs that have failed their first try, and at
	 * most as many that have failed a last try after that. */
	unsigned failures, exhausted;
	int64_t since; /* when the slowdown began */
	bool paused;   /* no try may start */
};

bool slowdown_is_active(const struct slowdown *s);
/* Record that a job has failed for the `tries`-th time, of at most `max_tries` unless
 * that is 0. Return true if that begins a slowdown. */
bool slowdown_note_failure(struct slowdown *s, uint32_t tries,
    int64_t max_tries, int64_t now);
/* Return the pause that follows each start and each failure in a slowdown. */
int64_t slowdown_pause(const struct slowdown *s, int64_t now);

#endif
