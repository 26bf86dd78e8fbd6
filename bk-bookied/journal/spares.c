/*
 * spares.c - the thread that creates and recycles journal segments.
 *
 * The thread keeps SPARES_RESERVE + 1 empty segments ready. A segment that the
 * journal no longer needs is recycled under a new epoch. The segment is removed
 * instead if it is much smaller than new segments or larger than the limit, if
 * enough segments are ready, or if the file system is copy-on-write.
 *
 * The size of new segments doubles whenever the journal fills a segment within
 * a second, and returns to the minimum when the pool is trimmed. New
 * segments are zero-filled at a limited pace, unless an append is waiting.
 */
#include "bk-bookied/journal/spares.h"
#include "base/log/log.h"
#include "base/os/thread.h"
#include "base/xalloc.h"
#include "bk-bookied/io/disk.h"
#include "loop/core/loop.h"

#include <assert.h>
#include <errno.h>
#include <pthread.h>
#include <stdarg.h>
#include <stdatomic.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>

#define READY_WANTED (SPARES_RESERVE + 1)
#define READY_MAX 8
#define RETRY_SECONDS 1 /* Delay after failing to create a segment. */
#define SHORT_LIFE INT64_C(1000000000)
/* A segment is recycled if it has at least 1/RECYCLE_RATIO of the size of new
 * segments. Removing it would delay syncs on a disk that discards free blocks. */
#define RECYCLE_RATIO 4

struct spares {
	struct spares_config config;
	pthread_t thread;
	bool running;
	pthread_mutex_t lock;
	pthread_cond_t cond;
	atomic_bool stop;
	struct pace pace; /* Limits the speed of filling new segments. */
	bool full;        /* Creating a segment failed and will be retried. */
	/* A released segment cannot be recycled or removed for now, because
	 * removing its manifest record failed. */
	bool is_stuck;
	/* The pool is being shrunk, as requested by spares_trim(). */
	bool trims;
	char error[256];
	/* Segments that wait to be recycled, oldest first. */
	struct segment_list released;
	/* Empty segments that are ready for use, sorted by epoch. */
	struct segment_list ready;
	size_t nready;
	uint64_t size; /* Size in bytes of the next segment to be created. */
	/* Bytes of empty segments to keep ready, not counting the
	 * SPARES_RESERVE segments that are set aside for a full disk. */
	uint64_t wanted;
	uint64_t number;
	/* Time at which the journal last took a segment, or 0. If it takes the
	 * next one within SHORT_LIFE, the size of new segments doubles. */
	int64_t taken;
	uint64_t taken_size; /* Size of the segment that it took last. */

	/* The remaining fields belong to the background thread. */
	uint64_t next_epoch;
	size_t next_dir;
};

struct spares *
spares_new(const struct spares_config *config)
{
	struct spares *p = xcalloc(1, sizeof(*p));

	p->config = *config;
	p->size = p->taken_size = config->size;
	p->number = config->number;
	p->next_epoch = config->next_epoch;
	TAILQ_INIT(&p->released);
	TAILQ_INIT(&p->ready);
	(void)pthread_mutex_init(&p->lock, NULL);
	bk_cond_init(&p->cond);
	return (p);
}

void
spares_free(struct spares *p)
{
	if (p == NULL)
		return;
	segment_list_free(&p->released);
	segment_list_free(&p->ready);
	(void)pthread_cond_destroy(&p->cond);
	(void)pthread_mutex_destroy(&p->lock);
	free(p);
}

/*
 * Return how many ready segments the caller may take. Unless `reserve` is true,
 * SPARES_RESERVE segments must stay in the pool. The first request after
 * startup may take a reserved segment anyway, because the background thread has
 * had no time to create more.
 */
static size_t
usable(const struct spares *p, bool reserve)
{
	if (reserve || p->nready == 0)
		return (p->nready);
	if (p->nready > SPARES_RESERVE)
		return (p->nready - SPARES_RESERVE);
	return (p->taken == 0 ? 1 : 0);
}

static uint64_t
ready_bytes(const struct spares *p, size_t n)
{
	struct segment *s = TAILQ_FIRST(&p->ready);
	uint64_t bytes = 0;

	for (; n > 0; n--, s = TAILQ_NEXT(s, link))
		bytes += s->size - SEGMENT_BEGIN;
	return (bytes);
}

