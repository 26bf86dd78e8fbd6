/* log_name.h - builds a log's name from the host name and a file's name. */
#ifndef ADD_LOG_NAME_H
#define ADD_LOG_NAME_H

#include "meta/chain/chain.h"

/*
 * Replace %h in `format` with the host name, and %f with the relative path
 * `file`, in which each "/" becomes ".". If there is a %f, each "." of the host name
 * becomes "_". A value that is ambiguous, too long or invalid in a name is altered
 * and gets its hash appended, so that different values give different names.
 *
 * Return whether the result is a valid name. That depends only on `format`, and
 * on whether `file` is NULL, which makes %f invalid.
 */
bool log_name_expand(const char *format, const char *file,
    char name[BK_NAME_MAX + 1]);
/* Return a glob(7) pattern, from malloc(), for the names that the valid `format` gives to
 * the files that match `pattern`. Return NULL if the format yields no valid name. */
char *log_name_glob(const char *format, const char *pattern);

#endif
