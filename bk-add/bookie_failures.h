/*
 * bookie_failures.h - rate-limited warnings about bookies that fail mid-write.
 *
 * The first failure of each bookie is logged at once. Repeated failures, which
 * occur when all bookies accept connections but none responds, are logged at
 * most once a minute with a count. A summary follows when the episode ends.
 */
#ifndef ADD_BOOKIE_FAILURES_H
#define ADD_BOOKIE_FAILURES_H

#include "tool/report/log_ratelimit.h"

#include <stddef.h>
#include <stdint.h>

/* Number of bookie ids remembered. Other bookies' failures count as repeats. */
enum { BOOKIE_FAILURES_MAX = 32 };

/* The current episode of failures. The owner initializes it to zero. */
struct bookie_failures {
	char *known[BOOKIE_FAILURES_MAX]; /* Ids of the bookies that failed. */
	size_t nknown;
	struct bk_log_ratelimit repeats;
	uint64_t nrepeats; /* Number of repeated failures. */
	int64_t began;     /* Monotonic time of the first failure. */
	int64_t latest;    /* Monotonic time of the latest failure. */
};

/* Report that a bookie failed. spare is its replacement, or NULL. */
void bookie_failures_report(struct bookie_failures *l, int64_t now,
    const char *target, const char *failed, const char *spare, int64_t entry);
/* Call this when entries are acknowledged. It ends the episode if no bookie has
 * failed recently. */
void bookie_failures_on_ack(struct bookie_failures *l, int64_t now,
    const char *target);
void bookie_failures_fini(struct bookie_failures *l);

#endif
