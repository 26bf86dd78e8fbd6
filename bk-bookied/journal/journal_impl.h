/*
 * journal_impl.h - the state that the journal*.c files share. It belongs to
 * the event loop thread.
 */
#ifndef BOOKIE_JOURNAL_IMPL_H
#define BOOKIE_JOURNAL_IMPL_H

#include "bk-bookied/journal/journal.h"
#include "bk-bookied/journal/segment.h"
#include "bk-bookied/journal/spares.h"
#include "bk-bookied/journal/syncer.h"

/* The batches that were written since the last journal_begin_flush(). */
struct unflushed {
	uint64_t bytes;
	/* Number of new segments that were started for the unflushed
	 * batches. */
	size_t segments;
	/* Monotonic time at which the oldest unflushed batch was started. */
	int64_t since;
	/* The journal wants a memtable flush although it is below its size
	 * limit, so that it can release old or oversized segments.
	 * journal_tick() sets this flag. */
	bool is_overdue;
	/* A segment is lost, so its records may exist only in memory. */
	bool is_exposed;
};

struct journal {
	struct journal_config config;
	struct journal_events events;
	void *arg;
	struct bk_wake *wake;
	struct spares *spares;
	struct syncer *syncer;
	struct segment_list live; /* Segments in use, oldest first. */
	struct segment *current;  /* Segment being appended to, or NULL. */
	struct slot *filling;
	size_t limit; /* Size limit in bytes of the batch being filled. */
	/* The batch being filled (`filling`) was offered to the syncer thread,
	 * which may write and free it at any time. */
	bool offered;
	uint64_t offered_number;
	uint64_t next; /* Number of the next batch. */
	/* The last journal position that the synced() callback has reported as
	 * durable. */
	uint64_t reported;
	uint64_t checkpoint;
	bool full;
	/* An append was refused, so capacity() must be called once it can be
	 * retried. */
	bool refused;
	bool failed;

	/* The remaining fields limit the journal's disk usage; see
	 * journal_space.c. */
	uint64_t size_min, size_max; /* Bounds on the size of new segments. */
	/* The journal demands a memtable flush once unflushed.bytes reaches
	 * this value. */
	uint64_t flush_limit;
	struct unflushed unflushed;
	/* These fields detect a light load. `recent_bytes` counts the bytes
	 * written since the time `busy_at`. Whenever the count reaches the
	 * minimum segment size, it restarts and `busy_at` is set to the current
	 * time. */
	int64_t busy_at;
	uint64_t recent_bytes;
	bool is_quiet;
	/* Length of the record that was refused because the empty segments were
	 * too small for it, or 0 if there is no such record. */
	size_t lacking;
	/* Time since which appends have lacked an empty segment, or 0. */
	int64_t blocked_since;
};

/* Call the failed(), synced() and capacity() callbacks of struct journal_events
 * for any changes not yet reported. */
void journal_deliver(struct journal *j);
/* Return whether a record of `len` bytes fits in the current segment and the
 * empty spare segments. If not, ask the background thread to create more spare
 * segments. */
bool journal_can_hold(struct journal *j, size_t len, bool reserve);

/* journal_lost.c: stop using the segments whose files are lost, and request a
 * flush of their records. */
void journal_abandon_lost(struct journal *j);

/* Functions in journal_space.c. */

/* Initialize the journal's size limits, and count the replayed batches as
 * unflushed. */
void journal_space_init(struct journal *j);
/* Record that `bytes` more bytes were appended to the journal. The count
 * determines when a memtable flush is needed. */
void journal_count_written(struct journal *j, uint64_t bytes);
/* Recycle the segments whose records are all durable and flushed to entry logs.
 * The segment being written is recycled too, but only if the journal is lightly
 * loaded or full. */
void journal_release_segments(struct journal *j);
/* Update the fields that describe a lack of journal space: j->full, j->lacking
 * and j->blocked_since. */
void journal_update_full(struct journal *j);

#endif
