/*
 * inventory.c - finds and restores the files that another program has deleted,
 * replaced or truncated.
 *
 * An entry log normally costs one stat(2) per pass. Its header is read again
 * only if the result differs from that of the previous pass. An error that does
 * not prove a loss, such as a lack of descriptors, is left to the next pass.
 */
#include "bk-bookied/jobs/inventory.h"

#include "base/log/log.h"
#include "base/xalloc.h"
#include "bk-bookied/files/entrylog.h"
#include "bk-bookied/files/lookup.h"
#include "bk-bookied/files/walk.h"
#include "bk-bookied/io/disk.h"
#include "bk-bookied/io/filenames.h"
#include "bk-bookied/io/manifest.h"
#include "bk-bookied/io/presence.h"

#include <fcntl.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>
#include <sys/stat.h>

#define STEP_FILES 512
#define COOKIE_MAX 65536

/* What a pass saw of an entry log. Only `log` is set if the file was missing. */
struct stamp {
	uint64_t log, inode, size, modified;
};

/* An entry log of which only the first `intact` bytes are left. */
struct loss {
	uint32_t log, intact;
};

struct inventory {
	char *const *dirs;
	size_t ndirs;
	struct manifest *manifest;
	struct logs *logs;
	struct bk_buf *cookies;  /* One for each directory; may be empty. */
	struct manifest_file at; /* The record that the pass checked last. */
	struct stamp *stamps;    /* Indexed by the slot in the manifest. */
	size_t nstamps, stamps_cap;
	struct loss *losses;
	size_t nlosses, losses_cap;
	struct inventory_faults faults, last_faults;
};

/* Log the result `r` of an attempt to restore a file. A failure is repeated in
 * every pass, so it is logged only if the previous pass had none. */
static void
report_restore(struct inventory *v, const char *dir, const char *name, int r)
{
	v->faults.unrestored += r == -1;
	if (r == 0)
		bk_log(BK_LOG_WARNING,
		    "%s/%s: the file was deleted, replaced or truncated while "
		    "the bookie was running; restored it",
		    dir, name);
	else if (v->last_faults.unrestored == 0)
		bk_log(BK_LOG_ERROR,
		    "%s/%s: the file was deleted, replaced or truncated, and "
		    "cannot be restored: %s; keep the bookie running and "
		    "correct that error",
		    dir, name, strerror(errno));
}

/* Functions that check the cookies, the manifest and the index files. */

/* Append the directory's cookie, if it has one, to `out`. */
static int
read_cookie(const char *dir, struct bk_buf *out)
{
	char path[PATH_MAX];
	uint8_t text[COOKIE_MAX];
	ssize_t n;
	int fd;

	if (disk_path(path, dir, FILENAME_COOKIE) == -1 ||
	    (fd = disk_open(path, O_RDONLY | O_NONBLOCK, 0)) == -1)
		return (errno == ENOENT ? 0 : -1);
	n = disk_read(fd, text, sizeof(text), 0);
	disk_close(fd);
	if (n <= 0)
		return ((int)n);
	xbuf_put(out, text, (size_t)n);
	return (0);
}

static void
check_cookie(struct inventory *v, const char *dir, struct bk_bytes expected)
{
	struct bk_buf found = {0};

	if (expected.len > 0 && read_cookie(dir, &found) == 0 &&
	    !bk_bytes_equal(bk_buf_content(&found), expected))
		report_restore(v, dir, FILENAME_COOKIE,
		    presence_write(-1, dir, FILENAME_COOKIE, expected));
	bk_buf_fini(&found);
}

static void
check_index(struct inventory *v, const struct index *ix)
{
	char name[FILENAME_SIZE];

	filename_index(name, index_low(ix), index_high(ix));
	if (index_is_overwritten(ix)) {
		v->faults.overwritten++;
		if (v->last_faults.overwritten == 0)
			bk_log(BK_LOG_ERROR,
			    "%s/%s: the file was truncated or overwritten; "
			    "restart the bookie to rebuild the index",
			    index_dir(ix), name);
	} else if (index_is_lost(ix))
		report_restore(v, index_dir(ix), name, index_restore(ix));
}

