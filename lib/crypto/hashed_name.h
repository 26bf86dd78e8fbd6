/* hashed_name.h - turns arbitrary text into a unique part of a log's name. */
#ifndef BK_HASHED_NAME_H
#define BK_HASHED_NAME_H

#include <stddef.h>

#define BK_NAME_HASH_DIGITS 16

/* Write a valid form of `value`, a hyphen and the value's hash to `out`, in at
 * most `max` bytes and a NUL. */
void bk_hashed_name(const char *value, size_t max, char *out);

#endif
