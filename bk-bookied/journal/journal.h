/*
 * journal.h - the bookie's write-ahead journal.
 *
 * Records are collected into batches, and each batch costs one write and one
 * sync. Batches are stored in segment files, which are preallocated and
 * recycled. The format is described in bk-disk(5).
 *
 * A journal position is a batch number. A record's position is the number of
 * the batch that holds its end. Positions grow by one per batch and never
 * repeat, and batches become durable in order.
 *
 * Call all functions on the event loop thread. A separate thread normally
 * writes and syncs the batches; under light load the event loop thread does so
 * itself.
 */
#ifndef BOOKIE_JOURNAL_H
#define BOOKIE_JOURNAL_H

#include "base/buf.h"
#include "base/status.h"
#include "crypto/digest.h"
#include "loop/core/loop.h"

#include <stddef.h>
#include <stdint.h>

struct bk_hist;

/* Size limit of a record: the largest entry plus a margin. */
#define JOURNAL_RECORD_MAX (BK_ENTRY_MAX + 1024)

struct journal;
struct manifest;

enum journal_kind {
	JOURNAL_ENTRY = 1, /* An entry, as the client sent it. */
	JOURNAL_KEY = 2,   /* Ledger id and master key. */
	JOURNAL_FENCE = 3, /* The id of the ledger that was fenced. */
	/* An explicit LAC: a last add confirmed that the client sent in a
	 * request of its own, without an entry. */
	JOURNAL_LAC = 4,
	/* A ledger was deleted. Holds the ledger id, then 1 if the ledger stays
	 * fenced. */
	JOURNAL_REMOVE = 5,
	/* Ledger id, then 1 if the ledger is in limbo (may have lost entries),
	 * or 0 if not. */
	JOURNAL_LIMBO = 6,
	/* An entry, then its timestamp in ms since 1970 as a u64. */
	JOURNAL_TIMED_ENTRY = 7,
	JOURNAL_ENTRY_BATCH = 8, /* An entry batch, as the client sent it. */
};

/* A replayed record. Its bytes are valid only during the callback. */
struct journal_record {
	enum journal_kind kind;
	struct bk_bytes bytes;
	/* The record's contents have already been flushed to an entry log. */
	bool is_flushed;
};

struct journal_config {
	/* One or more existing directories. New segments are created in them in
	 * rotation. The array must outlive the journal. */
	const char *const *dirs;
	size_t ndirs;
	/* The next three fields are upper limits: the journal may use lower
	 * values if its disk is small or nearly full. */
	size_t segment_min; /* Initial segment size in bytes. */
	size_t segment_max; /* Maximum segment size in bytes. */
	/* Request a memtable flush when the batches written since the last
	 * flush reach this many bytes. */
	uint64_t flush_bytes;
	/* The last position whose records the ledger storage has flushed, or 0
	 * if unknown. Replay reports damage if any later batch is missing. */
	uint64_t checkpoint;
	/* Minimum time between syncs under load, in ns; 0 selects 0.5 ms. */
	int64_t sync_gap;
	bool accept_damage;
	/* The manifest in which segments are recorded, or NULL. */
	struct manifest *manifest;
};

struct journal_events {
	/* All batches up to and including position are durable. This is called
	 * on the event loop thread, possibly from within
	 * journal_end_iteration(). */
	void (*synced)(void *arg, uint64_t position);
	/* A write or sync failed. No further request may be acknowledged. */
	void (*failed)(void *arg, const char *what);
	/* An append that failed with EAGAIN or ENOSPC may now succeed, or
	 * the result of journal_full(), journal_can_recycle() or journal_need()
	 * may have changed. */
	void (*capacity)(void *arg);
};

struct journal_replay_info { /* Summary of a replay. */
	uint64_t batches;
	uint64_t records;
	uint64_t first; /* Number of the first batch, or 0 if there is none. */
	uint64_t last;  /* Number of the last batch, or 0. */
	/* The last batch that continues a record whose beginning is no longer in
	 * the journal, or 0. Replay skips such a record. */
	uint64_t last_skipped;
	uint64_t torn_bytes;
	/* The segment whose last write a crash left incomplete (torn), or
	 * "". */
	char torn_file[256];
	uint64_t torn_offset;
	/* The replay found damage, and continued because accept_damage is set.
	 * journal_open() describes the last damage in *why. */
	bool damaged;
};

/*
 * Open the journal and replay it. each() is called in order for every record of
 * every valid batch; if it returns false, the replay fails with BK_ENOMEM. All
 * replayed records are durable when this function returns. The result is:
 *
 * - BK_OK, even if the disk is full; ordinary appends then fail with ENOSPC
 * - BK_EDAMAGE if an invalid batch precedes a valid one, or if a batch or file
 *   is missing or unreadable; *why names the file and offset
 * - BK_ECONFIG if the format is newer than this program
 * - BK_ENOMEM or BK_ESYS
 *
 * After a failure, *why points to a thread-local description.
 */
