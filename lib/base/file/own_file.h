/*
 * own_file.h - tests whether a path still names a file that this process has
 * open, so that the process leaves a successor's file of the same name alone.
 *
 * The open descriptor keeps the file system from reusing the inode number. For
 * a socket file or a directory, open the descriptor with O_PATH. `at` is a
 * directory descriptor or AT_FDCWD, as for openat(2).
 */
#ifndef BK_OWN_FILE_H
#define BK_OWN_FILE_H

/* Return 1 if `path` names the file of `fd`, 0 if it names another file or
 * none, or -1 with errno if that cannot be determined. */
int bk_own_file_at(int fd, int at, const char *path);

/* Remove `path` if it names the file of `fd`, and close `fd`. Does nothing if
 * `fd` is -1. Errors are ignored, because a leftover file is the safe result. */
void bk_own_file_remove(int fd, int at, const char *path);

#endif
