/* own_file.c - compares a path with an open file by device and inode. */
#include "base/file/own_file.h"

#include <errno.h>
#include <sys/stat.h>
#include <unistd.h>

int
bk_own_file_at(int fd, int at, const char *path)
{
	struct stat opened, named;

	if (fstat(fd, &opened) == -1)
		return (-1);
	if (fstatat(at, path, &named, 0) == -1)
		return (errno == ENOENT || errno == ENOTDIR ? 0 : -1);
	return (named.st_dev == opened.st_dev && named.st_ino == opened.st_ino);
}

void
bk_own_file_remove(int fd, int at, const char *path)
{
	if (fd == -1)
		return;
	if (bk_own_file_at(fd, at, path) == 1)
		(void)unlinkat(at, path, 0);
	(void)close(fd);
}
