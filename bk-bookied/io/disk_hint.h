/*
 * disk_hint.h - reads that use only the page cache, and a way to start writing
 * dirty pages to disk before a sync. Any thread may call these functions.
 */
#ifndef BOOKIE_DISK_HINT_H
#define BOOKIE_DISK_HINT_H

#include <stddef.h>
#include <stdint.h>
#include <sys/types.h>

/* Like disk_read(), but fail with EAGAIN unless all data is in the page
 * cache. */
ssize_t disk_read_cached(int fd, void *data, size_t len, uint64_t offset);

/* Start writing a range of the file to disk without waiting, so that a later
 * sync has less to do. This does not make the data durable. Return 0, or -1
 * with errno set. */
int disk_start_writeback(int fd, uint64_t offset, uint64_t len);

#endif