enum bk_status journal_open(struct bk_loop *loop,
    const struct journal_config *config, const struct journal_events *events,
    void *arg, bool (*each)(void *arg, const struct journal_record *record),
    struct journal **journal, struct journal_replay_info *found,
    const char **why);
/* Sync the pending records, stop the threads and free j, which may be NULL. No
 * events are delivered. If the last checkpoint covers all records, the journal
 * is left empty. Return 0, or -1 with errno set if some record is not
 * durable. */
int journal_close(struct journal *j);

/*
 * Append the concatenation of `pieces` as one record. If `reserve` is true, the
 * record may use the two segments that are reserved for fences and recovery
 * adds.
 *
 * Return the record's position. On failure, append nothing and return 0 with
 * errno set to:
 *
 * - ENOSPC if the disk has no space for another segment; the caller must refuse
 *   the change, unless journal_can_recycle() is true
 * - EAGAIN if too many batches are queued or the next segment is not ready; the
 *   caller should retry after the capacity() event
 * - EMSGSIZE if the record exceeds JOURNAL_RECORD_MAX
 * - ENOMEM, or EIO after the failed() event
 */
uint64_t journal_append(struct journal *j, enum journal_kind kind,
    const struct bk_bytes *pieces, size_t npieces, bool reserve);
/* Submit the open batch for writing. Call this once at the end of each loop
 * iteration in which records were appended. Return true if the calling thread
 * wrote the batch itself, which it does only under light load. */
bool journal_end_iteration(struct journal *j);
/* Close the batch being filled, if any, and queue it for writing. Unlike
 * journal_end_iteration(), this never invokes the callbacks in struct
 * journal_events. */
void journal_push(struct journal *j);

/* Return the number of the last journal batch that has been synced to disk. */
uint64_t journal_synced(const struct journal *j);
/* Return the number of the journal batch that is being filled, or of the next
 * batch if none is open. Existing records have this position or a lower one.
 * Future records get this position or a higher one. */
uint64_t journal_filling(const struct journal *j);

enum journal_need {
	JOURNAL_NEEDS_NOTHING,
	/* A memtable flush would let the journal release segments that are old,
	 * oversized, lost or needed for new records. */
	JOURNAL_WANTS_FLUSH,
	/* The caller should append no more entries until a flush has begun. */
	JOURNAL_AT_LIMIT,
};
/* Return how urgently the journal needs a flush of the records that were
 * appended since the last journal_begin_flush(). */
enum journal_need journal_need(const struct journal *j);
/* Prepare for a memtable flush of all records so far, by closing the batch
 * being filled. Return the position to pass to journal_checkpoint() after the
 * flush. */
uint64_t journal_begin_flush(struct journal *j);
/* Adjust the journal's size limits to the free disk space and the recent load.
 * Replace the segments whose files are lost. Call this every few seconds. It may
 * invoke the callbacks in struct journal_events. */
void journal_tick(struct journal *j);
/* Free the buffers that are kept for future batches. */
void journal_trim(struct journal *j);
/* Tell the journal that all records up to and including `position` have been
 * flushed to entry logs. Segments that hold only such records are recycled in
 * the background. It is harmless if a restart replays them first. */
void journal_checkpoint(struct journal *j, uint64_t position);
/* Recycle or remove all replayed segments, so that a restart does not read them
 * again. This waits for the work, unless a full disk postpones it. Call this
 * after the replayed records are flushed and before the first append. On
 * failure, *why is set as by journal_open(). */
enum bk_status journal_release_replayed(struct journal *j, const char **why);
/* Return the number of bytes that a restart would have to replay. */
uint64_t journal_live_bytes(const struct journal *j);
/* Return whether the journal refuses ordinary appends for lack of disk space.
 * Appends with the `reserve` flag may still succeed. */
bool journal_full(const struct journal *j);
/* Return whether a full journal can get empty segments by reusing its existing
 * files. Those files become reusable after a flush, and need no additional disk
 * space. */
bool journal_can_recycle(const struct journal *j);
/* Return the monotonic time at which the journal began to wait for the write in
 * progress or for an empty segment. Return 0 if it is not waiting. */
int64_t journal_blocked_since(const struct journal *j);
/* Copy the histogram of sync latencies since startup, in nanoseconds. */
void journal_sync_latency(const struct journal *j, struct bk_hist *times);
/* Return bk_recent_times_min() of the sync latencies. */
int64_t journal_recent_sync_time(const struct journal *j);

#endif
