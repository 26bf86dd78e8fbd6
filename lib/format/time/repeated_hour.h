/*
 * repeated_hour.h - chooses the pass of a local time that occurs twice as summer time ends.
 *
 * A time is in the first pass unless that would be a step back. A step of over half the repeated
 * period starts the second pass. A smaller one is either a late line or a long pause. It is a
 * late line if a larger step follows within the period, and a pause if none does. While the
 * rest of the period is unknown, it is a pause if a sorted input continues steadily from there.
 * Otherwise the pace of the earlier lines decides.
 */
#ifndef BK_REPEATED_HOUR_H
#define BK_REPEATED_HOUR_H

#include <stdint.h>

/* The two readings of a time are first_ms and first_ms + shift_ms. */
struct bk_repeated_time {
	int64_t first_ms;
	int64_t shift_ms; /* This is 0 if the time occurs only once. */
	int64_t step_ms;  /* The small step back that needs a decision, or 0. */
	/* True if the next time may still show that this one was late. */
	bool is_guess;
	bool refutes_guess;
};

/* The order of an input's times near a change of the clock. Zero it to initialize it. */
struct bk_repeated_hour {
	struct bk_repeated_time last;
	int32_t gaps_ms[2]; /* The gaps before the last two lines. */
	int32_t pace_ms;    /* The longest gap, which fades with each line. */
	/* The largest step that was a late line in this hour. */
	int32_t late_ms;
};

struct bk_time_context;

/* Return one reading of *t, of which the caller has set only first_ms and shift_ms. */
int64_t bk_repeated_hour_choose(const struct bk_time_context *c,
    struct bk_repeated_time *t);
/* Note that `ms` was chosen for *t. Call this before `ms` becomes c->previous_ms. */
void bk_repeated_hour_note(struct bk_time_context *c,
    const struct bk_repeated_time *t, int64_t ms);
/* Decide the step of the last time after a look at the following lines. Return that time. */
int64_t bk_repeated_hour_decide(struct bk_time_context *c, bool is_late);

#endif