static void
check_small_files(struct inventory *v, const struct fileset *set)
{
	for (size_t i = 0; i < v->ndirs; i++)
		check_cookie(v, v->dirs[i], bk_buf_content(&v->cookies[i]));
	if (manifest_is_lost(v->manifest, v->dirs[0]))
		report_restore(v, v->dirs[0], FILENAME_MANIFEST,
		    manifest_restore(v->manifest, v->dirs[0]));
	for (size_t i = 0; i < set->n; i++)
		check_index(v, set->files[i]);
}

/* Functions that check the entry logs. */

/* Return how many bytes of the log `f` the file `fd` has, which is 0 if it is
 * another file. Return -1 if that is unknown. */
static int64_t
intact_bytes(int fd, const struct manifest_file *f)
{
	struct stat st;
	uint32_t seed;

	if (fstat(fd, &st) == -1)
		return (-1);
	/* The header of a log that was already damaged proves nothing. */
	if (f->is_damaged)
		return (MIN(st.st_size, (int64_t)f->size));
	if (entrylog_read_header(fd, (uint32_t)f->number, &seed) == -1)
		return (lookup_is_damage(errno) ? 0 : -1);
	return (seed == f->seed ? MIN(st.st_size, (int64_t)f->size) : 0);
}

static int64_t
intact_bytes_at(const char *path, const struct manifest_file *f)
{
	int fd = disk_open(path, O_RDONLY | O_NONBLOCK, 0);
	int64_t n;

	if (fd == -1)
		return (errno == ENOENT ? 0 : -1);
	n = intact_bytes(fd, f);
	disk_close(fd);
	return (n);
}

/* Restore the log from its open descriptor, or try to. Return false if there is
 * no descriptor that has the whole log. */
static bool
rescue_log(struct inventory *v, const char *dir, const char *name)
{
	struct log_handle use;
	bool is_whole;

	if (!logs_acquire_open(v->logs, (uint32_t)v->at.number, &use))
		return (false);
	is_whole = intact_bytes(use.fd, &v->at) == v->at.size;
	if (is_whole)
		report_restore(v, dir, name,
		    presence_copy(use.fd, dir, name, v->at.size));
	logs_release(v->logs, &use);
	return (is_whole);
}

static void
note_loss(struct inventory *v, const char *path, int64_t intact)
{
	XARRAY_RESERVE(v->losses, v->losses_cap, v->nlosses + 1);
	v->losses[v->nlosses++] =
	    (struct loss){(uint32_t)v->at.number, (uint32_t)intact};
	damage_note_log(logs_damage(v->logs), (uint32_t)v->at.number);
	bk_log(BK_LOG_ERROR,
	    "%s: the entry log was deleted, replaced or truncated; unless its "
	    "ledgers are already repaired, run 'bk-ledger replicate'",
	    path);
}

static int
take_stamp(const char *path, uint64_t log, struct stamp *stamp)
{
	struct stat st;

	*stamp = (struct stamp){.log = log};
	if (stat(path, &st) == -1)
		return (errno == ENOENT ? 0 : -1);
	stamp->inode = st.st_ino;
	stamp->size = (uint64_t)st.st_size;
	stamp->modified = (uint64_t)st.st_ctim.tv_sec * 1000000000 +
	    (uint64_t)st.st_ctim.tv_nsec;
	return (0);
}

/* Return the previous stamp of the log v->at. */
static struct stamp *
previous_stamp(struct inventory *v)
{
	size_t slot = v->at.slot;

	XARRAY_RESERVE(v->stamps, v->stamps_cap, slot + 1);
	while (v->nstamps <= slot)
		v->stamps[v->nstamps++] = (struct stamp){0};
	return (&v->stamps[slot]);
}

