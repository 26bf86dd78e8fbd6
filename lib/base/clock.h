/* clock.h - the time of day, for people and for ages of records. Nothing that
 * must be right rests on it: it may jump. */
#ifndef BK_CLOCK_H
#define BK_CLOCK_H

#include <stdint.h>

/* Milliseconds since 1970. */
int64_t bk_wall_ms(void);
/* The same, read directly from the kernel, so that all processes of a host agree
 * even if a preloaded library shifts the clock of one of them. */
int64_t bk_host_ms(void);

#endif