/* Functions for the background thread, which does not hold the lock during disk
 * I/O. */

static void __attribute__((format(printf, 2, 3)))
fail(struct spares *p, const char *fmt, ...)
{
	va_list ap;

	va_start(ap, fmt);
	(void)pthread_mutex_lock(&p->lock);
	(void)vsnprintf(p->error, sizeof(p->error), fmt, ap);
	(void)pthread_mutex_unlock(&p->lock);
	va_end(ap);
}

/* Return whether the error may go away, so that a retry makes sense. */
static bool
is_transient(int error)
{
	return (disk_is_full(error) || disk_is_exhausted(error));
}

static uint32_t
segment_version(const struct spares *p)
{
	return (p->config.manifest != NULL ? SEGMENT_VERSION :
					     SEGMENT_VERSION_UNLISTED);
}

static int
list_segment(struct spares *p, struct segment *s)
{
	s->listed = (struct manifest_file){.kind = MANIFEST_SEGMENT,
	    .is_damaged = s->is_damaged,
	    .number = s->epoch,
	    .size = (uint32_t)s->size,
	    .seed = segment_fingerprint(s)};
	while (strcmp(p->config.dirs[s->listed.dir], s->dir) != 0)
		s->listed.dir++;
	return (manifest_put(p->config.manifest, &s->listed));
}

/* Add the empty segment `s` to the manifest and return `s`. On failure, free
 * `s` and return NULL. */
static struct segment *
commit(struct spares *p, struct segment *s)
{
	int error;

	if (s == NULL || list_segment(p, s) == 0)
		return (s);
	error = errno;
	if (is_transient(error)) {
		(void)segment_remove(s);
	} else {
		/* Do not delete the segment: the failed manifest update may
		 * have reached the disk, and a listed file must exist. */
		fail(p, "journal: %.128s: cannot update the manifest: %s",
		    s->dir, strerror(errno));
		segment_free(s);
	}
	errno = error;
	return (NULL);
}

int
spares_adopt(struct spares *p, struct segment_list *found)
{
	struct manifest *m = p->config.manifest;
	struct manifest_file f = {0};
	struct segment *s;

	while (manifest_next(m, &f)) {
		if (f.kind != MANIFEST_SEGMENT)
			continue;
		if (f.number >= p->next_epoch)
			p->next_epoch = f.number + 1;
		TAILQ_FOREACH(s, found, link)
			if (s->epoch == f.number)
				break;
		if (s != NULL) {
			s->listed = f;
			s->is_damaged = s->is_damaged || f.is_damaged;
		} else if (f.is_damaged &&
		    manifest_remove(m, f.kind, f.number) == -1)
			return (-1);
	}
	TAILQ_FOREACH(s, found, link)
		if (s->last != 0 && s->listed.slot == 0 &&
		    list_segment(p, s) == -1 && !disk_is_full(errno))
			return (-1);
	return (0);
}

/* Create a segment in the next directory of the rotation that has space. */
static struct segment *
create_in_next_dir(struct spares *p, uint64_t size, uint64_t number)
{
	struct segment *s = NULL;
	size_t i;

	for (i = 0; i < p->config.ndirs && s == NULL; i++) {
		const char *dir = p->config.dirs[p->next_dir];

		p->next_dir = (p->next_dir + 1) % p->config.ndirs;
		s = segment_create(dir, size, p->next_epoch++, number,
		    segment_version(p), &p->pace, &p->stop);
		s = commit(p, s);
		if (s == NULL && errno != ECANCELED && !is_transient(errno)) {
			fail(p, "journal: %.128s: cannot create a segment: %s",
			    dir, strerror(errno));
			return (NULL);
		}
		if (s == NULL && disk_is_exhausted(errno))
			bk_log(BK_LOG_WARNING,
			    "journal: %s: cannot create a segment: %s; "
			    "retrying",
			    dir, strerror(errno));
	}
	return (s);
}

static struct segment *
create(struct spares *p, uint64_t size, uint64_t number)
{
	struct segment *s = create_in_next_dir(p, size, number);

	if (s == NULL && disk_is_full(errno) && size > p->config.size_min)
		s = create_in_next_dir(p, p->config.size_min, number);
	return (s);
}

