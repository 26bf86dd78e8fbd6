/* fs.c - implements fs.h with system calls. */
#include "bk-add/writer/fs/fs.h"

#include "base/file/dir.h"
#include "base/os/optional.h"
#include "env/env.h"

#include <errno.h>
#include <fcntl.h>
#include <glob.h>
#include <linux/magic.h>
#include <stdlib.h>
#include <sys/inotify.h>
#include <sys/param.h>
#include <sys/stat.h>
#include <sys/sysmacros.h>
#include <sys/vfs.h>
#include <unistd.h>

#define EVENTS (IN_MODIFY | IN_ATTRIB | IN_CREATE | IN_DELETE | IN_MOVE)
/* The most descriptors that idle files leave free. */
#define RESERVED_FDS 256
#define ZFS_MAGIC 0x2fc12fc1

static int64_t
nanoseconds(struct statx_timestamp t)
{
	const int64_t max = INT64_MAX / 4 / BK_SECOND;

	return (MAX(-max, MIN(t.tv_sec, max)) * BK_SECOND + t.tv_nsec);
}

/* Call statx(2), or fstatat(2) where a sandbox forbids the newer call. */
static int
stat_extended(int dirfd, const char *path, int flags, struct statx *x)
{
	struct stat st;

	if (statx(dirfd, path, flags, STATX_BASIC_STATS | STATX_BTIME, x) == 0)
		return (0);
	if (!bk_is_unsupported(errno) || fstatat(dirfd, path, &st, flags) == -1)
		return (-1);
	*x = (struct statx){.stx_mode = (uint16_t)st.st_mode,
	    .stx_ino = st.st_ino,
	    .stx_mtime = {.tv_sec = st.st_mtim.tv_sec,
		.tv_nsec = (uint32_t)st.st_mtim.tv_nsec},
	    .stx_ctime = {.tv_sec = st.st_ctim.tv_sec,
		.tv_nsec = (uint32_t)st.st_ctim.tv_nsec},
	    .stx_size = (uint64_t)st.st_size,
	    .stx_uid = st.st_uid,
	    .stx_gid = st.st_gid,
	    .stx_dev_major = major(st.st_dev),
	    .stx_dev_minor = minor(st.st_dev),
	    .stx_nlink = (uint32_t)st.st_nlink};
	return (0);
}

static int
stat_at(int dirfd, const char *path, int flags, unsigned type,
    struct file_info *info)
{
	struct statx st;

	if (stat_extended(dirfd, path, flags, &st) == -1)
		return (-1);
	if ((st.stx_mode & S_IFMT) != type) {
		errno = EINVAL;
		return (-1);
	}
	*info = (struct file_info){.device = (uint64_t)st.stx_dev_major << 32 |
		st.stx_dev_minor,
	    .inode = st.stx_ino,
	    .birth = st.stx_mask & STATX_BTIME ? nanoseconds(st.stx_btime) : 0,
	    .mtime = nanoseconds(st.stx_mtime),
	    .ctime = nanoseconds(st.stx_ctime),
	    .size = (int64_t)st.stx_size,
	    .uid = st.stx_uid,
	    .gid = st.stx_gid,
	    .mode = st.stx_mode,
	    .nlinks = st.stx_nlink};
	return (0);
}

int
fs_stat(const char *path, enum fs_type type, struct file_info *info)
{
	return (stat_at(AT_FDCWD, path,
	    type == FS_NOT_LINK ? AT_SYMLINK_NOFOLLOW : 0,
	    type == FS_DIRECTORY ? S_IFDIR : S_IFREG, info));
}

char *
fs_resolve(const char *path)
{
	return (realpath(path, NULL));
}

int
fs_open(const char *path)
{
	return (open(path, O_RDONLY | O_NONBLOCK | O_CLOEXEC));
}

void
fs_close(int fd)
{
	(void)close(fd);
}

/* A new descriptor has the lowest free number, so the high numbers stay available
 * for connections and for the files that are being read. */
