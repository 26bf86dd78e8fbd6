/*
 * check.c - implements --check, which verifies all checksums in a bookie's
 * files. It also checks that every live extent in the index is intact in its
 * entry log, and that the files match the manifest.
 */
#include "bk-bookied/offline/offline.h"

#include "base/file/dir.h"
#include "base/log/log.h"
#include "base/xalloc.h"
#include "bk-bookied/cluster/identity/cookiefile.h"
#include "bk-bookied/cluster/identity/layout.h"
#include "bk-bookied/files/entrylog.h"
#include "bk-bookied/files/lookup.h"
#include "bk-bookied/files/walk.h"
#include "bk-bookied/io/disk.h"
#include "bk-bookied/io/filenames.h"
#include "bk-bookied/jobs/verify.h"
#include "bk-bookied/journal/segment.h"
#include "bk-bookied/offline/inspect.h"
#include "bk-bookied/table/tombstones.h"

#include <errno.h>
#include <inttypes.h>
#include <limits.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <sysexits.h>

/* An entry log whose sequential scan failed. The error is logged only after the
 * log's extents are checked, because the damaged entries may have intact, newer
 * copies. */
struct bad_log {
	const char *dir;
	uint32_t number;
	uint64_t offset;
	int error;
	bool is_shortened; /* The file is shorter than the manifest says. */
	/* The manifest marks the log as damaged, so its index may be
	 * incomplete. */
	bool is_preserved;
};

struct check {
	struct bad_log *bad_logs;
	size_t nbad_logs;
	/* The damaged extents whose entries have intact, newer copies, so that
	 * no data is lost. */
	struct index_entries repaired;
	struct logs *logs;
	struct index **files;
	size_t nfiles;
	struct tombstones tombstones; /* The ledgers that were ever deleted. */
	int status;
};

static void
report_damage(struct check *c, const char *dir, const char *name, uint64_t at,
    const char *why)
{
	bk_log(BK_LOG_ERROR, "%s/%s: offset %" PRIu64 ": %s", dir, name, at,
	    why);
	c->status = 1;
}

static const char *
error_text(int error)
{
	return (error == EBADMSG ? "damaged" : strerror(error));
}

static void
add_bad_log(struct check *c, struct bad_log log)
{
	XARRAY_GROW(c->bad_logs, c->nbad_logs);
	c->bad_logs[c->nbad_logs++] = log;
}

/* The scan of an entry log stopped at a damaged extent. Continue it, skipping
 * each damaged extent whose entries have intact, newer copies. Return whether
 * the log has any other damage, and if so store its offset and errno in
 * *log. */
static bool
has_other_damage(const struct check *c, struct bad_log *log)
{
	for (size_t i = 0; i < c->repaired.n; i++) {
		const struct index_entry *r = &c->repaired.items[i];
		struct entrylog_scan scan = {.offset = log->offset + r->length};

		if (r->log != log->number || r->offset != log->offset)
			continue;
		if (entrylog_scan_file(log->dir, log->number, &scan) == 0)
			return (false);
		log->offset = scan.offset;
		log->error = errno;
	}
	return (true);
}

/*
 * Return true if both of these conditions hold:
 *
 * - The entry log is truncated or has no valid header.
 * - Some of its lost extents have intact, newer copies.
 *
 * The caller then does not report the whole file as damaged. check_extents()
 * has already reported each lost extent that has no copy.
 */
static bool
is_cut_off_and_repaired(const struct check *c, const struct bad_log *log)
{
	for (size_t i = 0; !log->is_preserved && i < c->repaired.n; i++)
		if (c->repaired.items[i].log == log->number &&
		    lookup_log_fault(c->logs, &c->repaired.items[i]) != NULL)
			return (true);
	return (false);
}

static void
compare_with_record(struct bad_log *log, const struct manifest_file *f)
{
	char path[PATH_MAX], name[FILENAME_SIZE];
	struct stat st;

	filename_log(name, log->number);
	log->is_preserved = f->is_damaged;
	log->is_shortened = disk_path(path, log->dir, name) == 0 &&
	    stat(path, &st) == 0 && st.st_size < (off_t)f->size;
}

/* Compare each damaged log with its record in the manifest. An unreadable
 * manifest is ignored here, because check_listed() reports it. */
static void
compare_with_manifest(struct check *c, const char *dir)
{
	struct manifest *m = manifest_open(dir);
	struct manifest_file f = {0};

	while (manifest_next(m, &f))
		for (size_t i = 0; i < c->nbad_logs; i++)
			if (f.kind == MANIFEST_LOG &&
			    f.number == c->bad_logs[i].number)
				compare_with_record(&c->bad_logs[i], &f);
	manifest_close(m);
}

