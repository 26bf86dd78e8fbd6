/*
 * shared_dir.h - directories that the members of a group use together.
 *
 * A directory is shared if it has the set-group-ID bit, its group has all
 * rights, and other users cannot write to it, as with the mode 2770.
 */
#ifndef BK_SHARED_DIR_H
#define BK_SHARED_DIR_H

#include <sys/stat.h>

bool bk_shared_dir_is(const struct stat *dir);
bool bk_shared_dir_at(const char *path);
/* Return whether the directory that contains `path` is shared. */
bool bk_shared_dir_contains(const char *path);
/* If `dir` is shared, give its group the owner's rights to the open file or
 * directory `fd`. This has no effect on another user's file. */
void bk_shared_dir_grant(const struct stat *dir, int fd);

/* Between these calls, a thread of root accesses files as the owner of `dir`.
 * The owner can thus use the files that root creates, and cannot redirect root
 * with symbolic links. The calls do nothing for other users. */
void bk_dir_owner_begin(const struct stat *dir);
void bk_dir_owner_end(const struct stat *dir);

#endif
