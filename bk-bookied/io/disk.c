/* disk.c - wrappers that resume interrupted file system calls and let tests
 * inject faults. */
#include "bk-bookied/io/disk.h"

#include "base/os/optional.h"
#include "bk-bookied/io/dirlock.h"

#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <linux/magic.h>
#include <stdio.h>
#include <sys/statfs.h>
#include <unistd.h>

/* The size of each write of disk_fill(). A journal sync may have to wait for one. */
#define FILL_STEP (128 * 1024)

/* The statfs(2) magic numbers of copy-on-write file systems that linux/magic.h
 * may not define. */
#define MAGIC_ZFS 0x2fc12fc1
#define MAGIC_BCACHEFS 0xca451a4e

static disk_hook *hook;
static void *hook_arg;

void
disk_set_hook(disk_hook *fn, void *arg)
{
	hook = fn;
	hook_arg = arg;
}

/* Return false with errno set if the call must fail: its file is in a directory
 * that this process no longer owns, or the test hook injects a failure. */
static bool
may_run(const struct disk_call *call)
{
	int error = 0;

	if (call->path != NULL && call->op != DISK_SYNC_DIR &&
	    dirlock_lost(call->path) != NULL)
		error = ESTALE;
	else if (hook != NULL)
		error = hook(hook_arg, call);
	if (error != 0)
		errno = error;
	return (error == 0);
}

int
disk_open(const char *path, int flags, mode_t mode)
{
	struct disk_call call = {.op = DISK_OPEN, .fd = -1, .path = path};
	int fd;

	if (!may_run(&call))
		return (-1);
	do
		fd = open(path, flags | O_CLOEXEC, mode);
	while (fd == -1 && errno == EINTR);
	return (fd);
}

void
disk_close(int fd)
{
	if (fd != -1)
		(void)close(fd);
}

ssize_t
disk_read(int fd, void *data, size_t len, uint64_t offset)
{
	struct disk_call call = {.op = DISK_READ,
	    .fd = fd,
	    .len = len,
	    .offset = offset};
	size_t done = 0;

	if (!may_run(&call))
		return (-1);
	while (done < len) {
		ssize_t n = pread(fd, (uint8_t *)data + done, len - done,
		    (off_t)(offset + done));

		if (n == -1 && errno == EINTR)
			continue;
		if (n == -1)
			return (-1);
		if (n == 0)
			break;
		done += (size_t)n;
	}
	return ((ssize_t)done);
}

static int
write_all(int fd, const uint8_t *data, size_t len, uint64_t offset)
{
	while (len > 0) {
		ssize_t n = pwrite(fd, data, len, (off_t)offset);

		if (n == -1 && errno == EINTR)
			continue;
		if (n == -1)
			return (-1);
		data += n;
		len -= (size_t)n;
		offset += (uint64_t)n;
	}
	return (0);
}

void
disk_set_direct(int fd, bool direct)
{
	/* F_SETFL also clears the other status flags, which is harmless because
	 * the bookie sets none. */
	(void)fcntl(fd, F_SETFL, direct ? O_DIRECT : 0);
}

/* Write, and turn O_DIRECT off if the file system rejects the write. */
static int
write_any_mode(int fd, const uint8_t *data, size_t len, uint64_t offset)
{
	int rc = write_all(fd, data, len, offset);

	if (rc == 0 || errno != EINVAL)
		return (rc);
	disk_set_direct(fd, false);
	return (write_all(fd, data, len, offset));
}

int
disk_write(int fd, const void *data, size_t len, uint64_t offset)
{
	struct disk_call call = {.op = DISK_WRITE,
	    .fd = fd,
	    .data = data,
	    .len = len,
	    .offset = offset};

	return (may_run(&call) ? write_any_mode(fd, data, len, offset) : -1);
}

static int
write_direct(int fd, const uint8_t *data, size_t len, uint64_t offset)
{
	int rc, error;

	disk_set_direct(fd, true);
	rc = write_any_mode(fd, data, len, offset);
	error = errno;
	disk_set_direct(fd, false);
	errno = error;
	return (rc);
}

int
disk_write_direct(int fd, const void *data, size_t len, uint64_t offset)
{
	struct disk_call call = {.op = DISK_WRITE,
	    .fd = fd,
	    .data = data,
	    .len = len,
	    .offset = offset};

	return (may_run(&call) ? write_direct(fd, data, len, offset) : -1);
}

ssize_t
disk_read_direct(int fd, void *data, size_t len, uint64_t offset)
{
	ssize_t n;
	int error;

	disk_set_direct(fd, true);
	n = disk_read(fd, data, len, offset);
	error = errno;
	disk_set_direct(fd, false);
	if (n == -1 && error == EINVAL)
		return (disk_read(fd, data, len, offset));
	errno = error;
	return (n);
}

