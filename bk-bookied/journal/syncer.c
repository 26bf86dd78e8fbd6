/*
 * syncer.c - writes and syncs journal batches.
 *
 * A batch is written only after its predecessor is synced, so a crash can tear
 * at most one batch. A write that finds the disk full is retried. Any other
 * write error, and every sync error, is fatal.
 *
 * A batch in a segment whose file is lost would not survive a crash. It counts
 * as durable only once a flush has stored its records.
 */
#include "bk-bookied/journal/syncer.h"
#include "base/os/thread.h"
#include "base/recent_times.h"
#include "base/xalloc.h"
#include "bk-bookied/io/disk.h"
#include "bk-bookied/journal/segment.h"
#include "loop/core/loop.h"

#include <assert.h>
#include <errno.h>
#include <pthread.h>
#include <stdatomic.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>

#define MS INT64_C(1000000)
/* A batch with at least this many records indicates heavy load. Such a batch is
 * held open to collect more records until the minimum interval between syncs
 * (`gap`) has passed. */
#define BUSY_RECORDS 16
/* The event loop thread may write and sync a batch itself if the average sync
 * takes less than this. */
#define FAST_SYNC (1 * MS)
#define RETRY_AFTER (200 * MS)
#define SLOTS_KEPT 3

struct syncer {
	void (*done)(void *arg);
	void *arg;
	int64_t gap;
	struct manifest *manifest;
	pthread_t thread;
	bool running;
	pthread_mutex_t lock;
	pthread_cond_t cond;
	STAILQ_HEAD(, slot) queue; /* Batches that wait to be written. */
	struct slot *offered;
	/* Start time of the write that the thread is doing, or 0. */
	int64_t writing_since;
	bool waits_for_work; /* The thread is sleeping without a timeout. */
	bool stop;
	bool full;
	/* The next batch waits for a flush, because its segment is lost. */
	bool awaits_flush;
	/* Description of the error that stopped all writing, or "". */
	char error[512];
	int64_t last_start;
	int64_t sync_ns;        /* Moving average of the sync time. */
	struct bk_hist latency; /* Histogram of the sync times. */
	struct bk_recent_times recent;
	atomic_uint_fast64_t synced;
	atomic_uint_fast64_t flushed; /* See syncer_set_flushed(). */
	STAILQ_HEAD(, slot) pool;
	size_t npool;
	size_t nused;
};

/* Functions that manage the batch buffers. */

static void
slot_free(struct slot *slot)
{
	if (slot == NULL)
		return;
	free(slot->bytes);
	free(slot);
}

static struct slot *
slot_new(void)
{
	struct slot *slot = xcalloc(1, sizeof(*slot));

	slot->bytes = xnonnull(aligned_alloc(BATCH_BLOCK, BATCH_MAX));
	return (slot);
}

struct slot *
syncer_slot(struct syncer *y)
{
	struct slot *slot;

	(void)pthread_mutex_lock(&y->lock);
	slot = STAILQ_FIRST(&y->pool);
	if (slot != NULL) {
		STAILQ_REMOVE_HEAD(&y->pool, link);
		y->npool--;
	}
	y->nused++;
	(void)pthread_mutex_unlock(&y->lock);
	if (slot == NULL)
		slot = slot_new();
	batch_init(&slot->batch, slot->bytes);
	return (slot);
}

/* Release a batch buffer that is no longer in use. The caller holds the
 * lock. */
static void
release_slot(struct syncer *y, struct slot *slot)
{
	assert(y->nused > 0);
	y->nused--;
	if (y->npool >= SLOTS_KEPT) {
		slot_free(slot);
		return;
	}
	STAILQ_INSERT_HEAD(&y->pool, slot, link);
	y->npool++;
}

