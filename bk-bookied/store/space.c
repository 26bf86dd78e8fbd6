/*
 * space.c - locks directories and checks their disk usage periodically.
 *
 * A directory becomes full when its file system's usage reaches `high_mark`
 * (--disk-full) or a write fails with ENOSPC. It stays full until the usage is
 * below `low_mark` (--disk-resume).
 *
 * The output of a compaction does not count until its input is removed. A disk
 * between the two marks would otherwise become full for a moment, and stay so.
 */
#include "bk-bookied/store/space.h"

#include "base/log/log.h"
#include "base/xalloc.h"
#include "bk-bookied/io/dirlock.h"
#include "bk-bookied/io/disk.h"
#include "bk-bookied/io/filenames.h"
#include "bk-bookied/journal/segment.h"
#include "env/env.h"

#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>
#include <sys/stat.h>
#include <sys/statvfs.h>
#include <time.h>
#include <unistd.h>

#define CHECK_INTERVAL (2 * BK_SECOND)
/* The ballast file reserves disk space for compaction, which must copy the live
 * part of an entry log before it can delete the log. On a disk with less than
 * ROOMY bytes free, the ballast file's size is at least the maximum size of a
 * memtable flush divided by BALLAST_SHARE. */
#define ROOMY (UINT64_C(4) << 30)
#define BALLAST_SHARE 3
/* A disk counts as nearly full if this many more memtable flushes would raise
 * its usage to the --disk-resume threshold (`low_mark`). */
#define TIGHT_FLUSHES 4
/* Disks whose usage is within this fraction of the lowest share the load. */
#define USAGE_TOLERANCE 0.05

struct dir_state {
	const char *dir;
	/* The descriptor that holds the lock on the directory. It is -1 if the
	 * same directory is configured twice and an earlier element holds the
	 * lock. */
	int lock;
	dev_t device;
	bool is_full;
	/* Size of the ballast file, which reserves disk space, or 0 if there is
	 * no such file. */
	uint64_t ballast;
	/* If the ballast file was deleted to free disk space and has not been
	 * recreated yet, this is its former size. */
	uint64_t released;
	uint64_t total, avail, reserved;
	/* Fraction of the disk in use, ignoring the blocks reserved for
	 * root. */
	double usage;
};

struct space {
	struct bk_timer *timer;
	/* The data directories, followed by the journal directories. */
	struct dir_state *dirs;
	size_t ndirs, ndata;
	size_t ballast_bytes, flush_bytes;
	double high_mark, low_mark;
	size_t next_dir;
	/* The directory and the number of a compaction's output, or NULL. */
	const struct dir_state *copy_dir;
	uint32_t copy_log;
	bool is_readonly;
	char why[512];
	void (*checked)(void *arg);
	void *arg;
};

/* Functions that set up the directories. */

static bool
is_same_dir(const struct dir_state *a, const struct dir_state *b)
{
	struct stat x, y;

	return (stat(a->dir, &x) == 0 && stat(b->dir, &y) == 0 &&
	    x.st_dev == y.st_dev && x.st_ino == y.st_ino);
}

static enum bk_status
open_dir(struct space *sp, struct dir_state *p, char *why, size_t why_size)
{
	struct stat st;

	if ((mkdir(p->dir, 0700) == -1 && errno != EEXIST) ||
	    stat(p->dir, &st) == -1) {
		(void)snprintf(why, why_size, "%s: %s", p->dir,
		    strerror(errno));
		return (BK_ESYS);
	}
	p->device = st.st_dev;
	for (struct dir_state *q = sp->dirs; q < p; q++)
		if (is_same_dir(p, q))
			return (BK_OK);
	return (dirlock_take(p->dir, &p->lock, why, why_size));
}

/* Functions that monitor the disk usage. */

