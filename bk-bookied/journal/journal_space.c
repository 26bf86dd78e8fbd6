/*
 * journal_space.c - limits the disk space that the journal uses.
 *
 * The journal can release a segment only after the memtable has been flushed.
 * Waiting for the memtable to fill is not enough: every batch takes at least 4
 * KiB, so small entries fill the journal much faster than the memtable. The
 * journal therefore requests flushes itself. Under light load, it also removes
 * the extra segments that it created under heavy load.
 */
#include "bk-bookied/journal/journal_impl.h"

#include "bk-bookied/io/disk.h"

/* The journal requests a memtable flush when its unflushed batches reach a size
 * limit. That limit is the smaller of 1/DISK_SHARE of the disk size and
 * 1/FREE_SHARE of the space available to the journal (the free space plus its
 * own segments). A segment may be at most 1/SEGMENTS_PER_SHARE of the limit. */
#define DISK_SHARE 32
#define FREE_SHARE 8
#define SEGMENTS_PER_SHARE 4
/* On a small disk, the minimum segment size is lowered to 1/64 of the disk. */
#define MIN_SEGMENT_SHARE 64
/* The journal needs a flush when this many segments are unflushed, because each
 * of them keeps a file descriptor open. */
#define SEGMENTS_MAX 32
/* The journal counts as quiet (lightly loaded) if it needs longer than this to
 * write the number of bytes in a minimum-size segment. */
#define QUIET_AFTER (15 * BK_SECOND)
/* The journal requests a memtable flush once its oldest unflushed record is
 * this old. */
#define FLUSH_AFTER (300 * BK_SECOND)

static uint64_t
clamp(uint64_t n, uint64_t min, uint64_t max)
{
	return (n < min ? min : n > max ? max : n);
}

/* Measure the journal disks. Set *size to the size of the smallest disk, and
 * *avail to the largest amount of free space on any one disk. */
static void
measure_disks(const struct journal *j, uint64_t *size, uint64_t *avail)
{
	struct disk_space space;

	*size = UINT64_MAX;
	*avail = 0;
	for (size_t i = 0; i < j->config.ndirs; i++) {
		space = disk_space(j->config.dirs[i]);
		*size = space.size < *size ? space.size : *size;
		*avail = space.avail > *avail ? space.avail : *avail;
	}
}

/* Return the total file size of the segments in use. */
static uint64_t
live_size(const struct journal *j)
{
	uint64_t bytes = 0;
	struct segment *s;

	TAILQ_FOREACH(s, &j->live, link)
		bytes += s->size;
	return (bytes);
}

/* Recompute two limits from the free disk space: the maximum segment size, and
 * j->flush_limit, the number of unflushed journal bytes that triggers a
 * memtable flush. */
static void
update_limits(struct journal *j)
{
	uint64_t size, avail, share;

	measure_disks(j, &size, &avail);
	share = clamp(avail / FREE_SHARE + live_size(j) / FREE_SHARE, 0,
	    size / DISK_SHARE);
	j->flush_limit = clamp(clamp(share, 0, j->config.flush_bytes),
	    j->size_min, UINT64_MAX);
	j->size_max =
	    clamp(clamp(share / SEGMENTS_PER_SHARE, 0, j->config.segment_max),
		j->size_min, SEGMENT_SIZE_MAX);
	j->size_max -= j->size_max % BATCH_BLOCK;
}

void
journal_space_init(struct journal *j)
{
	uint64_t size, avail;
	struct segment *s;

	measure_disks(j, &size, &avail);
	j->size_min =
	    clamp(clamp(size / MIN_SEGMENT_SHARE, 0, j->config.segment_min),
		SEGMENT_SIZE_MIN, SEGMENT_SIZE_MAX);
	j->size_min -= j->size_min % BATCH_BLOCK;
	update_limits(j);
	TAILQ_FOREACH(s, &j->live, link)
		if (s->last > j->checkpoint && s->end > SEGMENT_BEGIN)
			journal_count_written(j, s->end - SEGMENT_BEGIN);
	j->busy_at = bk_clock_now();
}

void
journal_count_written(struct journal *j, uint64_t bytes)
{
	if (j->unflushed.bytes == 0)
		j->unflushed.since = bk_clock_now();
	j->unflushed.bytes += bytes;
	j->recent_bytes += bytes;
	if (j->recent_bytes < j->size_min)
		return;
	j->recent_bytes = 0;
	j->busy_at = bk_clock_now();
	j->is_quiet = false;
}

