/* reclaim.h - removes entry logs that hold no live data. */
#ifndef BOOKIE_RECLAIM_H
#define BOOKIE_RECLAIM_H

#include "bk-bookied/jobs/usage.h"

/*
 * Remove the logs that are unused according to u, and count them in *removed.
 * pause is as for merge_files(). Return 0, or -1 with errno set.
 */
int reclaim_logs(const struct usage *u, struct logs *logs, size_t *removed,
    bool (*pause)(void *arg), void *arg);

#endif