static int
read_usage(struct dir_state *p)
{
	struct statvfs v;
	uint64_t used;

	if (statvfs(p->dir, &v) == -1)
		return (-1);
	used = (uint64_t)(v.f_blocks - v.f_bfree) * v.f_frsize;
	p->total = (uint64_t)v.f_blocks * v.f_frsize;
	p->avail = (uint64_t)v.f_bavail * v.f_frsize;
	p->reserved = p->total - MIN(used + p->avail, p->total);
	p->usage =
	    used + p->avail == 0 ? 0 : (double)used / (double)(used + p->avail);
	return (0);
}

static void
drop_ballast(struct dir_state *p)
{
	if (p->ballast == 0)
		return;
	p->released = p->ballast;
	p->ballast = 0;
	if (disk_remove(p->dir, FILENAME_BALLAST) == -1)
		bk_log(BK_LOG_WARNING,
		    "%s/%s: disk full, and cannot remove the ballast file to "
		    "free its reserved space: %s",
		    p->dir, FILENAME_BALLAST, strerror(errno));
	else
		bk_log(BK_LOG_WARNING,
		    "%s: disk full; removed the ballast file to free its "
		    "reserved space",
		    p->dir);
}

/* Return the maximum number of bytes that one memtable flush is expected to
 * write to a directory. */
static uint64_t
flush_size(const struct space *sp, const struct dir_state *p)
{
	return (MIN(sp->flush_bytes, p->total / 8));
}

static uint64_t
ballast_size(const struct space *sp, const struct dir_state *p)
{
	if (sp->ballast_bytes == 0 || p->avail + p->ballast >= ROOMY)
		return (sp->ballast_bytes);
	return (MAX(sp->ballast_bytes, flush_size(sp, p) / BALLAST_SHARE));
}

/* Reuse the ballast file (reserved disk space) that an earlier run left, unless
 * it is too large. */
static void
find_ballast(const struct space *sp, struct dir_state *p)
{
	char path[PATH_MAX];
	struct stat st;

	if (disk_path(path, p->dir, FILENAME_BALLAST) == -1 ||
	    stat(path, &st) == -1 || read_usage(p) == -1)
		return;
	if ((uint64_t)st.st_size <= ballast_size(sp, p))
		p->ballast = (uint64_t)st.st_size;
	else
		(void)unlink(path);
}

/* Create or enlarge the ballast file, which reserves disk space. Errors are
 * ignored, because the bookie can run without that reserve. */
static void
make_ballast(const struct space *sp, struct dir_state *p)
{
	uint64_t size = ballast_size(sp, p);
	char path[PATH_MAX];
	int fd;

	if (p->ballast >= size || p->avail < 2 * size ||
	    disk_path(path, p->dir, FILENAME_BALLAST) == -1)
		return;
	fd = disk_open(path, O_WRONLY | O_CREAT, 0600);
	if (fd == -1)
		return;
	if (posix_fallocate(fd, 0, (off_t)size) == 0) {
		p->ballast = size;
		p->released = 0;
	} else if (p->ballast == 0) {
		(void)unlink(path);
	}
	disk_close(fd);
}

/*
 * Return whether a full directory can be written to again. Its usage must be
 * below `low_mark`, and it needs room for one flush. If the ballast file was
 * deleted to free space, its size counts as used, so that the deletion alone
 * does not make the bookie writable.
 */
static bool
has_space(const struct space *sp, const struct dir_state *p)
{
	double share =
	    p->total > 0 ? (double)p->released / (double)p->total : 0;

	return (p->usage + share < sp->low_mark &&
	    p->avail > flush_size(sp, p) + p->released);
}

/* Return the size of a file, or 0 if it does not exist. */
static uint64_t
file_size(const char *dir, const char *name)
{
	char path[PATH_MAX];
	struct stat st;

	if (disk_path(path, dir, name) == -1 || stat(path, &st) == -1)
		return (0);
	return ((uint64_t)st.st_size);
}

