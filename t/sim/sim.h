/*
 * sim.h - a deterministic discrete-event simulator. Events run in the order of
 * their simulated time, and all randomness comes from one seed, so the same
 * seed reproduces a run exactly. Times are in nanoseconds.
 */
#ifndef T_SIM_H
#define T_SIM_H

#include <bsd/sys/tree.h>
#include <stddef.h>
#include <stdint.h>

struct sim;

/* A schedulable event. Embed it in its owner and initialize it to zero. */
struct sim_event {
	RB_ENTRY(sim_event) entry;
	struct sim *sim;
	int64_t due;
	uint64_t order; /* Orders events that are due at the same time. */
	bool queued;
	void (*fn)(void *arg);
	void *arg;
};

struct sim *sim_new(uint64_t seed);
void sim_free(struct sim *s);

int64_t sim_now(const struct sim *s);
/* Return a random number below bound, or 0 if bound is 0. */
uint64_t sim_random(struct sim *s, uint64_t bound);
/* Return a random number from min to max inclusive. */
int64_t sim_between(struct sim *s, int64_t min, int64_t max);
/* Like sim_between(), but each order of magnitude is equally likely. */
int64_t sim_magnitude(struct sim *s, int64_t min, int64_t max);
/* Return true with probability n/1000. */
bool sim_chance(struct sim *s, unsigned n);

/* sim_event_set() schedules fn(arg) after a delay and replaces any earlier
 * schedule of e. sim_event_stop() cancels the event. */
void sim_event_set(struct sim *s, struct sim_event *e, int64_t delay,
    void (*fn)(void *arg), void *arg);
void sim_event_stop(struct sim_event *e);
/* Schedule fn(arg) once, after a delay. The call cannot be cancelled. */
void sim_later(struct sim *s, int64_t delay, void (*fn)(void *arg), void *arg);

/* Run events until *done is true or the given time is reached. Return *done. */
bool sim_run(struct sim *s, const bool *done, int64_t until);

/* sim_mark() mixes a value and the current time into the history hash, which
 * sim_history() returns. Identical runs have the same hash. */
void sim_mark(struct sim *s, uint64_t what);
uint64_t sim_history(const struct sim *s);

/* Return memory, or exit if it is NULL. */
void *sim_checked(void *memory);

#endif
