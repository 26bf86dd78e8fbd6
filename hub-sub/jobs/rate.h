/*
 * rate.h - spaces the starts of tries evenly, for --rate.
 *
 * Timers fire late, so a start may be slightly ahead of the schedule. The schedule is
 * stretched by the same amount, so that no period has more starts than the limit.
 */
#ifndef SUB_RATE_H
#define SUB_RATE_H

#include <stdint.h>

/* A zeroed struct sets no limit. Times are monotonic, in ns. */
struct rate {
	int64_t interval;
	int64_t tolerance; /* how far a start may be ahead of the schedule */
	int64_t next;      /* the earliest time for the next start */
};

/* Allow `count` starts in any `period`. */
void rate_init(struct rate *r, int64_t count, int64_t period);
void rate_note_start(struct rate *r, int64_t now);
/* Return how many starts are allowed from `now` until `ahead` later, or UINT32_MAX if
 * there is no limit. */
uint32_t rate_allowance(const struct rate *r, int64_t now, int64_t ahead);

#endif
