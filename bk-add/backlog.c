/* backlog.c - tracks the rotations of a log file. */
#include "bk-add/backlog.h"

#include "base/array.h"
#include "base/clock.h"
#include "base/log.h"
#include "loop/core/loop.h"

#include <bsd/string.h>
#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <stdlib.h>
#include <unistd.h>

/* A rotated file is complete once it has not grown for this long. */
#define GRACE (3 * BK_SECOND)
/* After a rotated file has been read to its end, it is watched for this long,
 * to warn if the application still appends to it. */
#define WATCH_DONE (300 * BK_SECOND)
/* Maximum number of rotated files that are kept open. */
#define QUEUE_MAX 256
/* A rotated file is skipped if it is this much older than the newest file
 * already read, even if its name suggests that it is newer. Such a file is a
 * leftover from an earlier rotation. */
#define ORDER_SLACK (600 * BK_SECOND)
/* A rotation renames the numbered files one by one, which briefly leaves a gap
 * in the numbers. Wait this many microseconds before reporting a gap as lost
 * files. */
#define RENUMBER_US 300000

static const struct backlog_file no_file = {.fd = -1};

static void
close_file(struct backlog_file *file)
{
	if (file->fd != -1)
		(void)close(file->fd);
	*file = no_file;
}

void
backlog_init(struct backlog *b, const char *path)
{
	*b = (struct backlog){.path = path,
	    .current = no_file,
	    .live = no_file,
	    .done = no_file};
}

void
backlog_clear(struct backlog *b)
{
	bool lost = b->lost;

	close_file(&b->current);
	close_file(&b->live);
	close_file(&b->done);
	while (b->n > 0)
		close_file(&b->queue[--b->n]);
	free(b->queue);
	backlog_init(b, b->path);
	b->lost = lost;
}

/* Build the backlog entry for an open file. Its `changed` time comes from the
 * inode's ctime, which covers both the last write and the rename by a
 * rotation. */
static struct backlog_file
found_file(int fd, const struct stat *st)
{
	int64_t age = bk_wall_ms() * BK_MS -
	    (st->st_ctim.tv_sec * BK_SECOND + st->st_ctim.tv_nsec);

	return ((struct backlog_file){fd, st->st_ino, st->st_size,
	    bk_clock_now() - (age > 0 ? age : 0)});
}

bool
backlog_is_quiet(struct backlog_file *file)
{
	struct stat st;

	if (fstat(file->fd, &st) == 0 && st.st_size != file->size) {
		file->size = st.st_size;
		file->changed = bk_clock_now();
	}
	return (bk_clock_now() - file->changed >= GRACE);
}

size_t
backlog_count_queued(const struct backlog *b)
{
	size_t n = 0;

	for (size_t i = 0; i < b->n; i++)
		n += b->queue[i].size > 0;
	return (n);
}

bool
backlog_current_is_complete(struct backlog *b)
{
	size_t newer = backlog_count_queued(b);
	struct stat st;

	if (backlog_is_quiet(&b->current))
		return (true);
	/* The current file normally counts as complete after GRACE without a
	 * write. Halve that time for each newer rotated file in the queue, so
	 * that reading keeps up with frequent rotations. */
	return (newer > 0 && fstat(b->current.fd, &st) == 0 &&
	    bk_wall_ms() * BK_MS - stat_mtime(&st) >= GRACE >>
		(newer < 8 ? newer : 8));
}

static bool
is_file(const struct backlog_file *file, uint64_t inode)
{
	return (file->fd != -1 && file->inode == inode);
}

bool
backlog_is_live(const struct backlog *b)
{
	return (b->live.fd != -1 && is_file(&b->current, b->live.inode));
}

void
backlog_adopt(struct backlog *b, int fd, const struct stat *st, bool finished)
{
	close_file(&b->current);
	b->current = found_file(fd, st);
	if (finished)
		backlog_finish(b);
}