static void
report_bad_logs(struct check *c)
{
	char name[NAME_MAX + 1];

	index_entries_sort_by_offset(&c->repaired);
	for (size_t i = 0; i < c->nbad_logs; i++) {
		struct bad_log *log = &c->bad_logs[i];

		filename_log(name, log->number);
		if (is_cut_off_and_repaired(c, log) ||
		    !has_other_damage(c, log))
			continue;
		report_damage(c, log->dir, name, log->offset,
		    log->is_shortened && log->error == EBADMSG ?
			"the entry log is damaged: the file is truncated" :
			error_text(log->error));
	}
}

static void
check_log(struct check *c, const char *dir, uint32_t number)
{
	struct entrylog_scan scan = {0};

	if (entrylog_scan_file(dir, number, &scan) == -1)
		add_bad_log(c,
		    (struct bad_log){.dir = dir,
			.number = number,
			.offset = scan.offset,
			.error = errno});
	logs_add(c->logs, dir, number, 0);
}

static void
check_index(struct check *c, const char *dir, const char *name, uint32_t low,
    uint32_t high)
{
	struct index *ix = index_open(dir, low, high);
	const uint32_t *replaced;
	uint32_t page = 0;
	size_t n;

	if (ix == NULL || index_check(ix, 0, UINT32_MAX, &page) == -1) {
		report_damage(c, dir, name, (uint64_t)page * 4096,
		    error_text(errno));
		index_unref(ix);
		return;
	}
	replaced = index_replaced(ix, &n);
	for (size_t i = 0; i < n; i++)
		logs_mark_replaced(c->logs, replaced[i]);
	XARRAY_GROW(c->files, c->nfiles);
	c->files[c->nfiles++] = ix;
}

static void
check_name(struct check *c, const char *dir, const char *name)
{
	struct inspect quiet = {.row = NULL};
	uint32_t low, high;
	uint64_t epoch;

	if (filename_is_log(name, &low))
		check_log(c, dir, low);
	else if (filename_is_index(name, &low, &high))
		check_index(c, dir, name, low, high);
	else if (segment_is_name(name, &epoch) &&
	    inspect_journal(&quiet, dir, epoch) != EX_OK)
		c->status = 1;
}

static void
check_dir(struct check *c, const char *dir)
{
	DIR *d = opendir(dir);
	const char *name;
	int r = -1;

	while (d != NULL && (r = bk_dir_next(d, &name)) == 1)
		check_name(c, dir, name);
	if (r == -1) {
		bk_log(BK_LOG_ERROR, "%s: %s", dir, strerror(errno));
		c->status = EX_NOINPUT;
	}
	if (d != NULL)
		(void)closedir(d);
}

/* Functions that compare the index with the entry logs. */

static int
read_tombstones(struct check *c)
{
	struct walk *w = walk_new(c->files, c->nfiles, INDEX_STATES);
	struct ledger_state state;
	struct bk_bytes encoded;
	struct tombstone tombstone;
	int r = -1;

	while ((r = walk_state(w, &state, &encoded)) == 1) {
		tombstone = (struct tombstone){.ledger_id = state.ledger_id,
		    .min_log = state.min_log};
		if (state.min_log > 0)
			tombstones_add(&c->tombstones, &tombstone);
	}
	walk_free(w);
	tombstones_sort(&c->tombstones);
	return (r);
}

static void
check_extent(struct check *c, const struct fileset *set,
    const struct index_entry *r)
{
	struct loaded_extent *x;
	const char *fault = NULL;

	if (tombstones_hide(&c->tombstones, r->ledger_id, r->log) ||
	    logs_is_replaced(c->logs, r->log))
		return;
	if (loaded_extent_read(c->logs, r, true, &x) == 0) {
		loaded_extent_unref(x);
		return;
	}
	if (lookup_is_repaired(set, c->logs, r)) {
		index_entries_add(&c->repaired, r);
		return;
	}
	if (errno == ENOENT)
		fault = "the file is missing";
	else if (errno == EBADMSG)
		fault = lookup_log_fault(c->logs, r);
	bk_log(BK_LOG_ERROR,
	    "ledger %" PRId64 " entries %" PRId64 " to %" PRId64 ": entry log "
	    "%08" PRIx32 ": offset %" PRIu32 ": %s",
	    r->ledger_id, r->first, r->last, r->log, r->offset,
	    fault != NULL ? fault : error_text(errno));
	c->status = 1;
}

static int
check_extents(struct check *c)
{
	struct walk *w = walk_new(c->files, c->nfiles, INDEX_ENTRIES);
	struct fileset *set = fileset_new(c->files, c->nfiles);
	struct index_entry location;
	int r = -1;

	while ((r = walk_entry(w, &location)) == 1)
		check_extent(c, set, &location);
	fileset_unref(set);
	walk_free(w);
	return (r);
}

