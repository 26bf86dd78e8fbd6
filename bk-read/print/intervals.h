/*
 * intervals.h - divides local time into the intervals of --every.
 *
 * An interval begins whenever the local clock shows a multiple of its length, or jumps into
 * another interval. An hour that the clock repeats therefore gives two intervals, whereas a
 * day is one interval of 23 to 25 hours. Weeks begin on Monday. Times are in milliseconds.
 */
#ifndef READ_INTERVALS_H
#define READ_INTERVALS_H

#include <stdint.h>

/* Returns the start of the interval that contains `ms`. */
int64_t interval_start(int64_t ms, int64_t length);
/* Returns the start of the next interval. */
int64_t interval_end(int64_t ms, int64_t length);

#endif
