/* lookup.c - finds and loads the extent that contains an entry. */
#include "bk-bookied/files/lookup.h"

#include "base/log.h"
#include "bk-bookied/io/disk.h"
#include "bk-bookied/io/disk_hint.h"
#include "bk-bookied/io/report_limit.h"
#include "client/core/runs.h"

#include <errno.h>
#include <inttypes.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>

void
loaded_extent_unref(struct loaded_extent *x)
{
	if (x != NULL && --x->refs == 0)
		free(x);
}

bool
lookup_is_damage(int error)
{
	return (error == EBADMSG || error == EIO || error == ENOENT ||
	    error == ENOTSUP);
}

static struct loaded_extent *
loaded_new(const struct index_entry *location, size_t len)
{
	struct loaded_extent *x = malloc(sizeof(*x) + len);

	if (x == NULL)
		return (NULL);
	x->refs = 1;
	x->is_overlapped = false;
	x->location = *location;
	x->bytes.data = x->data;
	x->bytes.len = len;
	return (x);
}

static int
load_bytes(const struct log_handle *use, bool may_wait, struct loaded_extent *x)
{
	ssize_t n;

	n = may_wait ?
	    disk_read(use->fd, x->data, x->bytes.len, x->location.offset) :
	    disk_read_cached(use->fd, x->data, x->bytes.len,
		x->location.offset);
	if (n == -1)
		return (-1);
	if ((size_t)n != x->bytes.len)
		return (disk_damaged());
	return (0);
}

/* Read the first len bytes of an extent, and verify them with check(). */
static int
load(struct logs *logs, const struct index_entry *location, size_t len,
    bool may_wait,
    bool (*check)(struct bk_bytes extent, uint32_t seed,
	const struct index_entry *location),
    struct loaded_extent **loaded)
{
	struct log_handle use;
	struct loaded_extent *x;
	int r, saved;

	if (location->length > EXTENT_LIMIT || len > location->length)
		return (disk_damaged());
	if (logs_acquire(logs, location->log, may_wait, &use) == -1)
		return (-1);
	x = loaded_new(location, len);
	r = x == NULL ? -1 : load_bytes(&use, may_wait, x);
	if (r == 0 && !check(x->bytes, use.seed, location))
		r = disk_damaged();
	saved = errno;
	logs_release(logs, &use);
	if (r == -1) {
		free(x);
		errno = saved;
		return (-1);
	}
	*loaded = x;
	return (0);
}

int
lookup_load(struct logs *logs, const struct index_entry *location,
    bool may_wait, struct loaded_extent **loaded)
{
	return (load(logs, location, location->length, may_wait, extent_check,
	    loaded));
}

int
lookup_load_table(struct logs *logs, const struct index_entry *location,
    struct loaded_extent **loaded)
{
	return (load(logs, location, extent_table_size(location), true,
	    extent_check_table, loaded));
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
report_extent(const struct lookup *l, const struct index_entry *r, int error)
{
	if (report_limit_allow(logs_report_limit(l->logs), r->log, r->offset))
		bk_log(BK_LOG_ERROR,
		    "entry log %08" PRIx32 ": offset %" PRIu32 ": cannot "
		    "read entries of ledger %" PRId64 ": %s",
		    r->log, r->offset, r->ledger_id, error_text(error));
}

static void
report_page(const struct lookup *l, const struct index *file,
    const struct index_damage *damage, int error)
{
	if (report_limit_allow(logs_report_limit(l->logs),
		UINT64_MAX - index_low(file), (uint64_t)damage->low))
		bk_log(BK_LOG_ERROR,
		    "index file %08" PRIx32 "-%08" PRIx32 " in %s: cannot "
		    "read the page for ledgers %" PRId64 " to %" PRId64 ": %s",
		    index_low(file), index_high(file), index_dir(file),
		    damage->low, damage->high, error_text(error));
}

/* Search the candidate extents from one index file, newest first. */
static enum lookup_result
search_extents(struct lookup *l, struct index_entries *locations,
    struct loaded_extent **found)
{
	const struct index_entry *r;

