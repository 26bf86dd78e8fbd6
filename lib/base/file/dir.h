/*
 * dir.h - durable creation of directories, and readdir(3) with error reporting.
 */
#ifndef BK_DIR_H
#define BK_DIR_H

#include <dirent.h>

/*
 * Create a directory (mode 0700) and any missing parents (mode 0755), and sync
 * the parent of each. Without that sync, a power failure can lose a new
 * directory along with all files synced in it.
 *
 * If made is not NULL, *made is set to whether the directory is new. Returns 0,
 * or -1 with errno.
 */
int bk_dir_make(const char *path, bool *made);
/* Like bk_dir_make(), but accept a file system that cannot sync directories. Some network
 * file systems say so with EINVAL. */
int bk_dir_make_anywhere(const char *path);

/* Syncs the directory that contains an existing path. Returns 0, or -1 with
 * errno, for example if that directory is writable but not readable. */
int bk_dir_sync_parent(const char *path);

/* Read the next directory entry. Returns 1 and sets *name, which is valid until
 * the next call. Returns 0 at the end, or -1 with errno if the listing is
 * incomplete. */
int bk_dir_next(DIR *d, const char **name);

#endif