int
disk_sync(int fd)
{
	struct disk_call call = {.op = DISK_SYNC, .fd = fd};

	return (may_run(&call) ? fdatasync(fd) : -1);
}

/* Allocate the whole file first, so that a full disk is detected early. */
static int
allocate(int fd, uint64_t size)
{
	if (fallocate(fd, 0, 0, (off_t)size) == 0)
		return (0);
	return (bk_is_unsupported(errno) ? 0 : -1);
}

int
disk_fill(int fd, uint64_t size, struct pace *pace, const atomic_bool *cancel)
{
	/* A const array of zeros would take space in the executable. This array
	 * is not const, so it goes in the BSS. */
	alignas(DISK_BLOCK) static uint8_t zeros[FILL_STEP];
	struct disk_call call = {.op = DISK_FILL, .fd = fd, .len = size};
	uint64_t at;

	if (!may_run(&call) || allocate(fd, size) == -1)
		return (-1);
	for (at = 0; at < size; at += FILL_STEP) {
		size_t n =
		    size - at < FILL_STEP ? (size_t)(size - at) : FILL_STEP;

		pace_wait(pace, at);
		if (cancel != NULL && atomic_load(cancel)) {
			errno = ECANCELED;
			return (-1);
		}
		if (write_direct(fd, zeros, n, at) == -1)
			return (-1);
		/* Write this chunk to disk now, so that dirty pages do not pile
		 * up on file systems without O_DIRECT. This is not a sync; the
		 * caller must still sync the file. */
		(void)sync_file_range(fd, (off_t)at, (off_t)n,
		    SYNC_FILE_RANGE_WRITE | SYNC_FILE_RANGE_WAIT_AFTER);
	}
	return (0);
}

int
disk_path(char *path, const char *dir, const char *name)
{
	int n = snprintf(path, PATH_MAX, "%s/%s", dir, name);

	if (n >= 0 && n < PATH_MAX)
		return (0);
	errno = ENAMETOOLONG;
	return (-1);
}

int
disk_sync_dir(const char *dir)
{
	struct disk_call call = {.op = DISK_SYNC_DIR, .fd = -1, .path = dir};
	int fd, rc, error;

	if (!may_run(&call))
		return (-1);
	fd = open(dir, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
	if (fd == -1)
		return (-1);
	rc = fsync(fd);
	error = errno;
	(void)close(fd);
	errno = error;
	return (rc);
}

int
disk_rename(const char *dir, const char *from, const char *to)
{
	char old[PATH_MAX], new[PATH_MAX];
	struct disk_call call = {.op = DISK_RENAME,
	    .fd = -1,
	    .path = old,
	    .to = new};

	if (disk_path(old, dir, from) == -1 || disk_path(new, dir, to) == -1)
		return (-1);
	if (!may_run(&call) || rename(old, new) == -1)
		return (-1);
	return (disk_sync_dir(dir));
}

int
disk_remove(const char *dir, const char *name)
{
	char path[PATH_MAX];
	struct disk_call call = {.op = DISK_REMOVE, .fd = -1, .path = path};

	if (disk_path(path, dir, name) == -1)
		return (-1);
	if (!may_run(&call) || unlink(path) == -1)
		return (-1);
	return (disk_sync_dir(dir));
}

int
disk_overwrites_in_place(const char *dir)
{
	struct statfs fs;

	if (statfs(dir, &fs) == -1)
		return (-1);
	switch ((unsigned long)fs.f_type) {
	case BTRFS_SUPER_MAGIC:
	case F2FS_SUPER_MAGIC:
	case NILFS_SUPER_MAGIC:
	case MAGIC_ZFS:
	case MAGIC_BCACHEFS:
		return (0);
	default:
		return (1);
	}
}

struct disk_space
disk_space(const char *dir)
{
	struct statfs fs;

	if (statfs(dir, &fs) == -1 || fs.f_blocks == 0)
		return ((struct disk_space){UINT64_MAX, UINT64_MAX});
	return ((struct disk_space){
	    .size = (uint64_t)fs.f_blocks * (uint64_t)fs.f_bsize,
	    .avail = (uint64_t)fs.f_bavail * (uint64_t)fs.f_bsize,
	});
}

bool
disk_is_full(int error)
{
	return (error == ENOSPC || error == EDQUOT);
}

bool
disk_is_exhausted(int error)
{
	return (error == ENOMEM || error == EMFILE || error == ENFILE);
}
