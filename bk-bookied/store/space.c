/*
 * space.c - locks directories and checks their disk usage periodically.
 *
 * A directory becomes full when its file system's usage reaches the high mark
 * or a write fails with ENOSPC. It stays full until the usage is below the low
 * mark.
 */
#include "bk-bookied/store/space.h"

#include "base/log.h"
#include "bk-bookied/io/dirlock.h"
#include "bk-bookied/io/disk.h"
#include "bk-bookied/io/filenames.h"
#include "env/env.h"

#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <sys/statvfs.h>
#include <time.h>
#include <unistd.h>

#define CHECK_INTERVAL (2 * BK_SECOND)

struct dir_state {
	const char *dir;
	/* Descriptor of the directory's lock, or -1 if the directory appears
	 * earlier in the list and is locked there. */
	int lock;
	dev_t device;
	bool is_full;
	bool has_ballast;
	/* The ballast file was deleted to free space, and must be recreated. */
	bool ballast_removed;
	uint64_t total, avail;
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
	p->usage =
	    used + p->avail == 0 ? 0 : (double)used / (double)(used + p->avail);
	return (0);
}

static void
drop_ballast(struct dir_state *p)
{
	if (!p->has_ballast)
		return;
	p->has_ballast = false;
	p->ballast_removed = true;
	if (disk_remove(p->dir, FILENAME_BALLAST) == -1)
		bk_log(BK_LOG_WARNING,
		    "%s/%s: cannot remove the ballast file: %s", p->dir,
		    FILENAME_BALLAST, strerror(errno));
	else
		bk_log(BK_LOG_WARNING,
		    "%s: disk full; removed the ballast file to free its "
		    "reserved space",
		    p->dir);
}

/* Reuse the ballast file of an earlier run, or delete it if its size is
 * wrong. */
static void
find_ballast(const struct space *sp, struct dir_state *p)
{
	char path[PATH_MAX];
	struct stat st;

	if (disk_path(path, p->dir, FILENAME_BALLAST) == -1 ||
	    stat(path, &st) == -1)
		return;
	p->has_ballast = st.st_size == (off_t)sp->ballast_bytes;
	if (!p->has_ballast)
		(void)unlink(path);
}

/* Create the ballast file, which reserves disk space for a last flush. Errors
 * are ignored, and only leave the bookie without that reserve. */
static void
make_ballast(const struct space *sp, struct dir_state *p)
{
	char path[PATH_MAX];
	int fd, error;

	if (p->has_ballast || sp->ballast_bytes == 0 ||
	    p->avail < 2 * sp->ballast_bytes ||
	    disk_path(path, p->dir, FILENAME_BALLAST) == -1)
		return;
	fd = disk_open(path, O_WRONLY | O_CREAT, 0600);
	if (fd == -1)
		return;
	error = posix_fallocate(fd, 0, (off_t)sp->ballast_bytes);
	if (error == 0) {
		p->has_ballast = true;
		p->ballast_removed = false;
	} else {
		(void)unlink(path);
	}
	disk_close(fd);
}

/* Return whether a full directory can be written to again. Its usage must be
 * below the low mark, and it needs room for one flush or 1/8 of the disk,
 * whichever is less. The space of a deleted ballast file counts as used, so
 * that the deletion alone does not make the bookie writable. */
static bool
has_space(const struct space *sp, const struct dir_state *p)
{
	uint64_t flush =
	    sp->flush_bytes < p->total / 8 ? sp->flush_bytes : p->total / 8;
	size_t ballast = p->ballast_removed ? sp->ballast_bytes : 0;
	double share = p->total > 0 ? (double)ballast / (double)p->total : 0;

	return (p->usage + share < sp->low_mark && p->avail > flush + ballast);
}

static void
update_full(struct space *sp, struct dir_state *p)
{
	if (read_usage(p) == -1)
		return;
	if (p->usage >= sp->high_mark)
		p->is_full = true;
	else if (has_space(sp, p))
		p->is_full = false;
	if (!p->is_full)
		make_ballast(sp, p);
}

/* The bookie is read-only while all data directories are full. */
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
	struct space *sp = calloc(1, sizeof(*sp));
	enum bk_status status = BK_ENOMEM;

	(void)snprintf(why, why_size, "out of memory");
	if (sp == NULL)
		return (BK_ENOMEM);
	sp->ndata = c->nledger_dirs;
	sp->ndirs = c->nledger_dirs + c->njournal_dirs;
	sp->dirs = calloc(sp->ndirs, sizeof(*sp->dirs));
	sp->timer = bk_timer_new(loop, check_usage, sp);
	sp->ballast_bytes = c->ballast_bytes;
	sp->flush_bytes = c->flush_bytes;
	sp->high_mark = c->high_mark;
	sp->low_mark = c->low_mark;
	sp->checked = checked;
	sp->arg = arg;
	if (sp->dirs != NULL && sp->timer != NULL)
		status = open_dirs(sp, c, why, why_size);
	else
		sp->ndirs = 0;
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
			disk_close(sp->dirs[i].lock);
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

const char *
space_choose(struct space *sp)
{
	const struct dir_state *best = &sp->dirs[0];
	const struct dir_state *p;

	for (size_t i = 0; i < sp->ndata; i++) {
		p = &sp->dirs[(sp->next_dir + i) % sp->ndata];
		if (!p->is_full) {
			sp->next_dir += i + 1;
			return (p->dir);
		}
		if (p->avail > best->avail)
			best = p;
	}
	return (best->dir);
}

void
space_full(struct space *sp, const char *dir)
{
	for (size_t i = 0; i < sp->ndata; i++) {
		if (strcmp(sp->dirs[i].dir, dir) != 0)
			continue;
		drop_ballast(&sp->dirs[i]);
		(void)read_usage(&sp->dirs[i]);
		sp->dirs[i].is_full = true;
	}
	update_mode(sp);
	sp->checked(sp->arg);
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
	for (size_t i = 0; i < sp->ndata; i++)
		if (sp->dirs[i].is_full || sp->dirs[i].usage >= sp->low_mark)
			return (true);
	return (false);
}

uint64_t
space_avail(const struct space *sp, const char *dir)
{
	for (size_t i = 0; i < sp->ndata; i++)
		if (strcmp(sp->dirs[i].dir, dir) == 0)
			return (sp->dirs[i].avail);
	return (0);
}

int
space_usage(const struct space *sp, int64_t *total, int64_t *free_bytes)
{
	struct dir_state p;
	bool seen;

	*total = *free_bytes = 0;
	for (size_t i = 0; i < sp->ndata; i++) {
		seen = false;
		for (size_t j = 0; j < i; j++)
			seen = seen || sp->dirs[j].device == sp->dirs[i].device;
		if (seen)
			continue;
		p = sp->dirs[i];
		if (read_usage(&p) == -1)
			return (-1);
		*total += (int64_t)p.total;
		*free_bytes += (int64_t)p.avail;
	}
	return (0);
}
