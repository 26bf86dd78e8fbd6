/*
 * disk.h - wrappers for the system calls that access the bookie's files.
 *
 * The journal and the ledger storage use these wrappers so that tests can
 * record or fail any call. Any thread may call them. They return 0 or a byte
 * count, or -1 with errno set. Interrupted and partial system calls are
 * resumed. Opening, renaming or removing a file fails with ESTALE if the lock
 * on its directory is lost; see dirlock.h.
 */
#ifndef BOOKIE_DISK_H
#define BOOKIE_DISK_H

#include "bk-bookied/io/pace.h"

#include <errno.h>
#include <stdatomic.h>
#include <stddef.h>
#include <stdint.h>
#include <sys/types.h>

enum { DISK_BLOCK = 4096 };

/* Open a file with O_CLOEXEC added. Close it with disk_close(). */
int disk_open(const char *path, int flags, mode_t mode);
/* Close fd unless it is -1. Errors are ignored, because only disk_sync()
 * guarantees that data is stored. */
void disk_close(int fd);

/* Read len bytes. The result is less than len only at the end of the file. */
ssize_t disk_read(int fd, void *data, size_t len, uint64_t offset);
/* Write all len bytes. After a failure, any part may have been written. */
int disk_write(int fd, const void *data, size_t len, uint64_t offset);
/* Choose whether later writes to fd bypass the page cache (O_DIRECT). If the file
 * system rejects such a write, disk_write() turns the mode off and tries again. */
void disk_set_direct(int fd, bool direct);
/* Like disk_write(), but bypass the page cache if the file system allows it.
 * This suits data that is written once and is unlikely to be read soon. The
 * buffer address, len and offset must be multiples of DISK_BLOCK, and no other
 * thread may use fd during the call. */
int disk_write_direct(int fd, const void *data, size_t len, uint64_t offset);
/* Like disk_read(), but bypass the page cache if the file system allows it and
 * the arguments are aligned as for disk_write_direct(). No other thread may use
 * fd during the call. */
ssize_t disk_read_direct(int fd, void *data, size_t len, uint64_t offset);
/* Make the file's data and size durable. Never retry after a failure: the
 * kernel may have dropped the data and report success the second time. */
int disk_sync(int fd);

/* Allocate size bytes and fill them with zeros, without syncing, as fast as `pace`
 * allows. Fail with ECANCELED once *cancel is true. Either pointer may be NULL. */
int disk_fill(int fd, uint64_t size, struct pace *pace,
    const atomic_bool *cancel);

/* Write "dir/name" to path. Fail with ENAMETOOLONG if it exceeds PATH_MAX. */
int disk_path(char *path, const char *dir, const char *name);
/* Make the entries of a directory durable. */
int disk_sync_dir(const char *dir);
/* Rename a file within dir, and sync dir. */
int disk_rename(const char *dir, const char *from, const char *to);
/* Remove a file from dir, and sync dir. */
int disk_remove(const char *dir, const char *name);

/* Return 1 if dir's file system overwrites data in place, or 0 if it allocates
 * new blocks, as btrfs and ZFS do. */
int disk_overwrites_in_place(const char *dir);
/* The size of a file system and its usable free space, in bytes. */
struct disk_space {
	uint64_t size, avail;
};
/* Measure dir's file system. Both values are UINT64_MAX if they are unknown. */
struct disk_space disk_space(const char *dir);

/* disk_is_full() returns whether an errno value means that the disk is full.
 * disk_is_exhausted() tests for a lack of memory or file descriptors. Only
 * these errors are worth retrying. */
bool disk_is_full(int error);
bool disk_is_exhausted(int error);
/* Set errno to EBADMSG, which means damaged data here, and return -1. */
static inline int
disk_damaged(void)
{
	errno = EBADMSG;
	return (-1);
}

/* A test can install a hook that runs before each call and makes it fail by
 * returning an errno value. Each operation below lists the fields of struct
 * disk_call that it sets. */
enum disk_op {
	DISK_OPEN,     /* path */
	DISK_READ,     /* fd, len, offset */
	DISK_WRITE,    /* fd, data, len, offset */
	DISK_SYNC,     /* fd */
	DISK_FILL,     /* fd, len */
	DISK_SYNC_DIR, /* path */
	DISK_RENAME,   /* path, to */
	DISK_REMOVE,   /* path */
};

struct disk_call {
	enum disk_op op;
	int fd;
	const char *path;
	const char *to;
	const void *data;
	uint64_t len;
	uint64_t offset;
};

typedef int disk_hook(void *arg, const struct disk_call *call);
/* Install a hook, or remove it with NULL. No other thread may be running. */
void disk_set_hook(disk_hook *hook, void *arg);

#endif