/* Remove a segment from the manifest. If that fails with ENOSPC, which is
 * possible on a copy-on-write file system, the caller may retry later. Any
 * other error is fatal. */
static int
unlist_segment(struct spares *p, const struct segment *s)
{
	int r = manifest_remove(p->config.manifest, MANIFEST_SEGMENT, s->epoch);

	if (r == -1 && !disk_is_full(errno))
		fail(p, "journal: %.128s: cannot update the manifest: %s",
		    s->dir, strerror(errno));
	return (r);
}

/* Recycle `s` and return it, if `keep` is true and the file is fit for reuse.
 * Otherwise remove the file and return NULL. */
static struct segment *
recycle_or_remove(struct spares *p, struct segment *s, uint64_t number,
    bool keep)
{
	const char *dir = s->dir;
	int overwrites = disk_overwrites_in_place(dir);

	if (keep && !s->is_damaged && overwrites == 1 && !segment_is_lost(s)) {
		s->version = segment_version(p);
		if (segment_recycle(s, p->next_epoch++, number) == 0)
			return (commit(p, s));
		fail(p, "journal: %.128s: cannot recycle a segment: %s", dir,
		    strerror(errno));
		segment_free(s);
	} else if (segment_remove(s) == -1) {
		fail(p, "journal: %.128s: cannot remove a segment: %s", dir,
		    strerror(errno));
	}
	return (NULL);
}

static void
note_ready(struct spares *p, struct segment *s)
{
	TAILQ_INSERT_TAIL(&p->ready, s, link);
	p->nready++;
	p->full = false;
	p->pace.is_urgent = false;
}

static bool
has_enough(const struct spares *p, size_t count)
{
	return (p->nready >= count &&
	    ready_bytes(p, usable(p, false)) >= p->wanted);
}

/* While spares_trim() is in effect, return a spare segment to remove: one that
 * is oversized, holds old records or is in excess. Return NULL if there is
 * none, or if fewer than READY_WANTED segments are ready. */
static struct segment *
find_surplus(const struct spares *p)
{
	struct segment *s;

	if (!p->trims || p->nready < READY_WANTED)
		return (NULL);
	TAILQ_FOREACH(s, &p->ready, link)
		if (s->is_recycled || s->size > p->config.size_min)
			return (s);
	return (p->nready > READY_WANTED ? TAILQ_FIRST(&p->ready) : NULL);
}

/* Return whether a released segment should be recycled instead of removed. */
static bool
is_worth_keeping(const struct spares *p, const struct segment *s)
{
	if (has_enough(p, READY_MAX))
		return (false);
	/* Keep the segment if creating segments is failing, for example on a
	 * full disk. Also keep it if it is large enough and fewer than
	 * SPARES_RESERVE spare segments are ready. */
	if (p->full || (p->nready < SPARES_RESERVE && s->size >= p->size))
		return (true);
	return (!p->trims && s->size >= p->size / RECYCLE_RATIO &&
	    s->size <= p->config.size_max);
}

/* Recycle or remove the oldest released segment. Return false if that is not
 * possible now. The lock is held on entry and on return. */
static bool
dispose_released(struct spares *p, bool keep)
{
	struct segment *s = TAILQ_FIRST(&p->released);
	uint64_t number = p->number;
	bool is_stuck;

	(void)pthread_mutex_unlock(&p->lock);
	is_stuck = unlist_segment(p, s) == -1;
	(void)pthread_mutex_lock(&p->lock);
	p->full = p->is_stuck = is_stuck;
	if (is_stuck)
		return (false);
	TAILQ_REMOVE(&p->released, s, link);
	(void)pthread_mutex_unlock(&p->lock);
	s = recycle_or_remove(p, s, number, keep);
	(void)pthread_mutex_lock(&p->lock);
	if (s != NULL)
		note_ready(p, s);
	return (true);
}

/* Recycle, remove or create one segment. Return false if nothing was needed or
 * possible. The lock is held on entry and on return. */
