/* rebuild.h - rebuilds the index file of one entry log by scanning the log. */
#ifndef BOOKIE_REBUILD_H
#define BOOKIE_REBUILD_H

#include <stdint.h>

struct index;

/* Scan dir's log and write its index file. If part of the log is unreadable,
 * damaged(arg) is called before the incomplete index is written, and may fail
 * the rebuild by returning -1. Return NULL with errno set on failure: ENOTSUP
 * if the log's version is newer, ENOSPC, or another system error. */
struct index *rebuild_index(const char *dir, uint32_t number,
    int (*damaged)(void *arg), void *arg);

#endif
