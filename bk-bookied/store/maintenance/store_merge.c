/*
 * store_merge.c - schedules index merges, which keep the number of index files
 * small.
 */
#include "bk-bookied/store/maintenance/store_tasks.h"

#include "base/log/log.h"
#include "base/xalloc.h"
#include "bk-bookied/files/lookup.h"
#include "bk-bookied/io/disk.h"
#include "bk-bookied/jobs/merge.h"

#include <errno.h>
#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

/* A merge combines this many index files of the same tier. A file's tier is 0
 * when it is flushed, and grows by one with each merge. */
#define TIER 8
/* The minimum number of tombstones (records of deleted ledgers) for which all
 * index files are merged in order to drop those records. */
#define TOMBSTONES_MIN 64

struct merging {
	struct task task; /* This member must be the first. */
	struct merge merge;
	struct index *merged;
};

static void
merging_free(struct merging *m)
{
	index_unref(m->merged);
	task_fini(&m->task);
	free(m);
}

static void
remove_inputs(const struct merge *m)
{
	/* If a removal fails, the next start removes the file. */
	for (size_t i = 0; i < m->n; i++)
		(void)index_remove(m->files[i]);
}

static void
merge_run(struct bk_thread_job *job)
{
	struct merging *m = (struct merging *)(void *)job;

	m->merged = merge_files(&m->merge, m->task.s->pause);
	if (m->merged == NULL)
		m->task.error = errno;
	else
		remove_inputs(&m->merge);
}

/*
 * Call this after a merge that included the oldest index file. A tombstone
 * hides the extents of a deleted ledger, and such a merge has removed those
 * extents from the index. Drop each tombstone that is no longer needed, unless
 * its ledger is still fenced. If the ledger was recreated, clear its `min_log`,
 * which hid the old extents.
 */
static void
drop_tombstones(struct store *s, const struct merging *m)
{
	const struct tombstones *tombstones = &m->task.tombstones;
	uint32_t high = index_high(m->merged);
	struct ledger_extra *extra;
	const struct tombstone *g;
	struct ledger *l;

	for (size_t i = 0; i < tombstones->n; i++) {
		g = &tombstones->items[i];
		l = ledgers_find(s->ledgers, g->ledger_id);
		extra = l == NULL ? NULL : ledgers_extra(s->ledgers, l);
		if (extra == NULL || extra->min_log != g->min_log ||
		    g->min_log > high)
			continue;
		if (!l->deleted) {
			extra->min_log = 0;
			ledgers_extra_trim(s->ledgers, l);
		} else if (g->is_expired)
			ledgers_drop(s->ledgers, l);
	}
}

static void
merge_failed(struct store *s, const struct merging *m)
{
	const struct merge *what = &m->merge;
	int error = m->task.error;

	if (error == ECANCELED || disk_is_exhausted(error))
		return;
	bk_log(BK_LOG_ERROR,
	    "cannot merge index files %08" PRIx32 " to %08" PRIx32 ": %s",
	    index_low(what->files[what->n - 1]), index_high(what->files[0]),
	    error == EBADMSG ? "checksum mismatch" : strerror(error));
	if (disk_is_full(error))
		space_full(s->space, what->dir);
	else if (lookup_is_damage(error))
		s->tasks->bad_high = index_high(what->files[0]);
	else
		store_failed(s, "cannot write a merged index file");
}

static void
install_merged(struct store *s, const struct merging *m)
{
	struct fileset *set = fileset_with(s->set, m->merged);

	fileset_unref(s->set);
	s->set = set;
	s->stats.merges++;
	if (m->merge.is_oldest)
		drop_tombstones(s, m);
	store_reclaim(s);
}

static void
merge_done(struct bk_thread_job *job)
{
	struct merging *m = (struct merging *)(void *)job;
	struct store *s = m->task.s;
	bool succeeded = m->task.error == 0 && job->was_run;

	task_end(&m->task);
	if (succeeded && !s->is_closing)
		install_merged(s, m);
	else if (job->was_run && m->task.error != 0)
		merge_failed(s, m);
	merging_free(m);
	if (succeeded)
		task_start_next(s);
}

/* Find the oldest run of TIER adjacent index files that have the same tier.
 * Return the position in s->set of the run's newest file, or s->set->n if there
 * is no such run. */
static size_t
find_run(const struct store *s)
{
	const struct fileset *set = s->set;
	size_t run = 0;

	for (size_t i = set->n; i-- > 0;) {
		if (index_low(set->files[i]) <= s->tasks->bad_high)
			continue;
		if (run > 0 &&
		    index_tier(set->files[i]) == index_tier(set->files[i + 1]))
			run++;
		else
			run = 1;
		if (run == TIER)
			return (i);
	}
	return (set->n);
}

/*
 * Return whether to merge all index files in order to drop the tombstones of
 * deleted ledgers. Only a merge that includes the oldest file can drop
 * tombstones, and ordinary merges rarely include that file once the index is
 * large.
 *
 * Such a merge is expensive, so it must drop many tombstones. Their number must
 * reach TOMBSTONES_MIN, the number of entry logs, and half the number of
 * ledgers in the ledger table.
 */
static bool
has_many_tombstones(const struct store *s, const struct tombstones *tombstones)
{
	uint32_t high = index_high(s->set->files[0]);
	size_t n = 0;

	for (size_t i = 0; i < tombstones->n; i++)
		n += tombstones->items[i].is_expired &&
		    tombstones->items[i].min_log <= high;
	return (n >= TOMBSTONES_MIN && n >= logs_count(s->logs) &&
	    n >= ledgers_count(s->ledgers) / 2);
}

bool
task_start_merge(struct store *s)
{
	size_t first = find_run(s), n = TIER;
	struct merging *m;

	if (space_readonly(s->space) || first == s->set->n)
		return (false);
	m = xcalloc(1, sizeof(*m));
	if (task_init(&m->task, s, merge_run, merge_done) == -1) {
		free(m);
		return (false);
	}
	if (s->tasks->bad_high == 0 &&
	    has_many_tombstones(s, &m->task.tombstones)) {
		first = 0;
		n = s->set->n;
	}
	m->merge = (struct merge){
	    .files = &m->task.set->files[first],
	    .n = n,
	    .dir = space_choose(s->space),
	    .logs = s->logs,
	    .tombstones = &m->task.tombstones,
	    .is_oldest = first + n == m->task.set->n,
	};
	if (task_submit(&m->task) == 0)
		return (true);
	merging_free(m);
	return (false);
}