void
journal_release_segments(struct journal *j)
{
	uint64_t safe =
	    j->checkpoint < j->reported ? j->checkpoint : j->reported;
	struct segment *s;

	while ((s = TAILQ_FIRST(&j->live)) != NULL && s->last <= safe) {
		if (s == j->current) {
			if (j->filling != NULL || !(j->is_quiet || j->full))
				break;
			j->current = NULL;
		}
		TAILQ_REMOVE(&j->live, s, link);
		spares_release(j->spares, s);
	}
}

void
journal_tick(struct journal *j)
{
	int64_t now = bk_clock_now();

	journal_abandon_lost(j);
	update_limits(j);
	spares_limit(j->spares, j->size_max);
	j->is_quiet = now - j->busy_at >= QUIET_AFTER;
	j->unflushed.is_overdue = j->unflushed.bytes > 0 &&
	    (now - j->unflushed.since >= FLUSH_AFTER ||
		(j->is_quiet && live_size(j) > j->size_min));
	journal_release_segments(j);
	/* Under light load, stop waiting for space for the last refused record,
	 * whose size is j->lacking. Otherwise one large record would keep the
	 * journal marked as full, although smaller records still fit. */
	if (j->is_quiet && j->full && !journal_can_recycle(j))
		j->lacking = 0;
	if (j->is_quiet && j->lacking == 0)
		spares_trim(j->spares);
	journal_deliver(j);
}

/* Functions that detect when the journal has no empty segment to write to. */

void
journal_update_full(struct journal *j)
{
	bool exhausted = spares_exhausted(j->spares);
	bool lacks = (j->lacking > 0 || j->full || exhausted) &&
	    !journal_can_hold(j, j->lacking, false);

	if (!lacks)
		j->lacking = 0;
	j->full = (lacks && (exhausted || j->full)) || spares_full(j->spares) ||
	    syncer_full(j->syncer);
	if (!lacks && !j->full)
		j->blocked_since = 0;
	else if (j->blocked_since == 0)
		j->blocked_since = bk_clock_now();
}

bool
journal_full(const struct journal *j)
{
	return (j->full);
}

bool
journal_can_recycle(const struct journal *j)
{
	return (!syncer_full(j->syncer) &&
	    spares_can_refill(j->spares, !TAILQ_EMPTY(&j->live)));
}

int64_t
journal_blocked_since(const struct journal *j)
{
	int64_t writing = syncer_writing_since(j->syncer);

	if (writing != 0 &&
	    (j->blocked_since == 0 || writing < j->blocked_since))
		return (writing);
	return (j->blocked_since);
}

/* Functions that decide when the journal needs a memtable flush, and that
 * release journal segments after a flush. */

enum journal_need
journal_need(const struct journal *j)
{
	const struct unflushed *u = &j->unflushed;

	if (u->bytes >= j->flush_limit || u->segments >= SEGMENTS_MAX)
		return (JOURNAL_AT_LIMIT);
	if (u->bytes > 0 && (u->is_overdue || u->is_exposed || j->full))
		return (JOURNAL_WANTS_FLUSH);
	return (JOURNAL_NEEDS_NOTHING);
}

uint64_t
journal_begin_flush(struct journal *j)
{
	journal_push(j);
	/* Under light load, stop appending to the current segment if it is
	 * larger than the minimum size, so that it can be released after this
	 * flush. A record appended during the flush would keep the segment in
	 * use until another flush. */
	if (j->is_quiet && !j->full && j->current != NULL &&
	    j->current->size > j->size_min)
		j->current = NULL;
	j->unflushed = (struct unflushed){0};
	return (j->next - 1);
}

void
journal_checkpoint(struct journal *j, uint64_t position)
{
	if (position > j->checkpoint)
		j->checkpoint = position;
	syncer_set_flushed(j->syncer, j->checkpoint);
	journal_release_segments(j);
}

uint64_t
journal_live_bytes(const struct journal *j)
{
	uint64_t bytes = 0;
	struct segment *s;

	TAILQ_FOREACH(s, &j->live, link)
		bytes += s->end - SEGMENT_BEGIN;
	return (bytes);
}
