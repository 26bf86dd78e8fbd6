/*
 * clock_history.h - detects and records the jumps of the metadata store's clock.
 *
 * This module does no I/O; age_clock.h explains its purpose. All times are in
 * milliseconds. An uptime is the value of a machine's monotonic clock.
 */
#ifndef BK_CLOCK_HISTORY_H
#define BK_CLOCK_HISTORY_H

#include "client/clock/timeline.h"

#include <stdint.h>

#define BK_CLOCK_WITNESSES_MAX 16

/* The store's clock advanced by `size_ms` too much, and then showed `at_ms`. */
struct bk_clock_jump {
	int64_t at_ms, size_ms;
};

/* A machine that has read the store's clock, and its last reading. */
struct bk_clock_witness {
	int64_t boot, time_namespace;
	int64_t uptime_ms, store_ms, local_ms;
};

struct bk_clock_history {
	struct bk_timeline timeline;
	/* The time that no machine has measured or confirmed, if any. It is newer
	 * than the jumps in the timeline. */
	struct bk_clock_jump gap;
	/* The first machine whose wall clock confirmed the gap, or 0. */
	int64_t gap_boot, gap_host;
	/* The witness with the oldest reading comes first. */
	struct bk_clock_witness witnesses[BK_CLOCK_WITNESSES_MAX];
	size_t nwitnesses;
};

struct bk_clock_reading {
	int64_t boot, host; /* hashes of the boot id and the host name */
	int64_t time_namespace;
	bool is_only_machine;
	/* The store's clock showed `store_ms` between these two uptimes. */
	int64_t began_ms, ended_ms, store_ms;
	int64_t local_ms; /* the machine's wall clock at `ended_ms` */
};

/* Compare a reading with the machine's previous one, and record the result. */
void bk_clock_history_add(struct bk_clock_history *h,
    const struct bk_clock_reading *r);
/* Return whether the machine that `r` describes should add a reading. */
bool bk_clock_history_is_due(const struct bk_clock_history *h,
    const struct bk_clock_reading *r);
/* Return how far the store's clock was ahead of that machine's at its last reading,
 * or 0 if it has none. */
int64_t bk_clock_history_offset(const struct bk_clock_history *h,
    const struct bk_clock_reading *r);
/* Move the gap into the timeline, as a jump. */
void bk_clock_history_close_gap(struct bk_clock_history *h);

#endif
