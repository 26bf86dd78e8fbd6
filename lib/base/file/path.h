/* path.h - handles the different spellings of a file's path. */
#ifndef BK_BASE_PATH_H
#define BK_BASE_PATH_H

#include <stddef.h>

/* Return the part of `path` after its last slash, or all of it if it has none. */
const char *bk_base_name(const char *path);
/* Return whether two paths name the same file. If either file does not exist,
 * compare the components of the paths instead. */
bool bk_same_path(const char *a, const char *b);
/* Copy `path` to `out` in a form that is valid in every working directory. If
 * that form is unknown or does not fit, copy the path unchanged. Return false if
 * the result is truncated. */
bool bk_absolute_path(const char *path, char *out, size_t size);

#endif
