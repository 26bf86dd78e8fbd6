/*
 * space.h - locks the bookie's directories and monitors their disk usage. Only
 * the event loop thread may call these functions.
 *
 * Each data directory holds a ballast file that reserves disk space. The file
 * is removed when the disk is full, so that the memtable can still be flushed
 * and entry logs can still be compacted. It is recreated when space is
 * available again.
 */
#ifndef BOOKIE_SPACE_H
#define BOOKIE_SPACE_H

#include "base/status.h"
#include "loop/core/loop.h"

#include <stddef.h>
#include <stdint.h>

struct space;

/* The bytes of a file system. Reserved bytes are unused, but only root may use them.
 * df(1) leaves them out of its percentage. */
struct space_figures {
	int64_t total, free, reserved;
};

struct space_config {
	const char *const *ledger_dirs;
	size_t nledger_dirs;
	const char *const *journal_dirs;
	size_t njournal_dirs;
	/* The minimum size of a ballast file, or 0 for no ballast file. */
	size_t ballast_bytes;
	size_t flush_bytes; /* The most disk space that one flush needs. */
	double high_mark;
	double low_mark;
};

/* Create and lock all directories, and create the ballast files. Check the disk
 * usage now and every few seconds, and call checked() after each check. Return
 * BK_OK, BK_ECONFIG if another process uses a directory, BK_ESYS or BK_ENOMEM.
 * On failure, write a description to `why`. */
enum bk_status space_open(struct bk_loop *loop,
    const struct space_config *config, void (*checked)(void *arg), void *arg,
    struct space **space, char *why, size_t why_size);
void space_close(struct space *sp);

size_t space_ndirs(const struct space *sp);
const char *space_dir(const struct space *sp, size_t i);
/* Return the device number of that directory's file system. */
uint64_t space_device(const struct space *sp, size_t i);
/* Return the data directory with the most free space. */
const char *space_roomiest(const struct space *sp);
/* Choose the data directory for a new file. Of those that are not full, the ones with
 * about the lowest usage take turns. If all are full, choose the roomiest. */
const char *space_choose(struct space *sp);
/* Report that a write to `dir` found the disk full. This deletes the
 * directory's ballast file to free some space. The directory counts as full
 * until enough space is available again. */
void space_full(struct space *sp, const char *dir);
/* If `dir` is full, delete its ballast file to free the space that the file
 * reserves. */
void space_release(struct space *sp, const char *dir);
/* Name the entry log that a compaction writes, which then cannot make `dir` full.
 * Pass NULL once the logs that it replaces are removed. */
void space_set_copy(struct space *sp, const char *dir, uint32_t log);
/* Call this after deleting files. If a data directory is full or nearly full,
 * it schedules an immediate check of the disk usage. */
void space_freed(struct space *sp);

/* Return whether all data directories are full; space_why() gives the
 * details. */
bool space_readonly(const struct space *sp);
const char *space_why(const struct space *sp);
/* Return whether some data directory is full or nearly full. It is nearly full
 * if a few more flushes would raise its disk usage to the --disk-resume
 * threshold (`low_mark`). */
bool space_is_tight(const struct space *sp);
/* Return the free bytes in dir as of the last check. */
uint64_t space_avail(const struct space *sp, const char *dir);
/* Return the free bytes in dir now. */
uint64_t space_measure(struct space *sp, const char *dir);
/* Get the total and free bytes of the data directories, counting each file
 * system once. Return 0, or -1 with errno set. */
int space_usage(const struct space *sp, int64_t *total, int64_t *free_bytes);
/* Return the reserved bytes of those file systems as of the last check. */
int64_t space_reserved(const struct space *sp);
/* Measure the data disk with the highest usage, and return a directory on it. Return NULL
 * if there is only one data disk. */
const char *space_fullest(const struct space *sp,
    struct space_figures *figures);
/* Return how many bytes can be written before the data disks reach the fraction
 * `share` of the usage that makes them full. */
uint64_t space_below(const struct space *sp, double share);
/* Get the log that space_set_copy() has named, and return whether there is one. */
bool space_get_copy(const struct space *sp, uint32_t *log);
/* Return the present size of an entry log's file, even if it is still being written. */
uint64_t space_log_size(const struct space *sp, uint32_t log);
/* Return the size of the journal segments that share a file system with the data. */
uint64_t space_shared_journal(const struct space *sp);
/* Measure the journal directory that has the most free space. The figures are 0 if no
 * journal directory can be measured. */
struct space_figures space_journal_usage(const struct space *sp);

#endif
