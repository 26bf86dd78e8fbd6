/*
 * log_ratelimit.h - rate-limited logging for events that can repeat thousands
 * of times. The first event is logged immediately. After that, at most one line
 * a minute is logged, with a count of the suppressed events.
 */
#ifndef BK_LOG_RATELIMIT_H
#define BK_LOG_RATELIMIT_H

#include "base/log/log.h"

#include <stdint.h>

#define BK_LOG_INTERVAL INT64_C(60000000000) /* One minute, in ns. */

/* The rate limit for one kind of event. Initialize it to zero. */
struct bk_log_ratelimit {
	/* Monotonic time (ns) at which an event was last logged, or 0. */
	int64_t last;
	/* Number of events that were not logged since the last logged one. */
	uint64_t suppressed;
};

/* Log a message, unless the rate limiter `k` has let one through during the
 * last minute. `now` is the monotonic time in nanoseconds. */
void bk_log_ratelimited(struct bk_log_ratelimit *k, int64_t now,
    enum bk_severity severity, const char *fmt, ...)
    __attribute__((format(printf, 4, 5)));

#endif