/* Check the log v->at. Return true if that included an attempt to copy it. */
static bool
check_log(struct inventory *v)
{
	uint32_t number = (uint32_t)v->at.number;
	const char *dir = logs_dir(v->logs, number);
	struct stamp now, *previous = previous_stamp(v);
	char path[PATH_MAX], name[FILENAME_SIZE];
	int64_t intact;

	filename_log(name, number);
	if (dir == NULL || disk_path(path, dir, name) == -1 ||
	    take_stamp(path, number, &now) == -1 ||
	    memcmp(&now, previous, sizeof(now)) == 0 ||
	    (intact = intact_bytes_at(path, &v->at)) == -1)
		return (false);
	if (intact < v->at.size && rescue_log(v, dir, name))
		return (true);
	if (intact < v->at.size)
		note_loss(v, path, intact);
	/* A descriptor may still refer to an earlier file of this name. */
	if (intact < v->at.size ||
	    (previous->log == number && previous->inode != now.inode))
		logs_close_idle(v->logs, number);
	*previous = now;
	return (false);
}

bool
inventory_step(struct inventory *v, const struct fileset *set)
{
	for (int i = 0; i < STEP_FILES; i++) {
		if (!manifest_next(v->manifest, &v->at)) {
			check_small_files(v, set);
			v->last_faults = v->faults;
			v->faults = (struct inventory_faults){0};
			v->at = (struct manifest_file){0};
			return (true);
		}
		if (v->at.kind == MANIFEST_LOG && check_log(v))
			break;
	}
	return (false);
}

struct inventory_faults
inventory_faults(const struct inventory *v)
{
	return (v->last_faults);
}

/* Functions that find the ledgers that the lost entry logs affect. */

bool
inventory_has_losses(const struct inventory *v)
{
	return (v->nlosses > 0);
}

static int
by_log(const void *a, const void *b)
{
	const struct loss *x = a, *y = b;

	return (x->log < y->log ? -1 : x->log > y->log);
}

static bool
is_lost(const struct inventory *v, const struct index_entry *x)
{
	const struct loss key = {.log = x->log};
	const struct loss *loss =
	    bsearch(&key, v->losses, v->nlosses, sizeof(key), by_log);

	return (loss != NULL &&
	    (uint64_t)x->offset + x->length > loss->intact &&
	    !logs_is_replaced(v->logs, x->log));
}

static void
add_ledger(struct inventory_ledgers *found, int64_t id)
{
	XARRAY_RESERVE(found->ids, found->cap, found->n + 1);
	found->ids[found->n++] = id;
}

int
inventory_assess(struct inventory *v, const struct fileset *set,
    const struct tombstones *tombstones, struct pause pause,
    struct inventory_ledgers *found)
{
	struct walk *w = walk_new(set->files, set->n, INDEX_ENTRIES);
	struct index_entry x;
	int r = 0, error;

	qsort(v->losses, v->nlosses, sizeof(*v->losses), by_log);
	while (r == 0 && (r = walk_entry(w, &x)) == 1) {
		r = pause_after_item(&pause);
		if (r == 0 &&
		    (found->n == 0 ||
			found->ids[found->n - 1] != x.ledger_id) &&
		    is_lost(v, &x) &&
		    !tombstones_hide(tombstones, x.ledger_id, x.log) &&
		    !lookup_is_repaired(set, v->logs, &x))
			add_ledger(found, x.ledger_id);
	}
	error = errno;
	walk_free(w);
	if (r == 0 || lookup_is_damage(error))
		v->nlosses = 0;
	errno = error;
	return (r);
}

struct inventory *
inventory_new(char *const *dirs, size_t ndirs, struct manifest *manifest,
    struct logs *logs)
{
	struct inventory *v = xmalloc(sizeof(*v));
	int r = 0;

	*v = (struct inventory){.dirs = dirs,
	    .ndirs = ndirs,
	    .manifest = manifest,
	    .logs = logs,
	    .cookies = xcalloc(ndirs, sizeof(*v->cookies))};
	for (size_t i = 0; r == 0 && i < ndirs; i++)
		r = read_cookie(dirs[i], &v->cookies[i]);
	if (r == 0)
		return (v);
	inventory_free(v);
	return (NULL);
}

void
inventory_free(struct inventory *v)
{
	if (v == NULL)
		return;
	for (size_t i = 0; v->cookies != NULL && i < v->ndirs; i++)
		bk_buf_fini(&v->cookies[i]);
	free(v->cookies);
	free(v->stamps);
	free(v->losses);
	free(v);
}
