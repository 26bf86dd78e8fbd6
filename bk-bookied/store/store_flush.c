/*
 * store_flush.c - decides when to flush a memtable, and writes its files.
 *
 * A memtable is frozen and replaced by an empty one when it is full or when the
 * journal needs to release segments. store_flush_job.c then flushes it in the
 * background. At startup and shutdown, the calling thread flushes it.
 */
#include "bk-bookied/store/store_flush.h"

#include "base/log/log.h"
#include "bk-bookied/io/disk.h"

#include <assert.h>
#include <errno.h>
#include <string.h>

/* Bytes added to the estimated size of a flush, for the index file and the
 * headers. */
#define FLUSH_OVERHEAD (UINT64_C(256) * 1024)

/* Call ledgers_age() whenever the journal position has advanced by this much.
 * struct ledger stores only the low 32 bits of a position, and ledgers_age()
 * replaces old values before they could be mistaken for recent ones. */
#define AGE_EVERY (UINT64_C(1) << 30)
/* Entries in memtables are located by 32-bit references, which keep growing
 * from one memtable to the next. Once they pass this limit, they restart from
 * the beginning so that they do not overflow. */
#define REF_LIMIT 0xe0000000U

void
store_flush_install(struct store *s, uint32_t number, const char *dir,
    struct flushed *flushed)
{
	struct fileset *set = fileset_with(s->set, flushed->index);

	index_unref(flushed->index);
	logs_add(s->logs, dir, number, flushed->log_bytes);
	fileset_unref(s->set);
	s->set = set;
	s->stats.live_bytes += flushed->log_bytes;
	s->stats.flushes++;
}

/*
 * After data loss, a flag in the manifest makes the next start put all ledgers
 * in limbo (mark them as possibly missing entries). Once journal replay is
 * over, a flush stores these marks with the ledgers. The flag is then no longer
 * needed, so clear it.
 */
int
store_flush_write(struct store *s, const struct memtable *m, const char **dir,
    uint64_t position, struct pace *pace, struct flushed *flushed)
{
	if (flush_memtable(m, *dir, position, s->compresses, pace, flushed) ==
	    -1)
		return (-1);
	if (store_commit_log(s, &flushed->index, flushed->log_bytes) == -1) {
		*dir = s->dirs[0];
		return (-1);
	}
	/* Ignore a failure to clear the manifest's limbo flag. The next start
	 * then marks all ledgers as possibly missing entries again, which is
	 * safe. */
	if (s->journal != NULL)
		(void)manifest_set_limbo(s->manifest, false);
	return (0);
}

/* Discard the entries of deleted ledgers from the frozen memtable, provided
 * that the deletions are durable. The writer thread must not be using the
 * memtable. */
static void
discard_removed(struct store_flush *f)
{
	struct memtable *m = f->s->frozen;
	uint32_t ref;

	if (journal_synced(f->s->journal) < f->removed_position)
		return;
	while (f->nremoved > 0) {
		ref = f->removed[--f->nremoved];
		for (; memtable_holds(m, ref); ref = memtable_previous(m, ref))
			memtable_discard(m, ref);
	}
}

void
store_flush_submit(void *arg)
{
	struct store_flush *f = arg;

	discard_removed(f);
	f->dir = space_choose(f->s->space);
	f->pace.added = memtable_bytes(f->s->active);
	pace_begin(&f->pace, FLUSH_SPEEDUP, bk_clock_now());
	if (bk_worker_thread_submit(f->s->writer, &f->job, true) == -1)
		bk_timer_set(f->retry, FLUSH_RETRY_AFTER);
}

/* Functions that replace the active memtable by a new one. */

static void
clear_stale_ref(void *arg, struct ledger *l)
{
	const struct store *s = arg;

	if (!memtable_holds(s->active, l->newest))
		l->newest = 0;
}

/*
 * Create the memtable that follows the active one.
 *
 * Memtable entries are located by 32-bit references, which wrap around at
 * REF_LIMIT. A ledger's `newest` field may still hold a reference into a
 * flushed memtable. After a wraparound, that stale reference could point to an
 * unrelated entry. This function therefore clears the stale `newest` fields at
 * each wraparound. It does so again on the next call, when the references into
 * the last memtable before the wraparound have become stale too.
 */
static struct memtable *
next_memtable(struct store *s)
{
	uint32_t first = memtable_base_first();
	uint32_t base = memtable_end(s->active);

	if (base >= REF_LIMIT || base < first)
		base = first;
	if (base == first || memtable_holds(s->active, first))
		ledgers_each(s->ledgers, clear_stale_ref, s);
	return (memtable_new(s->pool, s->next_log, base));
}

