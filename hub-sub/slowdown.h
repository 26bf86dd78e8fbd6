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

#define SLOWDOWN_JOBS 8

/* A zeroed struct means full speed. Times are monotonic, in ns. */
struct slowdown {
	bool has_succeeded; /* a try of this process has succeeded */
	/* Since the last success: the keys of the different jobs that count as
	 * evidence, and the failed retries after half of them were found. */
	uint64_t jobs[SLOWDOWN_JOBS];
	unsigned njobs, retries;
	int64_t since;   /* when the slowdown began */
	int64_t retried; /* when the latest retry in it started */
	bool paused;     /* no try may start */
};

bool slowdown_is_active(const struct slowdown *s);
void slowdown_note_success(struct slowdown *s);
/* Record that the job with this key has failed for the `tries`-th time. `max_tries` is
 * 0 if there is no limit. Return true if that begins a slowdown. */
bool slowdown_note_failure(struct slowdown *s, uint64_t key, uint32_t tries,
    int64_t max_tries, int64_t now);
/* Return the pause that follows each start and each failure in a slowdown. */
int64_t slowdown_pause(const struct slowdown *s, int64_t max_tries,
    int64_t now);
/* Return how much longer a job that has failed `tries` times must wait, or 0. */
int64_t slowdown_retry_wait(const struct slowdown *s, uint32_t tries,
    int64_t max_tries, int64_t now);

#endif
