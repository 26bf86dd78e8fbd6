/* lmdb_moved.c - writes and checks the file that retires an embedded store. */
#include "meta/lmdb/lmdb_moved.h"

#include "base/file/dir.h"
#include "meta/lmdb/lmdb_env.h"

#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

#define MOVED "moved"

/* The file marks the store as moved even if a crash leaves the file empty. */
int
bk_lmdb_mark_moved(const char *dir, const char *uri)
{
	char path[PATH_MAX + sizeof(MOVED)];
	int fd, error = 0;

	(void)snprintf(path, sizeof(path), "%s/" MOVED, dir);
	fd = open(path, O_WRONLY | O_CREAT | O_NOFOLLOW | O_CLOEXEC, 0644);
	if (fd == -1)
		return (-1);
	if (dprintf(fd, "%s\n", uri) < 0 || fsync(fd) == -1 ||
	    bk_dir_sync_parent(path) == -1)
		error = errno;
	(void)close(fd);
	errno = error;
	return (error == 0 ? 0 : -1);
}

enum bk_status
bk_lmdb_check_moved(const char *dir, const char **why)
{
	char path[PATH_MAX + sizeof(MOVED)], uri[512] = "";
	int fd;

	(void)snprintf(path, sizeof(path), "%s/" MOVED, dir);
	if (access(path, F_OK) == -1)
		return (BK_OK);
	if ((fd = open(path, O_RDONLY | O_CLOEXEC)) == -1)
		return (bk_lmdb_refuse_errno(why, dir, MOVED));
	if (read(fd, uri, sizeof(uri) - 1) <= 0)
		(void)snprintf(uri, sizeof(uri), "ZooKeeper");
	(void)close(fd);
	return (bk_lmdb_refuse(why, BK_EMOVED,
	    "the cluster has moved to %.*s; put that URI in BK_CLUSTER or in "
	    "the setting 'cluster'",
	    (int)strcspn(uri, "\n"), uri));
}