static void
check_index_against_logs(struct check *c)
{
	index_sort(c->files, c->nfiles);
	if (read_tombstones(c) == -1 || check_extents(c) == -1) {
		bk_log(BK_LOG_ERROR, "cannot read the index files: %s",
		    error_text(errno));
		c->status = 1;
	}
}

static void
check_cookie(struct check *c, const char *dir)
{
	struct cookiefile f;
	enum bk_status status = cookiefile_read(dir, &f);

	if (status != BK_OK || !f.exists) {
		bk_log(BK_LOG_ERROR,
		    "%s/current/VERSION: %s; check that the disk is mounted, or start the bookie once with --accept-damage",
		    dir,
		    status == BK_OK ? "the file is missing" :
			status == BK_ECONFIG ?
				      "the file is corrupt or truncated" :
				      strerror(errno));
		c->status = 1;
	}
	cookiefile_fini(&f);
}

/* Report an error if entry log `log` is in the manifest but has no index file.
 * A crash cannot cause that, because the index is written before the manifest
 * is updated. */
static void
check_indexed(struct check *c, const char *dir, uint32_t log)
{
	if (logs_is_replaced(c->logs, log))
		return;
	for (size_t i = 0; i < c->nfiles; i++)
		if (index_low(c->files[i]) <= log &&
		    log <= index_high(c->files[i]))
			return;
	bk_log(BK_LOG_ERROR,
	    "%s/%08" PRIx32 ".log: its index is missing or damaged; start the "
	    "bookie to rebuild the index",
	    dir, log);
	c->status = 1;
}

/* Return whether `f` is an entry log with a damaged extent whose entries have
 * intact, newer copies. The caller does not report such a file as a whole,
 * because check_extents() has already reported each extent that has no copy. */
static bool
has_repairs(const struct check *c, const struct manifest_file *f)
{
	if (c == NULL || f->kind != MANIFEST_LOG)
		return (false);
	for (size_t i = 0; i < c->repaired.n; i++)
		if (c->repaired.items[i].log == f->number)
			return (true);
	return (false);
}

/* Check each file that the manifest lists. Unless `c` is NULL, also check that
 * each entry log has an index. */
static int
check_listed(const struct paths *p, struct check *c)
{
	struct verify v = {.data = p->data_current,
	    .ndata = p->ndata,
	    .journal = p->journal_current,
	    .njournal = p->njournal};
	struct manifest_file f = {0};
	struct manifest *m;
	int status = EX_OK;

	if (verify_open(&v, &m) != BK_OK) {
		bk_log(BK_LOG_ERROR, "%s", v.why);
		return (1);
	}
	while (manifest_next(m, &f))
		if (verify_file(&v, &f) != BK_OK && !has_repairs(c, &f)) {
			bk_log(BK_LOG_ERROR, "%s", v.why);
			status = 1;
		} else if (c != NULL && f.kind == MANIFEST_LOG) {
			check_indexed(c, verify_dir(&v, &f),
			    (uint32_t)f.number);
		}
	manifest_close(m);
	return (status);
}

int
check_manifest(const struct paths *p)
{
	return (check_listed(p, NULL));
}

int
check_run(const struct paths *p)
{
	struct check c = {.logs = logs_new(LOGS_OPEN_MAX)};

	for (size_t i = 0; i < p->ndata; i++)
		check_dir(&c, p->data_current[i]);
	for (size_t i = 0; i < p->njournal; i++)
		if (!paths_is_data(p, p->journal[i]))
			check_dir(&c, p->journal_current[i]);
	check_index_against_logs(&c);
	compare_with_manifest(&c, p->data_current[0]);
	report_bad_logs(&c);
	for (size_t i = 0; c.status != EX_NOINPUT && i < p->ndata; i++)
		check_cookie(&c, p->data[i]);
	for (size_t i = 0; c.status != EX_NOINPUT && i < p->njournal; i++)
		if (!paths_is_data(p, p->journal[i]) &&
		    !layout_is_split_off(p, p->journal[i]))
			check_cookie(&c, p->journal[i]);
	if (c.status != EX_NOINPUT && layout_check_together(p) != BK_OK)
		c.status = 1;
	if (c.status != EX_NOINPUT && check_listed(p, &c) != EX_OK)
		c.status = 1;
	for (size_t i = 0; i < c.nfiles; i++)
		index_unref(c.files[i]);
	free(c.files);
	free(c.bad_logs);
	index_entries_fini(&c.repaired);
	tombstones_fini(&c.tombstones);
	logs_free(c.logs);
	return (c.status);
}