static bool
work_once(struct spares *p)
{
	struct segment *s = TAILQ_FIRST(&p->released);
	uint64_t size = p->size, number = p->number;
	int error;

	if (p->error[0] != '\0')
		return (false);
	if (s != NULL)
		return (dispose_released(p, is_worth_keeping(p, s)));
	if ((s = find_surplus(p)) != NULL) {
		TAILQ_REMOVE(&p->ready, s, link);
		p->nready--;
		TAILQ_INSERT_TAIL(&p->released, s, link);
		return (dispose_released(p, false));
	}
	if (has_enough(p, READY_WANTED)) {
		p->full = false;
		return (false);
	}
	/* Finish the new segment before the journal has used half of its current
	 * one. */
	pace_begin(&p->pace, (unsigned)(2 * size / p->taken_size) + 1,
	    bk_clock_now());
	(void)pthread_mutex_unlock(&p->lock);
	s = create(p, size, number);
	error = errno;
	(void)pthread_mutex_lock(&p->lock);
	if (s != NULL)
		note_ready(p, s);
	else
		p->full = is_transient(error);
	return (s != NULL);
}

static void
wait_for_work(struct spares *p)
{
	struct timespec t;

	if (!p->full) {
		(void)pthread_cond_wait(&p->cond, &p->lock);
		return;
	}
	(void)clock_gettime(CLOCK_MONOTONIC, &t);
	t.tv_sec += RETRY_SECONDS;
	(void)pthread_cond_timedwait(&p->cond, &p->lock, &t);
}

/* Return whether the thread may exit. After a stop request, the thread first
 * recycles or removes all released segments, unless an error prevents that. */
static bool
should_exit(const struct spares *p)
{
	return (p->stop &&
	    (TAILQ_EMPTY(&p->released) || p->is_stuck || p->error[0] != '\0'));
}

static void *
thread_main(void *arg)
{
	struct spares *p = arg;

	(void)pthread_mutex_lock(&p->lock);
	while (!should_exit(p)) {
		bool made = work_once(p);

		/*
		 * Do not call changed() needlessly, because the lock is
		 * released during the call. A signal on the condition variable
		 * in that interval would be lost, and wait_for_work() below
		 * would sleep although there is work.
		 */
		if (made || p->full || p->error[0] != '\0') {
			(void)pthread_mutex_unlock(&p->lock);
			p->config.changed(p->config.arg);
			(void)pthread_mutex_lock(&p->lock);
		}
		if (!made && !p->stop)
			wait_for_work(p);
	}
	(void)pthread_mutex_unlock(&p->lock);
	return (NULL);
}

int
spares_start(struct spares *p)
{
	int error;

	(void)pthread_mutex_lock(&p->lock);
	while (p->nready == 0 && work_once(p))
		;
	(void)pthread_mutex_unlock(&p->lock);
	if (spares_error(p) != NULL) {
		errno = EIO;
		return (-1);
	}
	error = bk_thread_start(&p->thread, thread_main, p);
	p->running = error == 0;
	errno = error;
	return (error == 0 ? 0 : -1);
}

void
spares_stop(struct spares *p)
{
	if (p == NULL || !p->running)
		return;
	(void)pthread_mutex_lock(&p->lock);
	p->stop = true;
	p->pace.is_urgent = true; /* End any pause in filling a segment. */
	(void)pthread_cond_signal(&p->cond);
	(void)pthread_mutex_unlock(&p->lock);
	(void)pthread_join(p->thread, NULL);
	p->running = false;
}

int
spares_drain(struct spares *p)
{
	spares_stop(p);
	p->stop = false;
	return (spares_start(p));
}

/* Functions for the event loop thread. */

void
spares_release(struct spares *p, struct segment *s)
{
	(void)pthread_mutex_lock(&p->lock);
	TAILQ_INSERT_TAIL(&p->released, s, link);
	(void)pthread_cond_signal(&p->cond);
	(void)pthread_mutex_unlock(&p->lock);
}

struct segment *
spares_take_lost(struct spares *p)
{
	struct segment *s;

	(void)pthread_mutex_lock(&p->lock);
	TAILQ_FOREACH(s, &p->ready, link)
		if (segment_is_lost(s))
			break;
	if (s != NULL) {
		TAILQ_REMOVE(&p->ready, s, link);
		p->nready--;
	}
	(void)pthread_mutex_unlock(&p->lock);
	return (s);
}

