/* retire_local.c - erases a retired bookie of the local cluster. */
#include "bk-ledger/bookies/retire_local.h"

#include "base/log/log.h"
#include "base/os/clock.h"

#include <errno.h>
#include <fcntl.h>
#include <ftw.h>
#include <inttypes.h>
#include <stdio.h>
#include <string.h>
#include <sys/file.h>
#include <sysexits.h>
#include <time.h>
#include <unistd.h>

#define LOCK_TIMEOUT (30 * BK_SECOND)
/* How long to wait for a local bookie to exit. The start lock is held during
 * this wait, and new clients wait only 30 seconds for that lock, so this limit
 * must be well below 30 seconds. */
#define EXIT_TIMEOUT (15 * BK_SECOND)

bool
retire_is_local(const struct bk_runtime *s, const char *bookie)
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

static bool
await_lock(int (*try_lock)(int fd), int fd, int64_t timeout)
{
	const struct timespec pause = {0, 5 * BK_MS};
	int64_t end = bk_clock_now() + timeout;

	while (try_lock(fd) == -1) {
		if (bk_clock_now() > end)
			return (false);
		(void)nanosleep(&pause, NULL);
	}
	return (true);
}

int
retire_local_lock(struct bk_local *l)
{
	char path[PATH_MAX];

	if (bk_local_open(l, false) != BK_OK)
		return (EX_TEMPFAIL);
	if (await_lock(try_start_lock, l->lock, LOCK_TIMEOUT))
		return (EX_OK);
	(void)snprintf(path, sizeof(path), "%s/start.lock", l->dir);
	bk_log(BK_LOG_ERROR,
	    "%s: timed out waiting for another process "
	    "to release this lock",
	    path);
	return (EX_TEMPFAIL);
}

bool
retire_local_await_exit(const struct bk_local *l, const char *bookie)
{
	char path[PATH_MAX];
	bool has_exited;
	int fd;

	(void)snprintf(path, sizeof(path), "%s/%s/current/LOCK", l->dir,
	    bookie);
	if ((fd = open(path, O_RDWR | O_CLOEXEC)) == -1)
		return (true);
	has_exited = await_lock(try_bookie_lock, fd, EXIT_TIMEOUT);
	(void)close(fd);
	return (has_exited);
}

int
retire_local_move(const struct bk_local *l, const char *bookie,
    char old[PATH_MAX])
{
	char dir[PATH_MAX];
	int error;

	(void)snprintf(dir, sizeof(dir), "%s/%s/current", l->dir, bookie);
	(void)snprintf(old, PATH_MAX, "%s/%s/retired.%" PRId64, l->dir, bookie,
	    bk_wall_ms());
	if (rename(dir, old) == 0)
		return (EX_OK);
	error = errno;
	old[0] = '\0';
	if (error == ENOENT)
		return (EX_OK);
	bk_log(BK_LOG_ERROR, "%s: %s", dir, strerror(error));
	return (EX_IOERR);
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
retire_local_erase(const char *old)
{
	if (nftw(old, remove_file, 4, FTW_DEPTH | FTW_PHYS) == 0)
		return (EX_OK);
	bk_log(BK_LOG_ERROR, "%s: %s", old, strerror(errno));
	return (EX_IOERR);
}