void
syncer_trim(struct syncer *y)
{
	struct slot *slot;

	(void)pthread_mutex_lock(&y->lock);
	while ((slot = STAILQ_FIRST(&y->pool)) != NULL) {
		STAILQ_REMOVE_HEAD(&y->pool, link);
		slot_free(slot);
	}
	y->npool = 0;
	(void)pthread_mutex_unlock(&y->lock);
}

size_t
syncer_waiting(struct syncer *y)
{
	size_t n;

	(void)pthread_mutex_lock(&y->lock);
	n = y->nused;
	(void)pthread_mutex_unlock(&y->lock);
	return (n);
}

/* Functions that write and sync a batch. */

static void
set_error(struct syncer *y, const struct segment *s, const char *doing)
{
	char name[SEGMENT_NAME];
	const char *why = strerror(errno);

	segment_name(s->epoch, name);
	(void)pthread_mutex_lock(&y->lock);
	(void)snprintf(y->error, sizeof(y->error), "%.256s/%s: cannot %s: %s",
	    s->dir, name, doing, why);
	(void)pthread_mutex_unlock(&y->lock);
}

enum outcome { WRITTEN, NO_SPACE, LOST, FAILED };

static enum outcome
write_slot(struct syncer *y, struct slot *slot)
{
	struct segment *s = slot->segment;
	struct batch_location location = {.epoch = s->epoch,
	    .number = slot->number,
	    .offset = slot->offset,
	    .key = s->key};
	size_t len = batch_finalize(&slot->batch, &location);

	/* A batch is written only after its predecessor is durable. */
	assert(slot->number == syncer_synced(y) + 1);
	assert(slot->offset >= SEGMENT_BEGIN && slot->offset + len <= s->size);
	if (segment_write(s, slot->bytes, len, slot->offset) == -1) {
		if (disk_is_full(errno))
			return (NO_SPACE);
		set_error(y, s, "write");
		return (FAILED);
	}
	if (disk_sync(s->fd) == -1) {
		set_error(y, s, "sync");
		return (FAILED);
	}
	if (segment_is_lost(s))
		return (slot->number <= y->flushed ? WRITTEN : LOST);
	/* Record the synced batch in the manifest. A failure because of a full
	 * disk is harmless: the manifest then names an earlier batch, and
	 * startup checks only that the named batch exists. */
	if (manifest_note_batch(y->manifest, &s->listed, slot->offset) == -1 &&
	    !disk_is_full(errno)) {
		set_error(y, s, "update the manifest");
		return (FAILED);
	}
	return (WRITTEN);
}

/* Record that the batch is durable, update the timing statistics and release
 * its buffer. `began` is the start time of the write. The caller holds the
 * lock. */
static void
note_written(struct syncer *y, struct slot *slot, int64_t began)
{
	int64_t took = bk_clock_now() - began;

	y->sync_ns += (took - y->sync_ns) / 8;
	bk_hist_add(&y->latency, (uint64_t)took);
	bk_recent_times_add(&y->recent, took, began + took);
	y->last_start = began;
	y->full = false;
	assert(slot->number == syncer_synced(y) + 1);
	atomic_store_explicit(&y->synced, slot->number, memory_order_release);
	release_slot(y, slot);
}

/* Functions for the background thread. */

/* Sleep until signalled or until the monotonic time `when`. If `when` is 0,
 * there is no timeout. */
static void
sleep_until(struct syncer *y, int64_t when)
{
	struct timespec t = {(time_t)(when / BK_SECOND),
	    (long)(when % BK_SECOND)};

	y->waits_for_work = when == 0;
	if (when != 0)
		(void)pthread_cond_timedwait(&y->cond, &y->lock, &t);
	else
		(void)pthread_cond_wait(&y->cond, &y->lock);
	y->waits_for_work = false;
}

/* Return the next batch to write. If there is none, return NULL and set *when
 * to the time to check again, or to 0 to wait for a signal. */