static int64_t
later_mtime(int64_t mtime, const struct backlog_file *file)
{
	struct stat st;

	return (file->fd != -1 && fstat(file->fd, &st) == 0 &&
		    stat_mtime(&st) > mtime ?
		stat_mtime(&st) :
		mtime);
}

void
backlog_finish(struct backlog *b)
{
	close_file(&b->done);
	if (backlog_is_live(b)) {
		close_file(&b->current);
		return;
	}
	b->mtime = later_mtime(b->mtime, &b->current);
	b->done = b->current;
	b->done.changed = bk_clock_now();
	b->current = no_file;
}

int
backlog_advance(struct backlog *b)
{
	close_file(&b->current);
	b->mtime = later_mtime(b->mtime, b->n > 0 ? &b->queue[0] : &b->live);
	if (b->n > 0) {
		b->current = b->queue[0];
		memmove(b->queue, b->queue + 1, --b->n * sizeof(*b->queue));
		b->dir_mtime = 0;
		return (0);
	}
	b->current = b->live;
	b->current.fd = fcntl(b->live.fd, F_DUPFD_CLOEXEC, 0);
	return (b->current.fd == -1 ? -1 : 0);
}

int
backlog_skip_rotated(struct backlog *b)
{
	struct rotation r;

	if (rotation_list(&r, b->path, 0) == -1)
		return (-1);
	for (size_t i = 0; i < r.n; i++)
		if (r.files[i].naming <= NAMED_NUMBER &&
		    r.files[i].mtime > b->mtime)
			b->mtime = r.files[i].mtime;
	rotation_fini(&r);
	return (0);
}

/* Warn that the file cannot be read and will be tried again. The same errno is
 * logged only once in a row. Always return false. */
static bool
cannot_read(struct backlog *b)
{
	if (errno != EAGAIN && errno != b->error) {
		b->error = errno;
		bk_log(BK_LOG_WARNING,
		    "%s: cannot read the file or its rotated versions: %s; "
		    "trying again",
		    b->path, strerror(errno));
	}
	return (false);
}

static bool
enqueue(struct backlog *b, struct backlog_file *file)
{
	if (BK_ARRAY_GROW(b->queue, b->n) == -1)
		return (false);
	b->queue[b->n++] = *file;
	*file = no_file;
	return (true);
}

static bool
live_is_current(const struct backlog *b)
{
	struct stat st;

	return (stat(b->path, &st) == -1 ? b->live.fd == -1 :
					   is_file(&b->live, st.st_ino));
}

/* Make b->live the file that is now at b->path. After a rotation, queue the
 * previous live file unless it is already being read. Return false on error. */
static bool
refresh_live(struct backlog *b)
{
	struct stat st;
	int fd;

	if (b->live.fd != -1 && live_is_current(b))
		return (true);
	if (backlog_is_live(b))
		b->current.changed = bk_clock_now();
	else if (b->live.fd != -1 && b->n < QUEUE_MAX) {
		b->live.changed = bk_clock_now();
		if (!enqueue(b, &b->live))
			return (cannot_read(b));
	}
	close_file(&b->live);
	if ((fd = open_regular(b->path, &st)) == -1)
		return (errno == ENOENT || cannot_read(b));
	/* If the file was renamed and then renamed back, remove it from the
	 * queue so that it is not read twice. */
	if (b->n > 0 && is_file(&b->queue[b->n - 1], st.st_ino))
		close_file(&b->queue[--b->n]);
	b->live = found_file(fd, &st);
	return (true);
}

static bool
is_open(const struct backlog *b, uint64_t inode)
{
	for (size_t i = 0; i < b->n; i++)
		if (is_file(&b->queue[i], inode))
			return (true);
	return (is_file(&b->current, inode) || is_file(&b->done, inode) ||
	    is_file(&b->live, inode));
}

