/* dirlock.c - locks the directory's LOCK file and writes the pid into it. */
#include "bk-bookied/io/dirlock.h"

#include "base/file/own_file.h"
#include "base/xalloc.h"
#include "bk-bookied/io/disk.h"
#include "bk-bookied/io/filenames.h"
#include "env/env.h"

#include <bsd/sys/queue.h>
#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <pthread.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>
#include <unistd.h>

#define LOCK_TRIES 100
#define LOCK_PAUSE (20 * BK_MS)

struct dirlock {
	LIST_ENTRY(dirlock) next;
	int fd;
	char dir[];
};

/* The locks that this process has taken. */
static LIST_HEAD(, dirlock) locks = LIST_HEAD_INITIALIZER(locks);
static pthread_mutex_t mutex = PTHREAD_MUTEX_INITIALIZER;

static void
describe_owner(int fd, const char *dir, char *why, size_t why_size)
{
	char pid[16];
	ssize_t n;

	n = disk_read(fd, pid, sizeof(pid) - 1, 0);
	pid[n > 0 ? n : 0] = '\0';
	pid[strcspn(pid, "\n")] = '\0';
	(void)snprintf(why, why_size,
	    "%s: cannot lock the directory: in use by pid %s; stop that "
	    "process first",
	    dir, pid[0] != '\0' ? pid : "unknown");
}

static void
describe_errno(const char *what, char *why, size_t why_size)
{
	(void)snprintf(why, why_size, "%s: %s", what, strerror(errno));
}

/* Take the file lock, retrying for a while if it is held. A process that was
 * just killed keeps its lock until the kernel has freed its memory. */
static int
lock_with_retry(int fd)
{
	struct flock lock = {.l_type = F_WRLCK, .l_whence = SEEK_SET};
	struct timespec pause = {.tv_nsec = LOCK_PAUSE};
	int tries = LOCK_TRIES;

	while (fcntl(fd, F_OFD_SETLK, &lock) == -1) {
		if ((errno != EAGAIN && errno != EACCES) || --tries == 0)
			return (-1);
		(void)nanosleep(&pause, NULL);
	}
	return (0);
}

static void
remember(const char *dir, int fd)
{
	size_t size = strlen(dir) + 1;
	struct dirlock *l = xmalloc(sizeof(*l) + size);

	*l = (struct dirlock){.fd = fd};
	memcpy(l->dir, dir, size);
	(void)pthread_mutex_lock(&mutex);
	LIST_INSERT_HEAD(&locks, l, next);
	(void)pthread_mutex_unlock(&mutex);
}

/* The kernel releases the lock when the file is closed, so a crash leaves no
 * stale lock. */
enum bk_status
dirlock_take(const char *dir, int *fd, char *why, size_t why_size)
{
	char path[PATH_MAX], pid[16];
	int n;

	if (disk_path(path, dir, FILENAME_LOCK) == -1 ||
	    (*fd = disk_open(path, O_RDWR | O_CREAT, 0600)) == -1) {
		describe_errno(dir, why, why_size);
		return (BK_ESYS);
	}
	if (lock_with_retry(*fd) == -1) {
		if (errno == EAGAIN || errno == EACCES) {
			describe_owner(*fd, dir, why, why_size);
			return (BK_ECONFIG);
		}
		describe_errno(path, why, why_size);
		return (BK_ESYS);
	}
	remember(dir, *fd);
	n = snprintf(pid, sizeof(pid), "%ld\n", (long)getpid());
	/* Ignore a failure to write the pid, because the lock works without
	 * it. */
	if (ftruncate(*fd, 0) == 0)
		(void)disk_write(*fd, pid, (size_t)n, 0);
	return (BK_OK);
}

void
dirlock_release(int fd)
{
	struct dirlock *l;

	(void)pthread_mutex_lock(&mutex);
	LIST_FOREACH(l, &locks, next) {
		if (l->fd == fd) {
			LIST_REMOVE(l, next);
			free(l);
			break;
		}
	}
	(void)pthread_mutex_unlock(&mutex);
	disk_close(fd);
}

static bool
covers(const struct dirlock *l, const char *path)
{
	size_t len = strlen(l->dir);

	return (strncmp(path, l->dir, len) == 0 &&
	    (path[len] == '\0' || path[len] == '/'));
}

const char *
dirlock_lost(const char *path)
{
	char file[PATH_MAX];
	struct dirlock *l;

	(void)pthread_mutex_lock(&mutex);
	LIST_FOREACH(l, &locks, next) {
		if ((path == NULL || covers(l, path)) &&
		    disk_path(file, l->dir, FILENAME_LOCK) == 0 &&
		    bk_own_file_at(l->fd, AT_FDCWD, file) == 0)
			break;
	}
	(void)pthread_mutex_unlock(&mutex);
	return (l != NULL ? l->dir : NULL);
}
