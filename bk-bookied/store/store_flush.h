/*
 * store_flush.h - the state of the background flush, which store_flush.c starts
 * and store_flush_job.c completes. This header is private to its folder.
 */
#ifndef BOOKIE_STORE_FLUSH_H
#define BOOKIE_STORE_FLUSH_H

#include "bk-bookied/jobs/flush.h"
#include "bk-bookied/store/store_impl.h"

#define FLUSH_RETRY_AFTER BK_SECOND

struct store_flush {
	struct bk_thread_job job; /* This member must be the first. */
	struct store *s;
	struct bk_timer *retry;
	const char *dir;
	struct flushed flushed;
	struct pace pace;
	int error; /* The errno of the last attempt, or 0. */
	/* Number of consecutive flush attempts that failed because a disk was
	 * full. */
	size_t nfull;
	/* Time since which adds have had to wait for a flush, or 0. */
	int64_t blocked_since;

	/* The ledgers that were deleted while the memtable was being flushed. A
	 * retry of the flush omits their entries. Each element is the reference
	 * (location) of one ledger's newest entry in that memtable. */
	uint32_t *removed;
	size_t nremoved, cap;
	/* Journal position of the last ledger deletion in `removed`. */
	uint64_t removed_position;
};

/* Write a memtable to an entry log and an index file, and add the log to the
 * manifest. Any thread may call this. Return 0, or -1 with errno set and with
 * *dir set to the directory that could not be written. */
int store_flush_write(struct store *s, const struct memtable *m,
    const char **dir, uint64_t position, struct pace *pace,
    struct flushed *flushed);
/* Make the entry log and the index file that a flush has written visible to reads. */
void store_flush_install(struct store *s, uint32_t number, const char *dir,
    struct flushed *flushed);
/* Submit the flush of the frozen memtable to the writer thread. `arg` is the
 * struct store_flush. */
void store_flush_submit(void *arg);

#endif
