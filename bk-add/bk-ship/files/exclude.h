/* exclude.h - decides which files --exclude leaves out. */
#ifndef ADD_EXCLUDE_H
#define ADD_EXCLUDE_H

#include "bk-add/bk-ship/follow/ship_options.h"

/* Return whether `path` is an excluded file, or a rotated version of one. */
bool exclude_names(const struct ship_options *in, const char *path);
/* Return whether the matching `path` leads to an excluded file through a symbolic link, or is
 * named like a backup of one. `variable` points into `path`, after the pattern's fixed part. */
bool exclude_names_indirectly(const struct ship_options *in, const char *path,
    const char *variable);
/* Return whether the directory `path` is excluded with all its files. */
bool exclude_names_directory(const struct ship_options *in, const char *path);

#endif