/* Record that a spare segment was taken. If the previous segment filled up
 * quickly, double the size of new segments. */
static void
note_taken(struct spares *p, const struct segment *s, uint64_t number)
{
	int64_t now = bk_clock_now();

	if (p->taken != 0 && now - p->taken < SHORT_LIFE && s->size >= p->size)
		p->size *= 2;
	if (p->size > p->config.size_max)
		p->size = p->config.size_max;
	p->taken = now;
	p->taken_size = s->size;
	p->number = number;
	assert(p->nready > 0);
	p->nready--;
}

struct segment *
spares_take(struct spares *p, bool reserve, uint64_t number)
{
	struct segment *s = NULL;
	int error = EAGAIN;

	(void)pthread_mutex_lock(&p->lock);
	if (p->error[0] != '\0') {
		error = EIO;
	} else if (usable(p, reserve) > 0) {
		s = TAILQ_FIRST(&p->ready);
		TAILQ_REMOVE(&p->ready, s, link);
		note_taken(p, s, number);
		(void)pthread_cond_signal(&p->cond);
	} else if (p->full) {
		error = ENOSPC;
	}
	(void)pthread_mutex_unlock(&p->lock);
	errno = error;
	return (s);
}

uint64_t
spares_capacity(struct spares *p, bool reserve, size_t *n)
{
	uint64_t bytes;

	(void)pthread_mutex_lock(&p->lock);
	p->trims = false;
	*n = usable(p, reserve);
	bytes = ready_bytes(p, *n);
	(void)pthread_mutex_unlock(&p->lock);
	return (bytes);
}

void
spares_request(struct spares *p, uint64_t bytes)
{
	(void)pthread_mutex_lock(&p->lock);
	p->pace.is_urgent = true;
	if (bytes > p->wanted) {
		p->wanted = bytes;
		(void)pthread_cond_signal(&p->cond);
	}
	(void)pthread_mutex_unlock(&p->lock);
}

void
spares_count_written(struct spares *p, uint64_t bytes)
{
	p->pace.added += (size_t)bytes;
}

void
spares_limit(struct spares *p, uint64_t size_max)
{
	(void)pthread_mutex_lock(&p->lock);
	p->config.size_max = size_max;
	if (p->size > size_max)
		p->size = size_max;
	(void)pthread_mutex_unlock(&p->lock);
}

void
spares_trim(struct spares *p)
{
	(void)pthread_mutex_lock(&p->lock);
	p->trims = true;
	p->size = p->config.size_min;
	p->wanted = 0;
	if (find_surplus(p) != NULL)
		(void)pthread_cond_signal(&p->cond);
	(void)pthread_mutex_unlock(&p->lock);
}

bool
spares_can_refill(struct spares *p, bool will_release)
{
	bool can;

	(void)pthread_mutex_lock(&p->lock);
	can = !p->is_stuck &&
	    (will_release || !TAILQ_EMPTY(&p->released) || !p->full);
	(void)pthread_mutex_unlock(&p->lock);
	return (can);
}

bool
spares_exhausted(struct spares *p)
{
	bool full;

	(void)pthread_mutex_lock(&p->lock);
	full = p->full;
	(void)pthread_mutex_unlock(&p->lock);
	return (full);
}

bool
spares_full(struct spares *p)
{
	bool full;

	(void)pthread_mutex_lock(&p->lock);
	full = p->full && p->nready < SPARES_RESERVE;
	(void)pthread_mutex_unlock(&p->lock);
	return (full);
}

const char *
spares_error(struct spares *p)
{
	bool failed;

	(void)pthread_mutex_lock(&p->lock);
	failed = p->error[0] != '\0';
	(void)pthread_mutex_unlock(&p->lock);
	return (failed ? p->error : NULL);
}

int
spares_empty(struct spares *p, struct segment *s)
{
	p->is_stuck = p->is_stuck || unlist_segment(p, s) == -1;
	if (!p->is_stuck)
		s = recycle_or_remove(p, s, p->number,
		    p->nready++ < READY_MAX && s->size >= p->config.size_min);
	segment_free(s);
	return (spares_error(p) == NULL ? 0 : -1);
}
