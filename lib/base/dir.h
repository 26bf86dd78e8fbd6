/*
 * dir.h - directories: making them so that they stay, reading them to the end.
 */
#ifndef BK_DIR_H
#define BK_DIR_H

#include <dirent.h>
#include <stdbool.h>

/* Make a directory (mode 0700) and those above it (0755) where they are missing,
 * and make their names durable: a new directory is lost with the power, and all
 * that is synced in it, until the one above it is synced. *made (or NULL): it
 * was not there. 0, or -1 with errno set. */
int bk_dir_make(const char *path, bool *made);

/* Syncs the directory that contains an existing path. Returns 0, or -1 with errno,
 * for example if that directory is writable but not readable. */
int bk_dir_sync_parent(const char *path);

/* The next name in a directory, good until the next call: 1; 0 after the last one,
 * or -1 with errno set: there may be more. */
int bk_dir_next(DIR *d, const char **name);

#endif
