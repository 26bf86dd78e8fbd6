/*
 * fs.h - every access of the shipper to files and directories.
 *
 * fs.c makes the system calls. The test in t/sim/histories links an implementation in
 * memory instead, so the shipper must use no other way to look at a file. Unless
 * noted, a function that fails returns -1 or NULL and sets errno.
 */
#ifndef ADD_FS_H
#define ADD_FS_H

#include <stdint.h>
#include <sys/types.h>

/* The attributes of a file. The times are Unix times in nanoseconds. */
struct file_info {
	uint64_t device, inode;
	int64_t birth; /* 0 if the file system does not record it. */
	int64_t mtime, ctime, size;
	uint32_t uid, gid, mode, nlinks;
};

enum fs_type {
	FS_FILE,     /* A regular file, or a symbolic link to one. */
	FS_NOT_LINK, /* A regular file itself. */
	FS_DIRECTORY,
};

/* Return whether `info` describes the file with this inode and birth time. */
static inline bool
file_info_is(const struct file_info *info, uint64_t inode, int64_t birth)
{
	return (info->inode == inode &&
	    (info->birth == birth || info->birth == 0 || birth == 0));
}

/* Return whether the file was renamed after its last write, or had its attributes
 * changed. */
static inline bool
file_was_moved(const struct file_info *info)
{
	return (info->ctime > info->mtime);
}

/* Get the attributes of a file. EINVAL means that it has another type. */
int fs_stat(const char *path, enum fs_type type, struct file_info *info);
/* Return `path` as an absolute path without symbolic links, from malloc(). */
char *fs_resolve(const char *path);

/* Open a file for reading, and return its descriptor. */
int fs_open(const char *path);
void fs_close(int fd);
/* Return whether `fd` shows that the process is running out of descriptors. */
bool fs_is_scarce(int fd);
int fs_stat_open(int fd, struct file_info *info);
/* Get the bytes that ordinary users can still write to the file system, and its size. */
int fs_space(int fd, int64_t *available, int64_t *total);
ssize_t fs_read(int fd, void *data, size_t len, int64_t offset);
/* Return the first offset from `offset` on that is in a hole, or that is not. The
 * result is INT64_MAX if the file has no such byte. */
int64_t fs_next_hole(int fd, int64_t offset);
int64_t fs_next_data(int fd, int64_t offset);

/* Call each() for the regular files of a directory, until it returns -1. */
int fs_list(const char *path,
    int (*each)(void *arg, const char *name, const struct file_info *info),
    void *arg);
/* Call each() for the paths that match a glob(7) pattern, in any order. `error`
 * is 0, or the errno of a directory `path` that cannot be searched. */
void fs_glob(const char *pattern,
    void (*each)(void *arg, const char *path, int error), void *arg);

/* These functions work like those of inotify(7). */
int fs_notify_open(void);
int fs_notify_add(int fd, const char *directory);
void fs_notify_remove(int fd, int wd);
ssize_t fs_notify_read(int fd, void *events, size_t len);
/* Return whether all changes in a directory cause notifications. On NFS, those by
 * other machines do not. */
bool fs_notifies_all(const char *directory);

#endif