bool
fs_is_scarce(int fd)
{
	long limit = sysconf(_SC_OPEN_MAX);

	return (limit > 0 && fd >= limit - MIN(limit / 2, RESERVED_FDS));
}

int
fs_stat_open(int fd, struct file_info *info)
{
	return (stat_at(fd, "", AT_EMPTY_PATH, S_IFREG, info));
}

int
fs_space(int fd, int64_t *available, int64_t *total)
{
	struct statfs fs;

	if (fstatfs(fd, &fs) == -1)
		return (-1);
	*available = (int64_t)(fs.f_bavail * (uint64_t)fs.f_frsize);
	*total = (int64_t)(fs.f_blocks * (uint64_t)fs.f_frsize);
	return (0);
}

ssize_t
fs_read(int fd, void *data, size_t len, int64_t offset)
{
	return (pread(fd, data, len, offset));
}

/* lseek(2) counts the end of a file as a hole. */
int64_t
fs_next_hole(int fd, int64_t offset)
{
	int64_t size = lseek(fd, 0, SEEK_END);
	int64_t hole = lseek(fd, offset, SEEK_HOLE);

	return (hole != -1 && hole < size ? hole : INT64_MAX);
}

int64_t
fs_next_data(int fd, int64_t offset)
{
	int64_t data = lseek(fd, offset, SEEK_DATA);

	if (data != -1)
		return (data);
	return (errno == ENXIO ? INT64_MAX : offset);
}

int
fs_list(const char *path,
    int (*each)(void *arg, const char *name, const struct file_info *info),
    void *arg)
{
	DIR *dir = opendir(path);
	struct file_info info;
	const char *name;
	int more, error;

	if (dir == NULL)
		return (-1);
	while ((more = bk_dir_next(dir, &name)) == 1)
		if (stat_at(dirfd(dir), name, AT_SYMLINK_NOFOLLOW, S_IFREG,
			&info) == 0 &&
		    (more = each(arg, name, &info)) == -1)
			break;
	error = errno;
	(void)closedir(dir);
	errno = error;
	return (more);
}

/* glob(3) passes no argument to its error callback. */
static struct {
	void (*each)(void *arg, const char *path, int error);
	void *arg;
} globbing;

static int
on_glob_error(const char *path, int error)
{
	if (error != ENOENT && error != ENOTDIR)
		globbing.each(globbing.arg, path, error);
	return (0);
}

void
fs_glob(const char *pattern,
    void (*each)(void *arg, const char *path, int error), void *arg)
{
	glob_t g = {0};

	globbing.each = each;
	globbing.arg = arg;
	if (glob(pattern, GLOB_NOSORT, on_glob_error, &g) == GLOB_NOSPACE)
		each(arg, pattern, ENOMEM);
	for (size_t i = 0; i < g.gl_pathc; i++)
		each(arg, g.gl_pathv[i], 0);
	globfree(&g);
}

int
fs_notify_open(void)
{
	return (inotify_init1(IN_NONBLOCK | IN_CLOEXEC));
}

int
fs_notify_add(int fd, const char *directory)
{
	return (inotify_add_watch(fd, directory, EVENTS | IN_ONLYDIR));
}

void
fs_notify_remove(int fd, int wd)
{
	(void)inotify_rm_watch(fd, wd);
}

ssize_t
fs_notify_read(int fd, void *events, size_t len)
{
	return (read(fd, events, len));
}

bool
fs_notifies_all(const char *directory)
{
	struct statfs fs;

	if (statfs(directory, &fs) == -1)
		return (false);
	switch ((uint32_t)fs.f_type) {
	case EXT4_SUPER_MAGIC:
	case XFS_SUPER_MAGIC:
	case BTRFS_SUPER_MAGIC:
	case F2FS_SUPER_MAGIC:
	case TMPFS_MAGIC:
	case OVERLAYFS_SUPER_MAGIC:
	case ZFS_MAGIC:
		return (true);
	default:
		return (false);
	}
}
