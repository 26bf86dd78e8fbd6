/*
 * dirlock.h - one process at a time on a directory of a bookie.
 */
#ifndef BOOKIE_DIRLOCK_H
#define BOOKIE_DIRLOCK_H

#include "base/status.h"

#include <stddef.h>

/* Lock dir; the lock ends with the descriptor. BK_OK, BK_ECONFIG (in use, by
 * whom) or BK_ESYS, with why filled. */
enum bk_status dirlock_take(const char *dir, int *fd, char *why,
    size_t why_size);

#endif
