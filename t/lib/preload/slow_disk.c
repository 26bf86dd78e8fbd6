/*
 * slow_disk.c - a library that delays a bookie's syncs or reads by 300 ms.
 *
 * The environment variable SLOW_DISK names a prefix. Syncs are slow while the file
 * PREFIX.sync exists. Reads are slow while PREFIX.read exists, and always miss the
 * page cache. An entry log is not completed while PREFIX.flush exists.
 *
 * No data is really synced, so that the load on the machine's disk has no effect.
 */
#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <poll.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/uio.h>
#include <unistd.h>

#define DELAY_MS 300

static bool
is_slow(const char *operation)
{
	const char *prefix = getenv("SLOW_DISK");
	char path[PATH_MAX];

	if (prefix == NULL)
		return (false);
	(void)snprintf(path, sizeof(path), "%s.%s", prefix, operation);
	return (access(path, F_OK) == 0);
}

int
fdatasync(int fd)
{
	(void)fd;
	if (is_slow("sync"))
		(void)poll(NULL, 0, DELAY_MS);
	return (0);
}

int
rename(const char *from, const char *to)
{
	while (strstr(from, ".log.new") != NULL && is_slow("flush"))
		(void)poll(NULL, 0, DELAY_MS);
	return (renameat(AT_FDCWD, from, AT_FDCWD, to));
}

ssize_t
pread(int fd, void *data, size_t len, off_t offset)
{
	const struct iovec iov = {data, len};

	if (is_slow("read"))
		(void)poll(NULL, 0, DELAY_MS);
	return (preadv(fd, &iov, 1, offset));
}

ssize_t
preadv2(int fd, const struct iovec *iov, int count, off_t offset, int flags)
{
	if ((flags & RWF_NOWAIT) != 0) {
		errno = EAGAIN;
		return (-1);
	}
	return (preadv(fd, iov, count, offset));
}