/* Search the directory listing `r` for the file that is being read or, if there
 * is none, for the file that was read last. Return NULL unless that file is
 * listed under a numbered or dated name. */
static const struct rotated *
find_anchor(const struct backlog *b, const struct rotation *r)
{
	const struct backlog_file *file =
	    b->current.fd != -1 ? &b->current : &b->done;

	for (size_t i = 0; i < r->n; i++)
		if (is_file(file, r->files[i].inode) &&
		    r->files[i].naming < NAMED_SIMILAR)
			return (&r->files[i]);
	return (NULL);
}

/* Return whether a rotated file is newer than the files already read. Compare
 * names where possible, because a late write can make an old file look new. */
static bool
follows(const struct backlog *b, const struct rotated *anchor,
    const struct rotated *file)
{
	if (anchor != NULL && anchor->naming == file->naming)
		return (file > anchor && file->mtime > b->mtime - ORDER_SLACK);
	return (file->naming <= NAMED_NUMBER && file->mtime > b->mtime);
}

/* Warn that lines are missing because a rotated file was compressed before it
 * was read. Do not warn if its lines were or will be read from the uncompressed
 * original. */
static void
report_compressed(struct backlog *b, const struct rotation *r,
    const struct rotated *file)
{
	int64_t known = later_mtime(b->mtime, &b->current);

	for (size_t i = 0; i < b->n; i++)
		known = later_mtime(known, &b->queue[i]);
	if (file->mtime <= known || file->mtime <= b->reported)
		return;
	/* If the uncompressed original still exists, no lines are lost. */
	for (size_t i = 0; i < r->n; i++)
		if (strlen(r->files[i].name) == file->plain_len &&
		    strncmp(r->files[i].name, file->name, file->plain_len) == 0)
			return;
	b->reported = file->mtime;
	if (rotation_gzip_size(r, file) == 0)
		return;
	b->lost = true;
	bk_log(BK_LOG_WARNING,
	    "%s: lines are missing from the log: the rotated file %s "
	    "was compressed before it was read to its end",
	    b->path, file->name);
}

static bool
queue_rotated(struct backlog *b, const struct rotation *r)
{
	const struct rotated *anchor = find_anchor(b, r);
	struct backlog_file opened;
	struct stat st;
	int fd;

	for (size_t i = 0; i < r->n && b->n < QUEUE_MAX; i++) {
		const struct rotated *file = &r->files[i];

		if (!follows(b, anchor, file) || is_open(b, file->inode))
			continue;
		if (file->compressed) {
			report_compressed(b, r, file);
			continue;
		}
		if ((fd = rotation_open(r, file, &st)) == -1)
			return (cannot_read(b));
		opened = found_file(fd, &st);
		if (file->size == 0 && backlog_is_quiet(&opened)) {
			close_file(&opened);
		} else if (!enqueue(b, &opened)) {
			close_file(&opened);
			return (cannot_read(b));
		}
	}
	/* If no file remains to be read, advance b->mtime past the files that
	 * were reported as lost. b->mtime is saved in the ledger metadata, so
	 * the next run of bk-add does not report those files again. */
	if (b->current.fd == -1 && b->n == 0 && b->reported > b->mtime)
		b->mtime = b->reported;
	return (true);
}

static void
report_late_write(struct backlog *b, uint64_t inode, int64_t old_size,
    int64_t new_size)
{
	if (inode == b->previous_inode)
		b->previous_size = new_size;
	b->lost = true;
	bk_log(BK_LOG_WARNING,
	    "%s: new lines were not stored, because an application still "
	    "writes to the rotated file, after byte %" PRId64 "; make the "
	    "application reopen the file after rotation",
	    b->path, old_size);
}

