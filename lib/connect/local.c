/*
 * local.c - finds, creates and locks the state directory of the local cluster.
 */
#include "connect/local.h"

#include "base/file/dir.h"
#include "base/log/log.h"
#include "env/fiber.h"
#include "loop/core/addr.h"
#include "meta/lmdb/lmdb_moved.h"

#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/file.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <time.h>
#include <unistd.h>

#define LOCK_TIMEOUT (30 * BK_SECOND)
#define LOCK_PAUSE (5 * BK_MS)

char *
bk_local_dir(void)
{
	const char *state = getenv("XDG_STATE_HOME"), *home = getenv("HOME");
	char *dir = NULL;
	int n;

	/* The XDG specification says to ignore relative paths. */
	if (state != NULL && *state == '/')
		n = asprintf(&dir, "%s/bk", state);
	else if (geteuid() == 0)
		n = asprintf(&dir, "/var/lib/bk");
	else if (home != NULL && *home == '/')
		n = asprintf(&dir, "%s/.local/state/bk", home);
	else {
		errno = 0;
		return (NULL);
	}
	return (n == -1 ? NULL : dir);
}

const char *
bk_local_name(int number, char name[16])
{
	if (number == BK_LOCAL_HUB)
		return ("hub");
	(void)snprintf(name, 16, "b%d", number);
	return (name);
}

char *
bk_local_hub_address(const char *dir)
{
	char *address;

	return (asprintf(&address, "unix:%s/hub/socket", dir) == -1 ? NULL :
								      address);
}

static enum bk_status
no_dir(const char *dir, const char *why)
{
	bk_log(BK_LOG_ERROR,
	    "state directory%s%s: %s; set XDG_STATE_HOME, or name a cluster "
	    "in BK_CLUSTER" BK_SERVICE_ADVICE,
	    *dir != '\0' ? " " : "", dir, why);
	return (BK_ECONFIG);
}

static enum bk_status
check_dir(struct bk_local *l, bool make)
{
	struct stat st;

	if (stat(l->dir, &st) == -1 && errno == ENOENT) {
		if (!make)
			return (BK_ENONODE);
		if (bk_dir_make(l->dir, &l->is_new) == -1)
			return (no_dir(l->dir, strerror(errno)));
	}
	if (stat(l->dir, &st) == -1)
		return (no_dir(l->dir, strerror(errno)));
	if (st.st_uid == geteuid())
		return (BK_OK);
	bk_log(BK_LOG_ERROR,
	    "state directory %s: belongs to user %lu, not to the current "
	    "user",
	    l->dir, (unsigned long)st.st_uid);
	return (BK_EACCESS);
}

/* Return false if the calling fiber may not wait any longer. */
static bool
pause_for_lock(void)
{
	struct bk_env *env = bk_fiber_env();

	if (env != NULL)
		return (bk_sleep(env, LOCK_PAUSE) == BK_OK);
	(void)nanosleep(&(struct timespec){0, LOCK_PAUSE}, NULL);
	return (true);
}

/* Take a shared lock on the lock file in the state directory, waiting up to
 * LOCK_TIMEOUT. A process that starts or stops daemons holds the lock
 * exclusively, but only for a few seconds. */
static enum bk_status
take_lock(struct bk_local *l)
{
	int64_t end = bk_clock_now() + LOCK_TIMEOUT;
	char path[PATH_MAX];

	(void)snprintf(path, sizeof(path), "%s/%s.lock", l->dir,
	    l->hub ? "hub" : "start");
	l->lock = open(path, O_RDWR | O_CREAT | O_CLOEXEC, 0600);
	if (l->lock == -1)
		return (no_dir(l->dir, strerror(errno)));
	while (flock(l->lock, LOCK_SH | LOCK_NB) == -1) {
		if (errno != EWOULDBLOCK && errno != EINTR)
			return (no_dir(l->dir, strerror(errno)));
		if (bk_clock_now() > end || !pause_for_lock()) {
			bk_log(BK_LOG_ERROR,
			    "%s: timed out waiting for another process "
			    "to release this lock",
			    path);
			return (BK_EHELD);
		}
	}
	return (BK_OK);
}

static enum bk_status
check_moved(const struct bk_local *l)
{
	char store[PATH_MAX];
	enum bk_status status;
	const char *why;

	(void)snprintf(store, sizeof(store), "%s/store", l->dir);
	if ((status = bk_lmdb_check_moved(store, &why)) != BK_OK)
		bk_log(BK_LOG_ERROR, "cluster %s: %s", store, why);
	return (status);
}

enum bk_status
bk_local_open(struct bk_local *l, bool make)
{
	enum bk_status status;

	l->lock = -1;
	l->is_new = false;
	if ((l->dir = bk_local_dir()) == NULL)
		return (no_dir("",
		    errno == 0 ? "no home directory" : strerror(errno)));
	/* Leave space for the file names inside the directory. */
	if (strlen(l->dir) > PATH_MAX - 64)
		return (no_dir(l->dir, strerror(ENAMETOOLONG)));
	if ((status = check_dir(l, make)) == BK_OK)
		status = check_moved(l);
	return (status == BK_OK ? take_lock(l) : status);
}

void
bk_local_unlock(struct bk_local *l)
{
	if (l->dir != NULL && l->lock != -1)
		/* Ignore a failure to unlock, because closing the file later
		 * also releases the lock. */
		(void)flock(l->lock, LOCK_UN);
}

void
bk_local_close(struct bk_local *l)
{
	if (l->dir == NULL)
		return;
	if (l->lock != -1)
		(void)close(l->lock);
	free(l->dir);
	l->dir = NULL;
}

/* Test the daemon by connecting to its socket. EAGAIN also counts as running,
 * because it means that the listen backlog is full. */
bool
bk_local_is_up(const struct bk_local *l, int number)
{
	char path[PATH_MAX], name[16];
	bool up;
	int fd = socket(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC | SOCK_NONBLOCK, 0);

	if (fd == -1)
		return (false);
	(void)snprintf(path, sizeof(path), "%s/%s/socket", l->dir,
	    bk_local_name(number, name));
	up = bk_unix_connect(fd, path) == 0 || errno == EAGAIN;
	(void)close(fd);
	return (up);
}
