/*
 * store_tasks.h - the background tasks of the ledger storage: index merges,
 * usage counts and compactions.
 *
 * One task runs at a time, on the writer thread, with lower priority than
 * flushes. This header is private to the files that implement the tasks.
 */
#ifndef BOOKIE_STORE_TASKS_H
#define BOOKIE_STORE_TASKS_H

#include "bk-bookied/files/marks.h"
#include "bk-bookied/jobs/usage.h"
#include "bk-bookied/store/store_impl.h"
#include "bk-bookied/table/tombstones.h"

struct compact_config;
struct compacting;

/* The progress of a request for recompression. */
struct recompression {
	enum recompress_state state;
	/* Only logs with lower numbers remain to be recompressed. */
	uint32_t below;
	bool has_begun; /* The older entries have been flushed and counted. */
	/* A piece of this request has outdated the count of the live data. */
	bool needs_count;
	bool has_skipped;       /* The result will be RECOMPRESS_PARTIAL. */
	uint64_t seen_position; /* The journal position after the last step. */
};

struct store_tasks {
	struct store *s;
	bool is_busy; /* A task is in progress. */
	/* Fields for index merges. */
	/* After a merge finds a damaged index file, index files for entry logs
	 * up to this number are not merged again until the bookie restarts. */
	uint32_t bad_high;
	/* Fields for the task that counts live data and removes unused logs. */
	struct bk_timer *count;
	/* Delay before the live data is counted again, in ns. */
	int64_t count_pause;
	bool count_requested, count_due;
	/* The errno of the last attempt to count live data, or 0. */
	int count_error;
	/* The remaining size of a removed log, which the writer thread truncates in steps. */
	_Atomic uint64_t unfreed_bytes;
	/* Fields for compaction. */
	/* Timer for the next compaction step, or for the end of a pause. */
	struct bk_timer *compact;
	/* The amount of live data in each entry log, as last counted. */
	struct usage usage;
	uint64_t rate; /* Compaction limit in bytes/s; 0 is unlimited. */
	int64_t paused_until;
	/* After a compaction fails, the next one does not start before this
	 * monotonic time. */
	int64_t retry_at;
	/* Log number reserved for the entry log that the next compaction
	 * writes, or 0 if none is reserved. */
	uint32_t number;
	uint32_t *bad_logs; /* Damaged logs that compaction skips. */
	size_t nbad_logs;
	/* Since the last store_retry_damaged(), compaction has tried to replace the damaged
	 * logs up to this number. */
	uint32_t damage_tried;
	uint64_t damage_retries; /* The number of those calls. */
	bool is_requested;       /* An operator requested compaction. */
	/*
	 * If true, a compaction that an operator requested also combines
	 * fragmented entry logs (logs with many small extents), even if there
	 * are only two. This is true only for the first compaction of a
	 * request. Each compaction starts with a flush, which can create
	 * another fragmented log, so the request might otherwise never finish.
	 */
	bool merges_fragments;
	struct compacting *compacting; /* The running compaction, or NULL. */
	struct store_compaction stats;
	struct recompression recompression;
	/* While a compaction runs, the marks belong to the writer thread. */
	struct marks marks;
};

/* The common part of all tasks, which must be the first member of each task's
 * struct. It holds a snapshot of the index files and tombstones. */
struct task {
	struct bk_thread_job job;
	struct store *s;
	struct fileset *set;
	struct tombstones tombstones;
	/* True if `tombstones` omits a deleted ledger because the deletion has
	 * not been synced to the journal yet. */
	bool is_partial;
	/* True if the disks were nearly full when the task was submitted. */
	bool is_space_tight;
	int error; /* The errno of a failure, or 0. */
};

/* Fill `list`, which must be empty, with the tombstones of the ledgers whose
 * deletion is durable. Return 1 if some deletion was left out because it is not
 * durable yet, 0 if none was, or -1 if memory runs out. */
int task_list_tombstones(struct store *s, struct tombstones *list);
/* Initialize a zeroed task with a snapshot of the index files and tombstones.
 * Return -1 if memory runs out. */
int task_init(struct task *c, struct store *s,
    void (*run)(struct bk_thread_job *job),
    void (*done)(struct bk_thread_job *job));
void task_fini(struct task *c);
/* Submit the task to the writer thread. Return 0, or -1 with errno set. */
int task_submit(struct task *c);
/* Mark the task as finished, so that another one may start. */
void task_end(struct task *c);

/* Start an index merge, a count of the live data in the entry logs, or a
 * compaction, respectively, if that task is due. Return whether it was started.
 * No other task may be in progress. */
bool task_start_merge(struct store *s);
bool task_start_count(struct store *s);
bool task_start_compact(struct store *s);
/* task_compact_due() is the callback of the compaction timer.
 * task_compact_free() frees the compaction state. */
void task_compact_due(void *arg);
void task_compact_free(struct store_tasks *t);
/* Abandon a piece of a recompression if it is between two steps and must give way. */
void task_compact_interrupt(struct store *s);
/* Start a task that removes the given logs. Return whether it was started. */
bool task_start_removal(struct store *s, const uint32_t *logs, size_t n);

/* Choose the next piece of a recompression as choose_logs() does, or advance the
 * request in another way and return false. No task may be in progress. */
bool recompress_choose(struct store *s, struct compact_config *c,
    uint32_t *old);
/* Return whether the piece `c` must be abandoned. */
bool recompress_gives_way(struct store *s, const struct compact_config *c);
/* Return how long a piece rests after a step that took `worked` ns. */
int64_t recompress_rest(struct store *s, int64_t worked);

#endif
