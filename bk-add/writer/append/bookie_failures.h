/*
 * bookie_failures.h - rate-limited warnings about bookies that fail mid-write.
 *
 * The first failure of each bookie is logged immediately. Repeated failures are
 * logged at most once a minute, with a count. They occur when all bookies
 * accept connections but none responds. A summary is logged when the failures
 * stop.
 */
#ifndef ADD_BOOKIE_FAILURES_H
#define ADD_BOOKIE_FAILURES_H

#include "base/status.h"
#include "env/log_ratelimit.h"

#include <stddef.h>
#include <stdint.h>

/* Maximum number of failed bookies to remember. Once that many have failed,
 * warnings about further bookies are logged at most once a minute. */
enum { BOOKIE_FAILURES_MAX = 32 };

/* A series of bookie failures. The series ends when no bookie has failed for a
 * while. Initialize the struct to zero. */
struct bookie_failures {
	char *known[BOOKIE_FAILURES_MAX]; /* Ids of the bookies that failed. */
	size_t nknown;
	struct bk_log_ratelimit repeats;
	/* Number of failures whose warnings were rate-limited, normally because
	 * the same bookie had already failed. */
	uint64_t nrepeats;
	int64_t began;  /* Monotonic time of the first failure. */
	int64_t latest; /* Monotonic time of the latest failure. */
};

/* Log that the bookie `failed` has failed with `why`. `spare` is the bookie that
 * replaces it, or NULL. */
void bookie_failures_report(struct bookie_failures *l, int64_t now,
    const char *target, const char *failed, enum bk_status why,
    const char *spare, int64_t entry);
/* Call this when entries are acknowledged. If no bookie has failed recently,
 * forget the recorded failures and log a summary of any repeated ones. */
void bookie_failures_on_ack(struct bookie_failures *l, int64_t now,
    const char *target);
void bookie_failures_fini(struct bookie_failures *l);

#endif
