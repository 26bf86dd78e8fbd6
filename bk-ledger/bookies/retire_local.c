/* retire_local.c - erases a retired bookie of the local cluster. */
#include "bk-ledger/bookies/retire_local.h"

#include "base/log.h"

#include <errno.h>
#include <fcntl.h>
#include <ftw.h>
#include <limits.h>
#include <stdio.h>
#include <string.h>
#include <sys/file.h>
#include <sysexits.h>
#include <time.h>
#include <unistd.h>

#define LOCK_TIMEOUT (30 * BK_SECOND)

bool
retire_is_local(const struct bk_session *s, const char *bookie)
{
	char name[16];

	for (int i = 1; s->demand && i <= BK_LOCAL_BOOKIES; i++)
		if (strcmp(bookie, bk_local_name(i, name)) == 0)
			return (true);
	return (false);
}

static int
try_start_lock(int fd)
{
	return (flock(fd, LOCK_EX | LOCK_NB));
}

/* Try to lock a bookie's LOCK file. This succeeds only after the bookie has
 * exited, because a running bookie holds that lock. */
static int
try_bookie_lock(int fd)
{
	struct flock lock = {.l_type = F_WRLCK, .l_whence = SEEK_SET};

	return (fcntl(fd, F_OFD_SETLK, &lock));
}

static int
await_lock(int (*try_lock)(int fd), int fd, const char *path)
{
	const struct timespec pause = {0, 5 * BK_MS};
	int64_t end = bk_clock_now() + LOCK_TIMEOUT;

	while (try_lock(fd) == -1) {
		if (bk_clock_now() > end) {
			bk_log(BK_LOG_ERROR,
			    "%s: timed out waiting for another process "
			    "to release this lock",
			    path);
			return (EX_TEMPFAIL);
		}
		(void)nanosleep(&pause, NULL);
	}
	return (EX_OK);
}

int
retire_local_lock(struct bk_local *l)
{
	char path[PATH_MAX];

	if (bk_local_open(l, false) != BK_OK)
		return (EX_TEMPFAIL);
	(void)snprintf(path, sizeof(path), "%s/start.lock", l->dir);
	return (await_lock(try_start_lock, l->lock, path));
}

static int
remove_file(const char *path, const struct stat *st, int type, struct FTW *at)
{
	(void)st;
	(void)type;
	(void)at;
	return (remove(path));
}

int
retire_local_erase(const struct bk_local *l, const char *bookie)
{
	char dir[PATH_MAX], lock[PATH_MAX + 8];
	int fd, code = EX_OK;

	(void)snprintf(dir, sizeof(dir), "%s/%s/current", l->dir, bookie);
	(void)snprintf(lock, sizeof(lock), "%s/LOCK", dir);
	if ((fd = open(lock, O_RDWR | O_CLOEXEC)) != -1) {
		code = await_lock(try_bookie_lock, fd, lock);
		(void)close(fd);
	}
	if (code == EX_OK &&
	    nftw(dir, remove_file, 4, FTW_DEPTH | FTW_PHYS) == -1 &&
	    errno != ENOENT) {
		bk_log(BK_LOG_ERROR, "%s: %s", dir, strerror(errno));
		code = EX_IOERR;
	}
	return (code);
}
