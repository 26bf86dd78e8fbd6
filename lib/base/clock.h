/*
 * clock.h - wall-clock time, for display and for the age of stored records.
 * This clock can jump, so correctness must not depend on it.
 */
#ifndef BK_CLOCK_H
#define BK_CLOCK_H

#include <stdint.h>

/* Return the milliseconds since the Unix epoch. */
int64_t bk_wall_ms(void);
/* Like bk_wall_ms(), but reads the time with a raw system call instead of
 * through the C library. All processes of a host then get the same time, even
 * if one of them runs with a preloaded library that fakes the clock. */
int64_t bk_host_ms(void);

#endif
