/* path.h - handles the different spellings of a file's path. */
#ifndef BK_BASE_PATH_H
#define BK_BASE_PATH_H

#include <stdbool.h>
#include <stddef.h>

/* Return whether two paths name the same file. If either file does not exist,
 * compare the components of the paths instead. */
bool bk_same_path(const char *a, const char *b);
/* Copy `path` to `out` in a form that is valid in every working directory. If
 * that form is unknown or does not fit, copy the path unchanged. Return false if
 * the result is truncated. */
bool bk_absolute_path(const char *path, char *out, size_t size);

#endif