static void
age(struct store *s)
{
	uint64_t filling = journal_filling(s->journal);

	if (filling - s->aged_position < AGE_EVERY)
		return;
	s->aged_position = filling;
	ledgers_age(s->ledgers, filling, journal_synced(s->journal));
}

int
store_flush_now(struct store *s, const struct memtable *m, uint64_t position)
{
	/* Allow one attempt per data directory, plus one. The extra attempt can
	 * succeed because each failure on a full disk deletes a ballast file,
	 * which frees space. */
	size_t tries = space_ndirs(s->space) + 1;
	struct flushed flushed;
	const char *dir;
	bool full;
	int r;

	do {
		dir = space_choose(s->space);
		r = store_flush_write(s, m, &dir, position, NULL, &flushed);
		full = r == -1 && disk_is_full(errno);
		if (full)
			space_full(s->space, dir);
	} while (full && --tries > 0);
	if (r == 0)
		store_flush_install(s, memtable_number(m), dir, &flushed);
	if (full)
		bk_log(BK_LOG_WARNING,
		    "%s: no disk space to flush entries; they remain in "
		    "the journal",
		    dir);
	else if (r == -1)
		bk_log(BK_LOG_ERROR, "%s: cannot flush entries to disk: %s",
		    dir, strerror(errno));
	return (full ? 1 : r);
}

int
store_flush_active(struct store *s, uint64_t position)
{
	struct memtable *next = next_memtable(s);
	int r;

	r = store_flush_now(s, s->active, position);
	if (r != 0) {
		memtable_free(next);
		return (r);
	}
	s->next_log++;
	memtable_free(s->active);
	s->active = next;
	return (0);
}

void
store_freeze(struct store *s)
{
	struct memtable *next = next_memtable(s);

	assert(s->frozen == NULL);
	s->next_log++;
	s->frozen = s->active;
	s->frozen_position = journal_begin_flush(s->journal);
	s->flush->blocked_since = 0;
	s->active = next;
	age(s);
	store_flush_submit(s->flush);
}

/* Functions that decide when to flush. */

static bool
is_at_limit(const struct store *s)
{
	/* During journal replay, flush only when the memtable is full. An
	 * earlier flush would free no journal space. */
	if (s->journal == NULL)
		return (memtable_bytes(s->active) >= s->memtable_bytes);
	return (memtable_count(s->active) > 0 &&
	    (memtable_bytes(s->active) >= s->flush_bytes ||
		journal_need(s->journal) == JOURNAL_AT_LIMIT));
}

bool
store_ensure_capacity(struct store *s)
{
	if (!is_at_limit(s))
		return (true);
	/* During journal replay, flush on this thread. If the disks are full,
	 * let the memtable grow instead. The growth is bounded, because the
	 * journal holds at most two memtables' worth of data. */
	if (s->journal == NULL)
		return (
		    space_readonly(s->space) || store_flush_active(s, 0) != -1);
	if (s->frozen == NULL) {
		store_freeze(s);
		return (true);
	}
	if (s->flush->blocked_since == 0)
		s->flush->blocked_since = bk_clock_now();
	return (false);
}

/* Return whether every data disk has room for the active memtable. */
static bool
fits_on_disk(const struct store *s)
{
	uint64_t bytes = memtable_bytes(s->active) -
	    memtable_discarded(s->active) + FLUSH_OVERHEAD;

	for (size_t i = 0; i < space_ndirs(s->space); i++)
		if (space_avail(s->space, space_dir(s->space, i)) < bytes)
			return (false);
	return (true);
}

/* Return whether to flush the active memtable before it is full. That is useful
 * if the journal wants to release segments. On a full disk, it is also useful
 * if most of the memtable belongs to deleted ledgers, because such a flush
 * writes little and still frees journal space. */
static bool
is_worth_flushing(const struct store *s)
{
	if (s->was_full &&
	    memtable_discarded(s->active) > memtable_bytes(s->active) / 2)
		return (true);
	return (journal_need(s->journal) != JOURNAL_NEEDS_NOTHING &&
	    (!space_readonly(s->space) || fits_on_disk(s)));
}

void
store_flush_if_due(struct store *s)
{
	if (s->is_closing || s->has_failed)
		return;
	atomic_store_explicit(&s->flush->pace.added, memtable_bytes(s->active),
	    memory_order_relaxed);
	if (store_ensure_capacity(s) && s->frozen == NULL &&
	    memtable_count(s->active) > 0 && is_worth_flushing(s))
		store_freeze(s);
}
