/*
 * bookie_failures.h - rate-limited warnings about bookies that fail mid-write.
 *
 * The first failure of each bookie is logged at once. Repeated failures, which
 * occur when all bookies accept connections but none responds, are logged at
 * most once a minute with a count. A summary follows when the episode ends.
 */
#ifndef ADD_LOSSES_H
#define ADD_LOSSES_H

#include "tool/report/complain.h"

#include <stddef.h>
#include <stdint.h>

enum { LOSSES_KNOWN = 32 }; /* Failures of further bookies count as repeats. */

/* The current episode of failures. The owner initializes it to zero. */
struct losses {
	char *known[LOSSES_KNOWN]; /* Ids of the bookies that failed. */
	size_t nknown;
	struct bk_complaint again;
	uint64_t nagain; /* Number of repeated failures. */
	int64_t began;   /* Monotonic time of the first failure. */
	int64_t latest;  /* Monotonic time of the latest failure. */
};

/* Report that the bookie lost failed. spare is its replacement, or NULL. */
void losses_note(struct losses *l, int64_t now, const char *target,
    const char *lost, const char *spare, int64_t entry);
/*
 * Call this when entries are acknowledged. It ends an episode that has calmed.
 */
void losses_stored(struct losses *l, int64_t now, const char *target);
void losses_fini(struct losses *l);

#endif
