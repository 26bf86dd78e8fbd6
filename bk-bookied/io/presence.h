/*
 * presence.h - detects that an open file has lost its name or its end, and puts
 * such a file back. Any thread may call these functions.
 */
#ifndef BOOKIE_PRESENCE_H
#define BOOKIE_PRESENCE_H

#include "base/buf.h"

#include <stdint.h>

/* Return true if dir/name no longer names the file of `fd`, or if that file has
 * fewer than `size` bytes. An error that leaves this unknown yields false. */
bool presence_is_lost(int fd, const char *dir, const char *name, uint64_t size);

/*
 * Durably create dir/name. A file that already has that name is kept with the
 * suffix ".bad". Return 0, or -1 with errno set.
 *
 * presence_write() takes the contents from `bytes`, and presence_copy() from the
 * first `size` bytes of `fd`. Afterwards `fd` refers to the new file, even for
 * threads that are using it. presence_write() accepts -1 for `fd`.
 */
int presence_write(int fd, const char *dir, const char *name,
    struct bk_bytes bytes);
int presence_copy(int fd, const char *dir, const char *name, uint64_t size);

#endif