/* Return the size of an entry log that may still have its temporary name. */
static uint64_t
log_size(const char *dir, uint32_t number)
{
	char name[FILENAME_SIZE], temporary[FILENAME_SIZE];
	uint64_t size;

	filename_log(name, number);
	filename_temporary(temporary, name);
	/* Another thread renames the file, so the order matters. */
	size = file_size(dir, temporary);
	return (size > 0 ? size : file_size(dir, name));
}

/* Return the part of p->usage that the output of a compaction takes. */
static double
copy_usage(const struct space *sp, const struct dir_state *p)
{
	if (sp->copy_dir == NULL || sp->copy_dir->device != p->device ||
	    p->avail == 0)
		return (0);
	return ((double)log_size(sp->copy_dir->dir, sp->copy_log) /
	    (double)p->avail * (1 - p->usage));
}

static void
update_full(struct space *sp, struct dir_state *p)
{
	if (read_usage(p) == -1)
		return;
	if (p->usage - copy_usage(sp, p) >= sp->high_mark)
		p->is_full = true;
	else if (has_space(sp, p))
		p->is_full = false;
	if (!p->is_full)
		make_ballast(sp, p);
}

/* Update sp->is_readonly and the message that explains it. The bookie is
 * read-only while all data directories are full. */
static void
update_mode(struct space *sp)
{
	const struct dir_state *last = &sp->dirs[sp->ndata - 1];
	bool is_readonly = true;

	for (size_t i = 0; i < sp->ndata; i++)
		is_readonly = is_readonly && sp->dirs[i].is_full;
	if (is_readonly == sp->is_readonly)
		return;
	sp->is_readonly = is_readonly;
	if (is_readonly)
		(void)snprintf(sp->why, sizeof(sp->why),
		    "%s: disk %.1f %% used, writable again below %.1f %%",
		    last->dir, last->usage * 100, sp->low_mark * 100);
	else
		(void)snprintf(sp->why, sizeof(sp->why),
		    "%s: disk space is available again, disk %.1f %% used",
		    last->dir, last->usage * 100);
}

static void
check_usage(void *arg)
{
	struct space *sp = arg;

	for (size_t i = 0; i < sp->ndata; i++)
		update_full(sp, &sp->dirs[i]);
	update_mode(sp);
	bk_timer_set(sp->timer, CHECK_INTERVAL);
	sp->checked(sp->arg);
}

static enum bk_status
open_dirs(struct space *sp, const struct space_config *c, char *why,
    size_t why_size)
{
	enum bk_status status = BK_OK;
	struct dir_state *p;

	for (size_t i = 0; status == BK_OK && i < sp->ndirs; i++) {
		p = &sp->dirs[i];
		p->dir = i < sp->ndata ? c->ledger_dirs[i] :
					 c->journal_dirs[i - sp->ndata];
		p->lock = -1;
		status = open_dir(sp, p, why, why_size);
		if (status == BK_OK && i < sp->ndata)
			find_ballast(sp, p);
	}
	return (status);
}

enum bk_status
space_open(struct bk_loop *loop, const struct space_config *c,
    void (*checked)(void *arg), void *arg, struct space **space, char *why,
    size_t why_size)
{
	struct space *sp = xcalloc(1, sizeof(*sp));
	enum bk_status status;

	sp->ndata = c->nledger_dirs;
	sp->ndirs = c->nledger_dirs + c->njournal_dirs;
	sp->dirs = xcalloc(sp->ndirs, sizeof(*sp->dirs));
	sp->timer = xnonnull(bk_timer_new(loop, check_usage, sp));
	sp->ballast_bytes = c->ballast_bytes;
	sp->flush_bytes = c->flush_bytes;
	sp->high_mark = c->high_mark;
	sp->low_mark = c->low_mark;
	sp->checked = checked;
	sp->arg = arg;
	status = open_dirs(sp, c, why, why_size);
	if (status != BK_OK) {
		space_close(sp);
		return (status);
	}
	check_usage(sp);
	*space = sp;
	return (BK_OK);
}

