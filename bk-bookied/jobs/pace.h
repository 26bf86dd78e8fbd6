/*
 * pace.h - spreads the writes of a flush over time while adds arrive.
 *
 * A journal sync empties the disk's whole write cache, so it also waits for
 * whatever a flush has written since the previous sync. A flush at full speed
 * makes each sync many times slower.
 *
 * A paced flush may write twice as many bytes as the active memtable receives,
 * plus a fixed amount per millisecond. If the disk is fast enough, the flush
 * therefore ends before the active memtable is half full. When adds stop, the
 * flush runs at full speed.
 */
#ifndef BOOKIE_PACE_H
#define BOOKIE_PACE_H

#include <stdatomic.h>
#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

struct pace {
	atomic_size_t filled; /* The size of the active memtable. */

	/* After pace_begin(), only the flushing thread uses the fields
	 * below. */
	/* Size of the active memtable when the flush began (`initial`) and when
	 * it was last checked (`seen`). */
	size_t initial, seen;
	int64_t began;
	/* The monotonic time at which pacing ends and the flush runs at full
	 * speed. It is postponed whenever the active memtable grows. */
	int64_t busy_until;
};

/* Start to pace a flush that begins at the monotonic time `now`. `filled` is
 * the size in bytes of the active memtable at that time. */
void pace_begin(struct pace *p, size_t filled, int64_t now);
/* Report the size of the active memtable. Any thread may call this. */
void pace_update(struct pace *p, size_t filled);
/* Return whether a flush that has written `written` bytes should wait. */
bool pace_is_ahead(struct pace *p, uint64_t written, int64_t now);
/* Sleep while pace_is_ahead() is true. Return at once if p is NULL. */
void pace_wait(struct pace *p, uint64_t written);

#endif