	if (locations->n > 1)
		qsort(locations->items, locations->n, sizeof(*r), newest_first);
	for (size_t i = 0; i < locations->n; i++) {
		r = &locations->items[i];
		if (lookup_load(l->logs, r, l->may_wait, found) == 0) {
			if (extent_find((*found)->bytes, l->entry_id).data !=
			    NULL)
				return (LOOKUP_FOUND);
			loaded_extent_unref(*found);
		} else if (errno == EAGAIN) {
			return (LOOKUP_WOULD_WAIT);
		} else if (errno == ESTALE) {
			/* Compaction replaced this log. If the entry is still
			 * needed, a newer log has it. */
			continue;
		} else if (lookup_is_damage(errno)) {
			report_extent(l, r, errno);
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
	report_page(l, file, &damage, errno);
	index_damage_add(&l->damage, &l->is_damaged, damage.low, damage.high);
	return (LOOKUP_ABSENT);
}

/* Return whether another extent in the first nfiles files may supersede entries
 * of extent r. Return true if the index cannot be read. */
static bool
is_overlapped(const struct lookup *l, size_t nfiles,
    const struct index_entry *r, struct index_entries *locations)
{
	struct index_damage damage;

	locations->n = 0;
	for (size_t i = 0; i < nfiles; i++)
		if (index_find(l->set->files[i], l->ledger_id, r->first,
			r->last, r->log, l->may_wait, locations, &damage) == -1)
			return (true);
	/* The results always include extent `r` itself, so an overlap exists
	 * only if there is a second result. */
	return (locations->n > 1);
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
	if (result == LOOKUP_FOUND)
		(*found)->is_overlapped =
		    is_overlapped(l, i, &(*found)->location, &locations);
	index_entries_fini(&locations);
	return (result);
}

/* Add to `ids` the ids of the entries in extent `newer` that lie in the id
 * range of extent `damaged`. */
static void
add_copies(struct bk_runs *ids, struct logs *logs,
    const struct index_entry *newer, const struct index_entry *damaged)
{
	struct loaded_extent *x;

	if (lookup_load(logs, newer, true, &x) == -1)
		return;
	for (uint32_t i = 0; i < newer->count; i++) {
		int64_t id = extent_id(x->bytes, i);

		if (id >= damaged->first && id <= damaged->last &&
		    bk_runs_add(ids, id, id) != 0)
			break;
	}
	loaded_extent_unref(x);
}

bool
lookup_is_repaired(const struct fileset *set, struct logs *logs,
    const struct index_entry *damaged)
{
	struct index_entries found = {0};
	struct bk_runs ids = {0};
	struct index_damage damage;
	struct loaded_extent *table;
	int64_t copies = 0;
	int saved = errno;

	/* Ignore a failed search. At worst, some newer copies are missed, and
	 * the extent then counts as not repaired. */
	(void)fileset_find(set, damaged->ledger_id, damaged->first,
	    damaged->last, damaged->log, true, &found, &damage);
	for (size_t i = 0; i < found.n; i++)
		if (newest_first(&found.items[i], damaged) < 0)
			add_copies(&ids, logs, &found.items[i], damaged);
	if (lookup_load_table(logs, damaged, &table) == 0) {
		for (uint32_t i = 0; i < damaged->count; i++)
			copies +=
			    bk_runs_contain(&ids, extent_id(table->bytes, i));
		loaded_extent_unref(table);
	} else if (errno == EBADMSG || errno == EIO || errno == ENOENT) {
		for (size_t i = 0; i < ids.n; i++)
			copies += ids.run[i].last - ids.run[i].first + 1;
	}
	bk_runs_fini(&ids);
	index_entries_fini(&found);
	errno = saved;
	return (copies >= damaged->count);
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
	errno = saved;
	return (fault);
}