static struct slot *
next_slot(struct syncer *y, int64_t *when)
{
	struct slot *slot = STAILQ_FIRST(&y->queue);

	*when = 0;
	if (slot != NULL) {
		STAILQ_REMOVE_HEAD(&y->queue, link);
		return (slot);
	}
	slot = y->offered;
	if (slot == NULL)
		return (NULL);
	if (slot->batch.records >= BUSY_RECORDS &&
	    bk_clock_now() < y->last_start + y->gap) {
		*when = y->last_start + y->gap;
		return (NULL);
	}
	y->offered = NULL;
	return (slot);
}

/* Write one batch, or requeue it and pause if the disk is full or the segment is
 * lost. Return false if the thread is stopping and must give up on the batch.
 * The lock is held on entry and on return, but not during the I/O. */
static bool
write_or_requeue(struct syncer *y, struct slot *slot)
{
	int64_t began = bk_clock_now();
	bool was_stopping = y->stop;
	enum outcome outcome;

	y->writing_since = began;
	(void)pthread_mutex_unlock(&y->lock);
	outcome = write_slot(y, slot);
	(void)pthread_mutex_lock(&y->lock);
	y->writing_since = 0;
	y->awaits_flush = outcome == LOST;
	if (outcome == WRITTEN) {
		note_written(y, slot, began);
		return (true);
	}
	STAILQ_INSERT_HEAD(&y->queue, slot, link);
	y->full = outcome == NO_SPACE;
	if (outcome != FAILED && !y->stop)
		sleep_until(y, bk_clock_now() + RETRY_AFTER);
	/* The last flush precedes the request to stop, so a lost batch gets one
	 * attempt after that request. */
	return (y->full ? !y->stop : !was_stopping);
}

static void *
thread_main(void *arg)
{
	struct syncer *y = arg;
	bool continues = true;
	struct slot *slot;
	int64_t when;

	(void)pthread_mutex_lock(&y->lock);
	while (y->error[0] == '\0' && continues) {
		slot = next_slot(y, &when);
		if (slot == NULL) {
			if (y->stop)
				break;
			sleep_until(y, when);
			continue;
		}
		continues = write_or_requeue(y, slot);
		(void)pthread_mutex_unlock(&y->lock);
		y->done(y->arg);
		(void)pthread_mutex_lock(&y->lock);
	}
	(void)pthread_mutex_unlock(&y->lock);
	return (NULL);
}

/* Functions for the event loop thread. */

void
syncer_push(struct syncer *y, struct slot *slot)
{
	(void)pthread_mutex_lock(&y->lock);
	STAILQ_INSERT_TAIL(&y->queue, slot, link);
	(void)pthread_cond_signal(&y->cond);
	(void)pthread_mutex_unlock(&y->lock);
}

void
syncer_offer(struct syncer *y, struct slot *slot)
{
	bool waits;

	(void)pthread_mutex_lock(&y->lock);
	assert(y->offered == NULL);
	y->offered = slot;
	waits = y->waits_for_work;
	(void)pthread_mutex_unlock(&y->lock);
	if (waits)
		(void)pthread_cond_signal(&y->cond);
}

bool
syncer_take_back(struct syncer *y, struct slot *slot)
{
	bool ours;

	(void)pthread_mutex_lock(&y->lock);
	ours = y->offered == slot;
	y->offered = NULL;
	(void)pthread_mutex_unlock(&y->lock);
	return (ours);
}

static bool
may_write_now(struct syncer *y)
{
	bool may;

	(void)pthread_mutex_lock(&y->lock);
	may = y->writing_since == 0 && STAILQ_EMPTY(&y->queue) &&
	    y->error[0] == '\0' && y->sync_ns < FAST_SYNC;
	(void)pthread_mutex_unlock(&y->lock);
	return (may);
}