void
backlog_check_previous(struct backlog *b)
{
	struct rotation r;

	/* Skip the check if a file that bk-add has open has the inode
	 * b->previous_inode. In that case the rotated file was deleted, and a
	 * newer file has reused its inode. */
	if (b->previous_inode == 0 || is_open(b, b->previous_inode) ||
	    rotation_list(&r, b->path, 0) == -1)
		return;
	for (size_t i = 0; i < r.n; i++) {
		const struct rotated *file = &r.files[i];

		if (file->inode == b->previous_inode && !file->compressed &&
		    file->naming < NAMED_SIMILAR &&
		    file->size > b->previous_size)
			report_late_write(b, file->inode, b->previous_size,
			    file->size);
	}
	rotation_fini(&r);
}

/* Close the files that are no longer needed. A queued rotated file is closed if
 * it has stayed empty. The file last read to its end (b->done) is closed if it
 * was deleted, has been idle for WATCH_DONE, or has grown. Growth is also
 * reported, because the added lines are not read. */
static void
prune(struct backlog *b)
{
	struct stat st;
	size_t kept = 0;

	for (size_t i = 0; i < b->n; i++)
		if (backlog_is_quiet(&b->queue[i]) && b->queue[i].size == 0)
			close_file(&b->queue[i]);
		else
			b->queue[kept++] = b->queue[i];
	b->n = kept;
	if (b->done.fd == -1 || fstat(b->done.fd, &st) == -1)
		return;
	if (st.st_size > b->done.size && b->current.fd != -1) {
		report_late_write(b, st.st_ino, b->done.size, st.st_size);
		close_file(&b->done);
	} else if (st.st_nlink == 0 ||
	    (b->current.fd != -1 &&
		bk_clock_now() - b->done.changed > WATCH_DONE)) {
		close_file(&b->done);
	}
}

bool
backlog_refresh(struct backlog *b, bool force)
{
	struct rotation r;
	struct stat st;
	int64_t dir_mtime = 0;
	bool complete;

	prune(b);
	if (!refresh_live(b))
		return (false);
	if (backlog_is_live(b))
		return (true);
	/* An unchanged modification time lets us skip listing the directory.
	 * Trust it only if it is older than GRACE, because two changes in quick
	 * succession can leave the same time. */
	if (stat(b->dir, &st) == 0 &&
	    stat_mtime(&st) < bk_wall_ms() * BK_MS - GRACE)
		dir_mtime = stat_mtime(&st);
	if (!force && dir_mtime != 0 && dir_mtime == b->dir_mtime)
		return (true);
	if (rotation_list(&r, b->path, 0) == -1)
		return (cannot_read(b));
	complete = live_is_current(b) && queue_rotated(b, &r);
	(void)strlcpy(b->dir, r.dir, sizeof(b->dir));
	b->dir_mtime = complete ? dir_mtime : 0;
	if (complete)
		b->error = 0;
	rotation_fini(&r);
	return (complete);
}

/* Count the missing rotated files that are newer than the current one. For
 * example, return 1 if app.log.3 is being read and only app.log.1 also
 * exists. */
static long
count_gaps(const struct backlog *b)
{
	const struct rotated *anchor, *file;
	struct rotation r;
	long missing = 0;

	if (rotation_list(&r, b->path, 0) == -1)
		return (0);
	if ((anchor = find_anchor(b, &r)) != NULL && anchor->number > 1) {
		missing = anchor->number - 1;
		for (file = anchor + 1;
		     file < r.files + r.n && file->naming == anchor->naming;
		     file++)
			missing -=
			    file->number > 0 && file->number != file[-1].number;
	}
	rotation_fini(&r);
	return (missing);
}

void
backlog_check_gaps(struct backlog *b)
{
	long missing;

	if (count_gaps(b) == 0)
		return;
	(void)usleep(RENUMBER_US);
	if ((missing = count_gaps(b)) <= 0)
		return;
	b->lost = true;
	bk_log(BK_LOG_WARNING,
	    "%s: lines are missing from the log: rotated files were "
	    "deleted before they were read: %ld",
	    b->path, missing);
}
