/*
 * clock.h - wall-clock time, for display and for the age of stored records.
 * This clock can jump, so correctness must not depend on it.
 */
#ifndef BK_CLOCK_H
#define BK_CLOCK_H

#include <stdint.h>

/* Return the milliseconds since the Unix epoch. */
int64_t bk_wall_ms(void);
/* Like bk_wall_ms(), but reads the time directly from the kernel. All processes
 * of a host then agree, even if a preloaded library shifts the clock of one of
 * them. */
int64_t bk_host_ms(void);

#endif
