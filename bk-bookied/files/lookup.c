/* lookup.c - finds and loads the extent that contains an entry. */
#include "bk-bookied/files/lookup.h"

#include "base/log/log.h"
#include "base/xalloc.h"
#include "loop/core/loop.h"

#include <errno.h>
#include <inttypes.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>

/* The client receives nothing while its batches are being read from the disk, and would
 * time out. No further batch is therefore added to a response after this time. */
#define COLLECT_MAX BK_SECOND

bool
lookup_is_damage(int error)
{
	return (error == EBADMSG || error == EIO || error == ENOENT ||
	    error == ENOTSUP);
}

/* Order extents from newest to oldest. */
static int
newest_first(const void *a, const void *b)
{
	const struct index_entry *x = a, *y = b;

	if (x->log != y->log)
		return (x->log < y->log ? 1 : -1);
	return (x->offset < y->offset ? 1 : x->offset > y->offset ? -1 : 0);
}

static const char *
error_text(int error)
{
	return (error == EBADMSG ? "checksum mismatch" : strerror(error));
}

static void
report_extent(const struct index_entry *r, int error)
{
	bk_log(BK_LOG_ERROR,
	    "entry log %08" PRIx32 ": offset %" PRIu32 ": cannot "
	    "read entries of ledger %" PRId64 ": %s",
	    r->log, r->offset, r->ledger_id, error_text(error));
}

static void
report_page(const struct index *file, const struct index_damage *damage,
    int error)
{
	bk_log(BK_LOG_ERROR,
	    "index file %08" PRIx32 "-%08" PRIx32 " in %s: cannot "
	    "read the page for ledgers %" PRId64 " to %" PRId64 ": %s",
	    index_low(file), index_high(file), index_dir(file), damage->low,
	    damage->high, error_text(error));
}

/* Load a candidate extent. Return 1 if it has the entry, 0 if not, or -1 with
 * errno set. */
static int
try_extent(const struct lookup *l, const struct index_entry *r,
    struct loaded_extent **found)
{
	struct loaded_extent *x;
	int has = 1;

	if (loaded_extent_read(l->logs, r, l->may_wait, &x) == -1)
		return (-1);
	if (!l->is_raw || !index_entry_is_dense(r))
		has = loaded_extent_open(x, l->zstd) == -1 ?
		    -1 :
		    loaded_extent_find(x, l->entry_id) != NULL;
	if (has == 1)
		*found = x;
	else
		loaded_extent_unref(x);
	return (has);
}

/* Search the candidate extents from one index file, newest first. */
static enum lookup_result
search_extents(struct lookup *l, struct index_entries *locations,
    struct loaded_extent **found)
{
	const struct index_entry *r;
	int has;

	if (locations->n > 1)
		qsort(locations->items, locations->n, sizeof(*r), newest_first);
	for (size_t i = 0; i < locations->n; i++) {
		r = &locations->items[i];
		has = try_extent(l, r, found);
		if (has == 1)
			return (LOOKUP_FOUND);
		if (has == 0)
			continue;
		if (errno == EAGAIN) {
			return (LOOKUP_WOULD_WAIT);
		} else if (errno == ESTALE) {
			/* Compaction replaced this log. If the entry is still
			 * needed, a newer log has it. */
			continue;
		} else if (lookup_is_damage(errno)) {
			report_extent(r, errno);
			index_damage_add(&l->damage, &l->is_damaged,
			    l->ledger_id, l->ledger_id);
		} else
			return (LOOKUP_FAILED);
	}
	return (LOOKUP_ABSENT);
}

static enum lookup_result
search_file(struct lookup *l, const struct index *file,
    struct index_entries *locations, struct loaded_extent **found)
{
	struct index_damage damage;

	locations->n = 0;
	if (index_find(file, l->ledger_id, l->entry_id, l->entry_id, l->min_log,
		l->may_wait, locations, &damage) == 0)
		return (search_extents(l, locations, found));
	if (errno == EAGAIN)
		return (LOOKUP_WOULD_WAIT);
	if (!lookup_is_damage(errno))
		return (LOOKUP_FAILED);
	report_page(file, &damage, errno);
	index_damage_add(&l->damage, &l->is_damaged, damage.low, damage.high);
	return (LOOKUP_ABSENT);
}

/*
 * Record in x->superseded that extent `newer` has newer copies of some entries
 * of `x`. If the ids in `newer` have gaps, read the extent to find its exact
 * ids. If it is unreadable, record its whole id range. Return -1 if the read would block.
 */
static int
add_superseded(const struct lookup *l, const struct index_entry *newer,
    struct loaded_extent *x)
{
	if (!index_entry_is_dense(newer)) {
		if (loaded_extent_ids(l->logs, newer, l->may_wait, l->zstd,
			&x->superseded) == 0)
			return (0);
		if (errno == EAGAIN)
			return (-1);
	}
	xcheck(bk_runs_add(&x->superseded, newer->first, newer->last));
	return (0);
}

/*
 * Search the first `nfiles` index files for newer copies of the entries in
 * extent `x`, and record their ids in x->superseded. If an index file cannot be
 * read, assume that every entry of `x` has a newer copy.
 */
static int
find_superseded(const struct lookup *l, size_t nfiles, struct loaded_extent *x,
    struct index_entries *locations)
{
	const struct index_entry *r = &x->location;
	struct index_damage damage;

