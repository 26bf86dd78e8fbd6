/*
 * spares.h - a pool of empty journal segments that a background thread refills.
 *
 * Creating a 64 MB segment is slow, and recycling one takes three syncs. On the
 * event loop or the syncer thread, that work would delay every add. Call these
 * functions on the event loop thread.
 */
#ifndef BOOKIE_SPARES_H
#define BOOKIE_SPARES_H

#include "bk-bookied/journal/segment.h"

struct spares;

struct spares_config {
	const char *const *dirs;
	size_t ndirs;
	struct manifest *manifest;
	uint64_t size_min;
	uint64_t size_max;
	uint64_t size; /* Size in bytes of the next segment to be created. */
	/* The epoch (sequence number) for the next new segment. It must exceed
	 * that of every existing segment. */
	uint64_t next_epoch;
	/* Number of the journal's next batch. It is stored in the headers of
	 * new segments as the lowest batch number that they can hold. */
	uint64_t number;
	/* Called on the background thread when a segment becomes ready or none
	 * can be created. */
	void (*changed)(void *arg);
	void *arg;
};

/* The number of spare segments that only appends with the `reserve` flag may
 * use, so that fences and recovery still work on a full disk. */
#define SPARES_RESERVE 2

/* Create an empty pool; spares_start() begins to fill it. Return NULL with
 * errno set on failure. */
struct spares *spares_new(const struct spares_config *config);
/* Update the manifest to match the segments that replay found. Call this before
 * spares_start(). Return 0, or -1 with errno set. */
int spares_adopt(struct spares *p, struct segment_list *found);
/* Prepare one segment synchronously and start the thread. Return 0, even if the
 * disk is full, or -1 with errno set. */
int spares_start(struct spares *p);
/* Recycle or remove the segments passed to spares_release(), and then stop the
 * background thread. Afterwards, only spares_empty() and spares_free() may be
 * called. */
void spares_stop(struct spares *p);
/* Wait until the segments passed to spares_release() are recycled or removed.
 * If the disk is full, this may return before they are. Return 0, or -1 with
 * errno set. */
int spares_drain(struct spares *p);
void spares_free(struct spares *p);

/* Give the pool a segment whose records are no longer needed. Pass the oldest
 * segment first. The pool recycles or removes segments in that order, so a
 * crash cannot leave a gap in the journal. */
void spares_release(struct spares *p, struct segment *s);
/*
 * Take ownership of an empty segment. `number` is the number of the first batch
 * that the caller will write to it. On failure, return NULL with errno set to:
 *
 * - ENOSPC if the disk is full and only the reserved segments are left
 * - EAGAIN if a segment is still being prepared
 * - EIO after a fatal error; see spares_error()
 */
struct segment *spares_take(struct spares *p, bool reserve, uint64_t number);
/* Take ownership of an empty segment whose file is lost, or return NULL if there
 * is none. The caller passes it to spares_release(). */
struct segment *spares_take_lost(struct spares *p);
/* Return the total capacity in bytes of the segments that spares_take() could
 * return now, and store their count in *n. This also stops any shrinking of the
 * pool that spares_trim() began, so that those segments stay available. */
uint64_t spares_capacity(struct spares *p, bool reserve, size_t *n);
/* Until the next spares_trim(), keep at least `bytes` bytes of empty segments
 * ready, in addition to the reserved segments. Call this when an append has to wait:
 * the next segment is then filled at full speed. */
void spares_request(struct spares *p, uint64_t bytes);
/* Report that the journal has written `bytes` more bytes. The journal's growth sets
 * the pace at which new segments are filled. */
void spares_count_written(struct spares *p, uint64_t bytes);
/* Change the maximum size of new and recycled segments. */
void spares_limit(struct spares *p, uint64_t size_max);
/* Shrink the pool to SPARES_RESERVE + 1 segments of the minimum size. Recycled
 * segments are replaced too, so that no old records remain in the pool. */
void spares_trim(struct spares *p);
/* Return whether the pool can get more empty segments even if no disk space is
 * freed, for example by recycling. Pass true for `will_release` if the caller
 * holds filled segments that it will later pass to spares_release(). */
bool spares_can_refill(struct spares *p, bool will_release);
/* Return whether the last attempt to create a segment failed for lack of disk
 * space, memory or descriptors. */
bool spares_exhausted(struct spares *p);
/* Return whether no new segment can be created and fewer than SPARES_RESERVE
 * segments are ready. */
bool spares_full(struct spares *p);
/* Return a description of the thread's fatal error, or NULL. */
const char *spares_error(struct spares *p);
/*
 * At shutdown, discard the records of segment `s` by recycling or removing its
 * file, and free `s`. The work is done on the calling thread. Return 0, or -1
 * on failure.
 */
int spares_empty(struct spares *p, struct segment *s);

#endif