void
space_close(struct space *sp)
{
	if (sp == NULL)
		return;
	for (size_t i = 0; i < sp->ndirs; i++)
		if (sp->dirs[i].dir != NULL)
			dirlock_release(sp->dirs[i].lock);
	bk_timer_free(sp->timer);
	free(sp->dirs);
	free(sp);
}

size_t
space_ndirs(const struct space *sp)
{
	return (sp->ndata);
}

const char *
space_dir(const struct space *sp, size_t i)
{
	return (sp->dirs[i].dir);
}

uint64_t
space_device(const struct space *sp, size_t i)
{
	return (sp->dirs[i].device);
}

const char *
space_roomiest(const struct space *sp)
{
	const struct dir_state *best = &sp->dirs[0];

	for (size_t i = 1; i < sp->ndata; i++)
		if (sp->dirs[i].avail > best->avail)
			best = &sp->dirs[i];
	return (best->dir);
}

const char *
space_choose(struct space *sp)
{
	struct dir_state *p;
	double lowest = 1;

	/* A fast writer changes the usage a lot between two periodic checks. */
	for (p = sp->dirs; sp->ndata > 1 && p < sp->dirs + sp->ndata; p++)
		if (!p->is_full && read_usage(p) == 0)
			lowest = MIN(lowest, p->usage);
	for (size_t i = 0; i < sp->ndata; i++) {
		p = &sp->dirs[(sp->next_dir + i) % sp->ndata];
		if (!p->is_full && p->usage <= lowest + USAGE_TOLERANCE) {
			sp->next_dir += i + 1;
			return (p->dir);
		}
	}
	return (space_roomiest(sp));
}

/* Return the disk usage record of `dir`, which must be a data directory. */
static struct dir_state *
find_dir(const struct space *sp, const char *dir)
{
	size_t i = 0;

	while (i + 1 < sp->ndata && strcmp(sp->dirs[i].dir, dir) != 0)
		i++;
	return (&sp->dirs[i]);
}

void
space_full(struct space *sp, const char *dir)
{
	find_dir(sp, dir)->is_full = true;
	space_release(sp, dir);
	update_mode(sp);
	sp->checked(sp->arg);
}

void
space_release(struct space *sp, const char *dir)
{
	struct dir_state *p = find_dir(sp, dir);

	if (read_usage(p) == 0 && (p->is_full || p->usage >= sp->high_mark))
		drop_ballast(p);
	(void)read_usage(p);
}

void
space_set_copy(struct space *sp, const char *dir, uint32_t log)
{
	sp->copy_dir = dir != NULL ? find_dir(sp, dir) : NULL;
	sp->copy_log = log;
}

bool
space_get_copy(const struct space *sp, uint32_t *log)
{
	*log = sp->copy_log;
	return (sp->copy_dir != NULL);
}

uint64_t
space_log_size(const struct space *sp, uint32_t log)
{
	uint64_t size = 0;

	for (size_t i = 0; i < sp->ndata && size == 0; i++)
		size = log_size(sp->dirs[i].dir, log);
	return (size);
}

void
space_freed(struct space *sp)
{
	if (space_is_tight(sp))
		bk_timer_set(sp->timer, 0);
}

bool
space_readonly(const struct space *sp)
{
	return (sp->is_readonly);
}

const char *
space_why(const struct space *sp)
{
	return (sp->why);
}

bool
space_is_tight(const struct space *sp)
{
	for (struct dir_state *p = sp->dirs; p < sp->dirs + sp->ndata; p++)
		if (p->is_full ||
		    (sp->low_mark - p->usage) * (double)p->total <
			(double)(TIGHT_FLUSHES * flush_size(sp, p)))
			return (true);
	return (false);
}

uint64_t
space_avail(const struct space *sp, const char *dir)
{
	return (find_dir(sp, dir)->avail);
}

