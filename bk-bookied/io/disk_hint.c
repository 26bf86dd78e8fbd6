/* disk_hint.c - calls that affect only the timing of disk access and the use of
 * the page cache. */
#include "bk-bookied/io/disk_hint.h"
#include "base/os/optional.h"
#include "loop/core/loop.h"

#include <errno.h>
#include <fcntl.h>
#include <signal.h>
#include <sys/stat.h>
#include <sys/uio.h>
#include <time.h>
#include <unistd.h>

ssize_t
disk_read_cached(int fd, void *data, size_t len, uint64_t offset)
{
	struct iovec iov = {.iov_base = data, .iov_len = len};
	ssize_t n;

	n = preadv2(fd, &iov, 1, (off_t)offset, RWF_NOWAIT);
	/* Fail with EAGAIN, so that the caller repeats the read in blocking
	 * mode. A short read may mean either end of file or uncached data, and
	 * some file systems do not support RWF_NOWAIT. */
	if ((n >= 0 && (size_t)n < len) ||
	    (n == -1 && bk_is_unsupported(errno))) {
		errno = EAGAIN;
		return (-1);
	}
	return (n);
}

int
disk_start_writeback(int fd, uint64_t offset, uint64_t len)
{
	int r = sync_file_range(fd, (off_t)offset, (off_t)len,
	    SYNC_FILE_RANGE_WRITE);

	return (r == -1 && bk_is_unsupported(errno) ? 0 : r);
}

void
disk_uncache(int fd, uint64_t len)
{
	(void)posix_fadvise(fd, 0, (off_t)len, POSIX_FADV_DONTNEED);
}

uint64_t
disk_orphan_size(int fd)
{
	struct stat st;

	/* The kernel grants a write lease only if the file is not open elsewhere.
	 * Breaking a lease sends a signal, so choose one that is ignored. */
	if (fstat(fd, &st) == -1 || st.st_nlink != 0 ||
	    fcntl(fd, F_SETSIG, SIGURG) == -1 ||
	    fcntl(fd, F_SETLEASE, F_WRLCK) == -1)
		return (0);
	(void)fcntl(fd, F_SETLEASE, F_UNLCK);
	return ((uint64_t)st.st_size);
}

bool
disk_shrink(int fd, uint64_t size)
{
	int64_t began = bk_clock_now(), took;

	if (ftruncate(fd, (off_t)size) == -1)
		return (false);
	took = bk_clock_now() - began;
	if (took < BK_SECOND)
		(void)nanosleep(&(struct timespec){.tv_nsec = (long)took},
		    NULL);
	return (true);
}