	locations->n = 0;
	for (size_t i = 0; i < nfiles; i++)
		if (index_find(l->set->files[i], l->ledger_id, r->first,
			r->last, r->log, l->may_wait, locations,
			&damage) == -1) {
			if (errno == EAGAIN)
				return (-1);
			xcheck(bk_runs_add(&x->superseded, r->first, r->last));
			return (0);
		}
	for (size_t i = 0; i < locations->n; i++)
		if (newest_first(&locations->items[i], r) < 0 &&
		    add_superseded(l, &locations->items[i], x) == -1)
			return (-1);
	return (0);
}

enum lookup_result
lookup_entry(struct lookup *l, struct loaded_extent **found)
{
	enum lookup_result result = LOOKUP_ABSENT;
	struct index_entries locations = {0};
	size_t i;

	l->is_damaged = false;
	for (i = 0; i < l->set->n && result == LOOKUP_ABSENT; i++)
		result = search_file(l, l->set->files[i], &locations, found);
	if (result == LOOKUP_FOUND &&
	    find_superseded(l, i, *found, &locations) == -1) {
		result = errno == EAGAIN ? LOOKUP_WOULD_WAIT : LOOKUP_FAILED;
		loaded_extent_unref(*found);
		*found = NULL;
	}
	index_entries_fini(&locations);
	return (result);
}

static int
by_index_order(const void *a, const void *b)
{
	return (index_entry_compare(a, b));
}

/*
 * List the ledger's extents that have entry ids from `first` to `last`, in
 * ascending order. Omit extents in logs that compaction has replaced. Leave the
 * list empty if the index cannot be read.
 */
static void
list_range(const struct lookup *l, int64_t first, int64_t last,
    struct index_entries *list)
{
	struct index_damage damage;
	size_t kept = 0;

	list->n = 0;
	if (fileset_find(l->set, l->ledger_id, first, last, l->min_log,
		l->may_wait, list, &damage) == -1)
		list->n = 0;
	for (size_t i = 0; i < list->n; i++)
		if (!logs_is_replaced(l->logs, list->items[i].log))
			list->items[kept++] = list->items[i];
	list->n = kept;
	if (kept > 1)
		qsort(list->items, kept, sizeof(*list->items), by_index_order);
}

void
lookup_batches(const struct lookup *l, const struct loaded_extent *found,
    int64_t last, size_t max_size, struct bk_buf *out)
{
	struct index_entries list = {0};
	int64_t end = found->location.last;
	int64_t deadline = bk_clock_now() + COLLECT_MAX;
	struct loaded_extent *x;

	xbuf_put(out, found->batch.data, found->batch.len);
	if (end >= last || found->batch.len >= max_size)
		return;
	/*
	 * List the extents that follow `found`, up to entry id `last`. The loop
	 * below appends their batches, but stops where two extents overlap,
	 * because one of them then holds outdated entries. An overlap beyond
	 * `last` may go unnoticed. That is harmless, because the client ignores
	 * entries after `last`.
	 */
	list_range(l, end + 1, last, &list);
	for (size_t i = 0; i < list.n; i++) {
		const struct index_entry *next = &list.items[i];

		if (next->first <= end ||
		    (i + 1 < list.n && next[1].first <= next->last) ||
		    bk_buf_len(out) + next->length > max_size ||
		    bk_clock_now() >= deadline ||
		    loaded_extent_read(l->logs, next, l->may_wait, &x) == -1)
			break;
		xbuf_put(out, x->batch.data, x->batch.len);
		loaded_extent_unref(x);
		end = next->last;
	}
	index_entries_fini(&list);
}

bool
lookup_is_repaired(const struct fileset *set, struct logs *logs,
    const struct index_entry *damaged)
{
	struct index_entries found = {0};
	struct bk_runs ids = {0};
	struct bk_zstd zstd = {0};
	struct index_damage damage;
	uint64_t copies;
	bool has_all, is_repaired;
	int saved = errno;

	/* Collect the entry ids of the extents that are newer than `damaged`
	 * and overlap it. Ignore errors: at worst, some newer copies are
	 * missed, and the damaged extent counts as not repaired. */
	(void)fileset_find(set, damaged->ledger_id, damaged->first,
	    damaged->last, damaged->log, true, &found, &damage);
	for (size_t i = 0; i < found.n; i++)
		if (newest_first(&found.items[i], damaged) < 0)
			(void)loaded_extent_ids(logs, &found.items[i], true,
			    &zstd, &ids);
	copies = bk_runs_count(&ids, damaged->last) -
	    bk_runs_count(&ids, damaged->first - 1);
	has_all = copies >= damaged->count &&
	    bk_runs_contain(&ids, damaged->first) &&
	    bk_runs_contain(&ids, damaged->last);
	is_repaired =
	    has_all || damage_is_covered(logs_damage(logs), damaged, &ids);
	bk_zstd_fini(&zstd);
	bk_runs_fini(&ids);
	index_entries_fini(&found);
	errno = saved;
	return (is_repaired);
}

const char *
lookup_log_fault(struct logs *logs, const struct index_entry *damaged)
{
	const char *fault = NULL;
	struct log_handle use;
	struct stat st;
	int saved = errno;

	if (logs_acquire(logs, damaged->log, true, &use) == 0) {
		if (fstat(use.fd, &st) == 0 &&
		    st.st_size < (off_t)damaged->offset + damaged->length)
			fault = "the file is truncated";
		logs_release(logs, &use);
	} else if (errno == EBADMSG)
		fault = "the header of the file is missing or damaged";
	else if (errno == ENOENT)
		fault = "the file is missing";
	errno = saved;
	return (fault);
}