uint64_t
space_measure(struct space *sp, const char *dir)
{
	(void)read_usage(find_dir(sp, dir));
	return (space_avail(sp, dir));
}

/* Return whether an earlier data directory is on the same file system. */
static bool
shares_disk(const struct space *sp, size_t i)
{
	for (size_t j = 0; j < i; j++)
		if (sp->dirs[j].device == sp->dirs[i].device)
			return (true);
	return (false);
}

uint64_t
space_below(const struct space *sp, double share)
{
	double limit = sp->high_mark * share, bytes = 0;

	for (size_t i = 0; i < sp->ndata; i++) {
		struct dir_state p = sp->dirs[i];

		if (!p.is_full && !shares_disk(sp, i) && read_usage(&p) == 0 &&
		    p.usage < limit)
			bytes +=
			    (double)p.avail * (limit - p.usage) / (1 - p.usage);
	}
	return ((uint64_t)bytes);
}

int
space_usage(const struct space *sp, int64_t *total, int64_t *free_bytes)
{
	struct dir_state p;

	*total = *free_bytes = 0;
	for (size_t i = 0; i < sp->ndata; i++) {
		if (shares_disk(sp, i))
			continue;
		p = sp->dirs[i];
		if (read_usage(&p) == -1)
			return (-1);
		*total += (int64_t)p.total;
		*free_bytes += (int64_t)p.avail;
	}
	return (0);
}

int64_t
space_reserved(const struct space *sp)
{
	uint64_t bytes = 0;

	for (size_t i = 0; i < sp->ndata; i++)
		bytes += shares_disk(sp, i) ? 0 : sp->dirs[i].reserved;
	return ((int64_t)bytes);
}

static struct space_figures
figures_of(const struct dir_state *p)
{
	return ((struct space_figures){(int64_t)p->total, (int64_t)p->avail,
	    (int64_t)p->reserved});
}

const char *
space_fullest(const struct space *sp, struct space_figures *figures)
{
	struct dir_state fullest = {0};
	size_t ndisks = 0;

	for (size_t i = 0; i < sp->ndata; i++) {
		struct dir_state p = sp->dirs[i];

		if (shares_disk(sp, i) || read_usage(&p) == -1)
			continue;
		if (ndisks++ == 0 || p.usage > fullest.usage)
			fullest = p;
	}
	*figures = figures_of(&fullest);
	return (ndisks > 1 ? fullest.dir : NULL);
}

static uint64_t
segment_bytes(const char *dir)
{
	DIR *d = opendir(dir);
	const struct dirent *e;
	uint64_t bytes = 0, epoch;
	struct stat st;

	if (d == NULL)
		return (0);
	while ((e = readdir(d)) != NULL)
		if ((segment_is_name(e->d_name, &epoch) ||
			segment_is_unfinished_name(e->d_name, &epoch)) &&
		    fstatat(dirfd(d), e->d_name, &st, 0) == 0)
			bytes += (uint64_t)st.st_blocks * DEV_BSIZE;
	(void)closedir(d);
	return (bytes);
}

uint64_t
space_shared_journal(const struct space *sp)
{
	uint64_t bytes = 0;

	for (size_t i = sp->ndata; i < sp->ndirs; i++) {
		size_t k = 0;

		while (
		    k < sp->ndata && sp->dirs[k].device != sp->dirs[i].device)
			k++;
		if (k < sp->ndata)
			bytes += segment_bytes(sp->dirs[i].dir);
	}
	return (bytes);
}

struct space_figures
space_journal_usage(const struct space *sp)
{
	struct space_figures best = {0};

	for (size_t i = sp->ndata; i < sp->ndirs; i++) {
		struct dir_state p = sp->dirs[i];

		if (read_usage(&p) == 0 && (int64_t)p.avail >= best.free)
			best = figures_of(&p);
	}
	return (best);
}
