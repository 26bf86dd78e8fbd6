/*
 * reclaim.h - logs that nothing needs any more are removed.
 */
#ifndef BOOKIE_RECLAIM_H
#define BOOKIE_RECLAIM_H

#include "bk-bookied/jobs/usage.h"

/* Remove those of the logs that are over, their number into *removed; pause as
 * for merge_files(). 0, or -1 with errno set. */
int reclaim_logs(const struct usage *u, struct logs *logs, size_t *removed,
    bool (*pause)(void *arg), void *arg);

#endif
