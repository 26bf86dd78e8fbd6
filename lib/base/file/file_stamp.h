/* file_stamp.h - detects that a file has changed since it was read. */
#ifndef BK_FILE_STAMP_H
#define BK_FILE_STAMP_H

#include <sys/stat.h>

/* Store the status of the file in *stamp, and return whether it differs from the
 * status that was there. Call this before reading the file. A path that is NULL
 * or missing counts as unchanged, because there is nothing to read. */
bool bk_file_restamp(const char *path, struct stat *stamp);

/* Return whether a stamped file can be read a second time, unlike a pipe. That
 * includes the zeroed stamp of a path that is NULL. */
static inline bool
bk_file_is_rereadable(const struct stat *stamp)
{
	return (stamp->st_mode == 0 || S_ISREG(stamp->st_mode));
}

#endif
