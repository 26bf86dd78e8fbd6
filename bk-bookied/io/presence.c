/* presence.c - compares open files with their names, and recreates them. */
#include "bk-bookied/io/presence.h"

#include "base/os/optional.h"
#include "base/xalloc.h"
#include "bk-bookied/io/disk.h"
#include "bk-bookied/io/filenames.h"

#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/param.h>
#include <sys/stat.h>
#include <sys/sysmacros.h>
#include <unistd.h>

#define COPY_STEP ((size_t)1024 * 1024)
#define SUFFIXED_SIZE (FILENAME_SIZE + 8)

/* Like fstatat(2), but set only the device, the inode and the size. Once a file's
 * timestamps have been read, Linux updates them precisely on the next write,
 * which would slow down every journal batch. */
static int
identify(int at, const char *path, int flags, struct stat *st)
{
	struct statx x;

	if (statx(at, path, flags, STATX_INO | STATX_SIZE, &x) == -1)
		return (bk_is_unsupported(errno) ?
			fstatat(at, path, st, flags) :
			-1);
	*st = (struct stat){.st_dev = makedev(x.stx_dev_major, x.stx_dev_minor),
	    .st_ino = x.stx_ino,
	    .st_size = (off_t)x.stx_size};
	return (0);
}

bool
presence_is_lost(int fd, const char *dir, const char *name, uint64_t size)
{
	struct stat opened, named;
	char path[PATH_MAX];

	if (disk_path(path, dir, name) == -1 ||
	    identify(fd, "", AT_EMPTY_PATH, &opened) == -1)
		return (false);
	if (identify(AT_FDCWD, path, 0, &named) == -1)
		return (errno == ENOENT || errno == ENOTDIR);
	return (named.st_dev != opened.st_dev ||
	    named.st_ino != opened.st_ino || (uint64_t)opened.st_size < size);
}

static int
copy_contents(int from, int to, uint64_t size)
{
	uint8_t *buffer = xmalloc(COPY_STEP);
	int r = 0;

	for (uint64_t at = 0; r == 0 && at < size; at += COPY_STEP) {
		size_t len = (size_t)MIN(size - at, COPY_STEP);
		ssize_t n = disk_read(from, buffer, len, at);

		if (n == (ssize_t)len)
			r = disk_write(to, buffer, len, at);
		else
			r = n == -1 ? -1 : disk_damaged();
	}
	free(buffer);
	return (r);
}

/* Give the temporary file its name, and make `fd` refer to it. */
static int
install(int fd, int created, const char *dir, const char *temporary,
    const char *name)
{
	char bad[SUFFIXED_SIZE];

	(void)snprintf(bad, sizeof(bad), "%s" FILENAME_BAD, name);
	if (disk_sync(created) == -1 ||
	    (disk_rename(dir, name, bad) == -1 && errno != ENOENT) ||
	    disk_rename(dir, temporary, name) == -1)
		return (-1);
	return (fd != -1 && dup3(created, fd, O_CLOEXEC) == -1 ? -1 : 0);
}

/* Create the file from `bytes`, or from `fd` if bytes.data is NULL. */
static int
recreate(int fd, const char *dir, const char *name, struct bk_bytes bytes)
{
	char path[PATH_MAX], temporary[SUFFIXED_SIZE];
	int created, r, error;

	(void)snprintf(temporary, sizeof(temporary), "%s" FILENAME_TEMPORARY,
	    name);
	if (disk_path(path, dir, temporary) == -1 ||
	    (created = disk_open(path, O_RDWR | O_CREAT | O_TRUNC, 0600)) == -1)
		return (-1);
	r = bytes.data != NULL ? disk_write(created, bytes.data, bytes.len, 0) :
				 copy_contents(fd, created, bytes.len);
	if (r == 0)
		r = install(fd, created, dir, temporary, name);
	error = errno;
	/* If this removal fails, the next start removes the temporary file. */
	if (r == -1)
		(void)disk_remove(dir, temporary);
	disk_close(created);
	errno = error;
	return (r);
}

int
presence_write(int fd, const char *dir, const char *name, struct bk_bytes bytes)
{
	return (recreate(fd, dir, name, bytes));
}

int
presence_copy(int fd, const char *dir, const char *name, uint64_t size)
{
	/* An attempt that cannot succeed would take the last free space from the
	 * journal and from flushes. */
	if (disk_space(dir).avail / 2 < size) {
		errno = ENOSPC;
		return (-1);
	}
	return (recreate(fd, dir, name, (struct bk_bytes){NULL, (size_t)size}));
}
