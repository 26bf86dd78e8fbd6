/* rebuild.h - rebuilds the index file of one entry log by scanning the log. */
#ifndef BOOKIE_REBUILD_H
#define BOOKIE_REBUILD_H

#include <stdint.h>

struct index;

/*
 * Scan entry log `number` in `dir` and write its index file. If part of the log
 * is unreadable, damaged(arg) is called before the incomplete index is written.
 * That callback may return -1 to abort the rebuild. Return NULL with errno set
 * on failure: ENOTSUP if the log's version is newer, ENOSPC, or another system
 * error.
 */
struct index *rebuild_index(const char *dir, uint32_t number,
    int (*damaged)(void *arg), void *arg);

#endif
