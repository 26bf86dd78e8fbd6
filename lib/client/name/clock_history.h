/*
 * clock_history.h - detects and records the jumps of the metadata store's clock.
 *
 * This module does no I/O; age_clock.h explains its purpose. All times are in
 * milliseconds. An uptime is the value of a machine's monotonic clock.
 */
#ifndef BK_CLOCK_HISTORY_H
#define BK_CLOCK_HISTORY_H

#include "base/buf.h"

#include <stdbool.h>
#include <stdint.h>

#define BK_CLOCK_JUMPS_MAX 8
#define BK_CLOCK_WITNESSES_MAX 16
#define BK_CLOCK_HISTORY_TEXT 4096
/* A hub records its lag for this long in advance. */
#define BK_CLOCK_LAG_LASTS_MS 120000

/* The store's clock advanced by `size_ms` too much, and then showed `at_ms`. */
struct bk_clock_jump {
	int64_t at_ms, size_ms;
};

struct bk_clock_jumps {
	struct bk_clock_jump list[BK_CLOCK_JUMPS_MAX]; /* oldest first */
	size_t n;
	/* The time that no machine has measured or confirmed, if any. It is newer
	 * than the jumps in `list`. */
	struct bk_clock_jump gap;
};

/* A machine that has read the store's clock, and its last reading. */
struct bk_clock_witness {
	int64_t boot, time_namespace;
	int64_t uptime_ms, store_ms, local_ms;
};

struct bk_clock_history {
	struct bk_clock_jumps jumps;
	/* Until `at_ms`, a hub may have dated messages `size_ms` too early. Each
	 * lag is later and smaller than the one before it. */
	struct bk_clock_jump lags[BK_CLOCK_JUMPS_MAX];
	size_t nlags;
	/* The first machine whose wall clock confirmed jumps.gap, or 0. */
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
/* Return the total size of the jumps within `age_ms` before the time `now_ms`. */
int64_t bk_clock_jumps_within(const struct bk_clock_jumps *jumps,
    int64_t now_ms, int64_t age_ms);

/* Record that a hub dates messages `lag.size_ms` too early until `lag.at_ms`. */
void bk_clock_history_add_lag(struct bk_clock_history *h,
    struct bk_clock_jump lag);
/* Return the jumps that apply to messages, which include the lags of hubs. */
struct bk_clock_jumps bk_clock_history_with_lags(
    const struct bk_clock_history *h);

void bk_clock_history_encode(const struct bk_clock_history *h,
    char text[BK_CLOCK_HISTORY_TEXT]);
/* Lines that are unknown or malformed are ignored. */
void bk_clock_history_decode(struct bk_bytes data, struct bk_clock_history *h);

#endif
