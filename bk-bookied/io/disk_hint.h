/*
 * disk_hint.h - calls that affect only the timing of disk access and the use of
 * the page cache. Any thread may call them.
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

/* Drop the first len bytes of the file from the page cache. */
void disk_uncache(int fd, uint64_t len);

/* Return the size of a deleted file that only fd can still reach. Return 0 if it
 * may have another name or be open elsewhere, for example in a backup program. */
uint64_t disk_orphan_size(int fd);
/* Truncate a file, and then leave the disk to others for as long as that took.
 * Return false if the file cannot be truncated. */
bool disk_shrink(int fd, uint64_t size);

#endif