bool
syncer_write_now(struct syncer *y, struct slot *slot)
{
	int64_t began = bk_clock_now();
	enum outcome outcome;

	/* This check cannot become outdated. Only the calling (event loop)
	 * thread submits batches, so an idle syncer thread stays idle until
	 * this function returns. */
	if (!may_write_now(y))
		return (false);
	outcome = write_slot(y, slot);
	if (outcome == NO_SPACE || outcome == LOST)
		return (false);
	(void)pthread_mutex_lock(&y->lock);
	if (outcome == WRITTEN)
		note_written(y, slot, began);
	else
		release_slot(y, slot);
	(void)pthread_mutex_unlock(&y->lock);
	return (true);
}

uint64_t
syncer_synced(const struct syncer *y)
{
	return (atomic_load_explicit(&y->synced, memory_order_acquire));
}

const char *
syncer_error(struct syncer *y)
{
	bool failed;

	(void)pthread_mutex_lock(&y->lock);
	failed = y->error[0] != '\0';
	(void)pthread_mutex_unlock(&y->lock);
	return (failed ? y->error : NULL);
}

bool
syncer_full(struct syncer *y)
{
	bool full;

	(void)pthread_mutex_lock(&y->lock);
	full = y->full;
	(void)pthread_mutex_unlock(&y->lock);
	return (full);
}

bool
syncer_awaits_flush(struct syncer *y)
{
	bool awaits;

	(void)pthread_mutex_lock(&y->lock);
	awaits = y->awaits_flush;
	(void)pthread_mutex_unlock(&y->lock);
	return (awaits);
}

void
syncer_set_flushed(struct syncer *y, uint64_t position)
{
	y->flushed = position;
}

int64_t
syncer_writing_since(struct syncer *y)
{
	int64_t since;

	(void)pthread_mutex_lock(&y->lock);
	since = y->writing_since;
	(void)pthread_mutex_unlock(&y->lock);
	return (since);
}

void
syncer_latency(struct syncer *y, struct bk_hist *latency)
{
	(void)pthread_mutex_lock(&y->lock);
	*latency = y->latency;
	(void)pthread_mutex_unlock(&y->lock);
}

int64_t
syncer_recent_time(struct syncer *y)
{
	int64_t ns;

	(void)pthread_mutex_lock(&y->lock);
	ns = bk_recent_times_min(&y->recent, bk_clock_now());
	(void)pthread_mutex_unlock(&y->lock);
	return (ns);
}

/* Functions that start and stop the syncer. */

struct syncer *
syncer_new(struct manifest *manifest, int64_t gap, uint64_t synced,
    void (*done)(void *arg), void *arg)
{
	struct syncer *y = xcalloc(1, sizeof(*y));
	int error;

	y->gap = gap;
	y->manifest = manifest;
	atomic_init(&y->synced, synced);
	atomic_init(&y->flushed, 0);
	y->done = done;
	y->arg = arg;
	STAILQ_INIT(&y->queue);
	STAILQ_INIT(&y->pool);
	(void)pthread_mutex_init(&y->lock, NULL);
	bk_cond_init(&y->cond);
	error = bk_thread_start(&y->thread, thread_main, y);
	if (error == 0) {
		y->running = true;
		return (y);
	}
	syncer_free(y);
	errno = error;
	return (NULL);
}

void
syncer_stop(struct syncer *y)
{
	if (y == NULL || !y->running)
		return;
	(void)pthread_mutex_lock(&y->lock);
	y->stop = true;
	(void)pthread_cond_signal(&y->cond);
	(void)pthread_mutex_unlock(&y->lock);
	(void)pthread_join(y->thread, NULL);
	y->running = false;
}

void
syncer_free(struct syncer *y)
{
	struct slot *slot;

	if (y == NULL)
		return;
	STAILQ_CONCAT(&y->pool, &y->queue);
	while ((slot = STAILQ_FIRST(&y->pool)) != NULL) {
		STAILQ_REMOVE_HEAD(&y->pool, link);
		slot_free(slot);
	}
	slot_free(y->offered);
	(void)pthread_cond_destroy(&y->cond);
	(void)pthread_mutex_destroy(&y->lock);
	free(y);
}
