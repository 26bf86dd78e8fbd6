/*
 * pace.h - spreads the writes of a background job over time while adds arrive.
 *
 * A journal sync empties the disk's whole write cache, so it also waits for
 * whatever other threads have written since the previous sync. Flushing a memtable
 * or creating a journal segment at full speed makes each sync many times slower.
 *
 * A paced job may write a multiple of the bytes that clients add meanwhile, plus a
 * fixed amount per millisecond. When adds stop, the job runs at full speed.
 */
#ifndef BOOKIE_PACE_H
#define BOOKIE_PACE_H

#include <stdatomic.h>
#include <stddef.h>
#include <stdint.h>

struct pace {
	/* A running count of added bytes, which may wrap around. Any thread may
	 * increase it. */
	atomic_size_t added;
	/* While any thread keeps this true, the job runs at full speed. */
	atomic_bool is_urgent;

	/* After pace_begin(), only the job's thread uses the fields below. */
	/* The job may write this many bytes for each byte that clients add. */
	unsigned speedup;
	/* The value of `added` when the job began (`initial`) and when it was last
	 * checked (`seen`). */
	size_t initial, seen;
	int64_t began;
	/* The monotonic time at which pacing ends and the job runs at full speed. It
	 * is postponed whenever `added` grows. */
	int64_t busy_until;
};

/* Start to pace a job that begins at the monotonic time `now`. */
void pace_begin(struct pace *p, unsigned speedup, int64_t now);
/* Return whether a job that has written `written` bytes should wait. */
bool pace_is_ahead(struct pace *p, uint64_t written, int64_t now);
/* Sleep while pace_is_ahead() is true. Return at once if p is NULL. */
void pace_wait(struct pace *p, uint64_t written);

#endif
