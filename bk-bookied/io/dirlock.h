/* dirlock.h - a lock that lets only one process use a bookie directory. */
#ifndef BOOKIE_DIRLOCK_H
#define BOOKIE_DIRLOCK_H

#include "base/status.h"

#include <stddef.h>

/* Lock `dir` until *fd is closed or the process exits. Return BK_OK, BK_ECONFIG
 * if another process holds the lock, or BK_ESYS. On failure, write a
 * description to `why`, including the lock owner's pid if known. */
enum bk_status dirlock_take(const char *dir, int *fd, char *why,
    size_t why_size);

#endif
