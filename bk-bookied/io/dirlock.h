/* dirlock.h - a lock that lets only one process use a bookie directory. */
#ifndef BOOKIE_DIRLOCK_H
#define BOOKIE_DIRLOCK_H

#include "base/status.h"

#include <stddef.h>

/* Lock dir until *fd is closed or the process exits. Return BK_OK, BK_ECONFIG
 * if another process holds the lock, or BK_ESYS. After a failure, why describes
 * it and names the lock owner's pid if that is known. */
enum bk_status dirlock_take(const char *dir, int *fd, char *why,
    size_t why_size);

#endif
