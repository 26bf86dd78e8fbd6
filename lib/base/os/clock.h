/*
 * clock.h - wall-clock time, for display and for the age of stored records.
 * This clock can jump, so correctness must not depend on it.
 */
#ifndef BK_CLOCK_H
#define BK_CLOCK_H

#include <stdint.h>

/* Return the milliseconds since the Unix epoch. */
int64_t bk_wall_ms(void);
/* Like bk_wall_ms(), but read the time with a raw system call, which bypasses
 * preloaded libraries that fake the clock. All processes of a host therefore
 * get the same time. */
int64_t bk_host_ms(void);
/* Return the milliseconds since the boot, including any suspension. This clock
 * does not jump, and preloaded libraries do not affect it either. */
int64_t bk_uptime_ms(void);

#endif
