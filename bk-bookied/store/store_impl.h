/*
 * store_impl.h - the internal state and functions of the ledger storage.
 *
 * Read store.h first, and then the files in this order. A file calls only the
 * files before it, except that the five files of the tasks call each other.
 *
 * 1. Helpers without a struct store: space.c and duplicate.c.
 * 2. The lowest operations: store_mode.c (whether adds are accepted),
 *    store_state.c (a ledger's state), store_journal.c, store_limbo.c and
 *    store_manifest.c.
 * 3. Starting a flush: store_flush.c.
 * 4. Background tasks: store_compact_choice.c, and then store_tasks.c with its
 *    tasks in store_merge.c, store_reclaim.c, store_compact.c and
 *    store_recompress.c.
 * 5. Completing a flush, which starts the next task: store_flush_job.c.
 * 6. Reads: store_copy.c, store_gather.c, store_read.c and store_list.c.
 * 7. Changes: store_change.c and store_add.c.
 * 8. Periodic work: store_scrub.c, store_inventory.c and store_trim.c.
 * 9. Startup and shutdown: store_redundant.c, store_load.c, store_replay.c and
 *    store.c.
 *
 * Everything here belongs to the event loop thread, except for the fields that
 * a background job uses while it runs. Outside this folder, only tests may
 * include this file.
 */
#ifndef BOOKIE_STORE_IMPL_H
#define BOOKIE_STORE_IMPL_H

#include "bk-bookied/files/cache.h"
#include "bk-bookied/files/fileset.h"
#include "bk-bookied/files/lookup.h"
#include "bk-bookied/jobs/pause.h"
#include "bk-bookied/jobs/verify.h"
#include "bk-bookied/journal/journal.h"
#include "bk-bookied/store/space.h"
#include "bk-bookied/store/store.h"
#include "bk-bookied/table/ledgers.h"
#include "bk-bookied/table/memtable.h"
#include "bk-bookied/table/state.h"
#include "loop/core/worker.h"

/* A fenced ledger stays fenced for this many seconds (7 days) after it is
 * deleted. The period starts again whenever a request is refused because of the
 * fence. */
#define STORE_FENCE_RETENTION (INT64_C(7) * 24 * 3600)
#define STORE_RECOVERY_SLOTS 1021

/* The size of a buffer for a one-line error description. */
#define STORE_WHY 1024

struct store_flush;
struct store_inventory;
struct store_reads;
struct store_scrub;
struct store_tasks;

/* Measures the load, so that store_trim_if_due() can free spare memory when the
 * load is light. */
struct store_trim {
	uint64_t read_bytes; /* Bytes returned by reads since startup. */
	/* The totals at the last store_trim_if_due(): `work` is the bytes added
	 * and read, and `flushes` is the number of memtable flushes. */
	uint64_t work, flushes;
	/* Number of consecutive calls of store_trim_if_due() during which few
	 * bytes were added or read. Memory is freed less often as this
	 * grows. */
	uint32_t light;
};

struct store {
	struct bk_loop *loop;
	struct store_events events;
	void *arg;
	/* Copies of the directory names, data directories first. */
	char **dirs;
	size_t ndirs;

	/* The manifest lists the journal segments and entry logs that must
	 * exist. */
	struct manifest *manifest;
	struct verify verify;
	bool accept_damage;
	bool has_loss; /* Startup found data loss that may affect any ledger. */
	uint64_t generation;
	/* True once store_advance() has raised the generation, and the journal
	 * position at that time. */
	bool has_advanced;
	uint64_t generation_position;

	/* The in-memory state of all ledgers. */
	struct ledgers *ledgers;
	/* True if any ledger may have lost entries on this bookie, even a
	 * ledger that is not in the table `ledgers`. */
	bool limbo_all;
	/* The ledgers that count as in limbo for now; see store_set_unchecked(). */
	const int64_t *unchecked;
	size_t nunchecked;
	/* The time of the last recovery add, by ledger id modulo the size. */
	int64_t recovery_times[STORE_RECOVERY_SLOTS];

	/* Fields for the journal. */
	/* The open journal, or NULL during replay at startup. */
	struct journal *journal;
	/* A call of journal_end_iteration(), which submits new records for
	 * writing, is scheduled for the end of this loop iteration. */
	bool sync_scheduled;
	/* When the event loop thread last finished writing a journal batch
	 * itself, and the number of such batches in a row that began within
	 * POLL_TIME of the previous one. */
	int64_t last_inline_sync;
	uint64_t prompt_syncs;
	uint64_t last_position; /* Position of the last appended record. */
	/* Journal position at the last call of ledgers_age(). Ledgers store
	 * only the low 32 bits of a position, and that function must run
	 * regularly so that old values are not mistaken for recent ones. */
	uint64_t aged_position;

	/* Fields for the memtables. */
	struct memtable_pool *pool;
	struct memtable *active;
	struct memtable *frozen; /* The memtable being flushed, or NULL. */
	/* Flushing `frozen` stores all journal records up to this position. */
	uint64_t frozen_position;
	size_t memtable_bytes; /* Maximum size of `active`. */
	size_t flush_bytes;    /* Size at which `active` is flushed. */
	/* A request was deferred (BK_ECANCELED) for lack of memory or space.
	 * The capacity() callback must be called when it can be retried. */
	bool wants_capacity;

	bool compresses; /* Flushes and compactions compress entries. */
	/* Compression context for the event loop thread. */
	struct bk_zstd zstd;
	/* `added` reads the entry batch that is being added. `added_entry` is a
	 * buffer for one of that batch's entries. */
	struct bk_batch_reader added;
	struct bk_buf added_entry;

	/* Fields for the entry logs, the index files and the background jobs
	 * that work on them. */
	uint32_t next_log;
	struct fileset *set;
	struct logs *logs;

	struct space *space;
	struct bk_worker_thread *writer;
	/* Lets long jobs on the writer thread yield to flushes. */
	struct pause pause;
	struct bk_worker_thread *reader;
	struct store_flush *flush;
	struct store_tasks *tasks;
	struct store_scrub *scrub;
	struct store_inventory *inventory; /* NULL until store_watch_files(). */
	/* Cache of decompressed extents and memtable batches. */
	struct cache *cache;
	/* The disk reads in progress and the reads queued behind them. NULL
	 * until the storage is open. */
	struct store_reads *reads;
	bool is_readonly; /* The operator has made the bookie read-only. */
	/* The data disks or the journal were full at the last check. The mode()
	 * callback runs only when the state changes, so the last state is
	 * kept. */
	bool was_full;
	/* The warning that adds are stalled has been logged, so it is not
	 * repeated during this stall. */
	bool was_stalled;
	/* If adds have been blocked for so long that the bookie became
	 * read-only, this message gives the cause. Otherwise it is NULL. */
	const char *long_stall;
	/* The message that explains why the journal is full. */
	char journal_full[512];
	bool has_failed;
	bool is_closing;

	struct store_trim trim;
	struct store_stats stats; /* Counters since startup. */
	char torn_file[256];
};

/* Functions in store_mode.c. */

/* Report a fatal storage error, described by `what`, through the failed()
 * callback. Only the first error is reported. */
void store_failed(struct store *s, const char *what);
/* Return whether the memtable flush keeps failing because the disks are full.
 * Ordinary adds are then refused instead of waiting for the flush. */
bool store_flush_is_stuck(const struct store *s);
/* Return why changes are refused for lack of disk space, or NULL. */
const char *store_why_full(const struct store *s);
/* Call the mode() callback if a full or hung disk has made the bookie
 * read-only, or if the bookie has become writable again. Also log when adds
 * become blocked and when they resume. */
void store_report_mode(struct store *s);

/* Functions in store_state.c. */

/* Return the Unix time in seconds. */
int64_t store_wall_clock(void);
/* Return the lowest entry log number that can hold valid extents of the ledger.
 * In older logs, extents with this ledger id were written before the ledger was
 * deleted, and must be ignored. */
uint32_t store_min_log(const struct store *s, const struct ledger *l);
/* Return whether the ledger has been deleted since store_min_log() returned
 * `min_log`, even if the ledger was recreated afterwards. `l` is NULL if the
 * ledger no longer exists. */
bool store_was_removed(const struct store *s, const struct ledger *l,
    uint32_t min_log);
/* Reserve memtable space for one ledger state. Return -1 if memory runs out. */
int store_prepare_state(struct store *s);
/* Write the ledger's current state, or the given state, to the active memtable.
 * Call store_prepare_state() just before. */
void store_save_state(struct store *s, const struct ledger *l);
void store_put_state(struct store *s, const struct ledger_state *state);
/* Store `packet` as the ledger's explicit LAC (last add confirmed), and write
 * the ledger's new state to the active memtable. */
void store_save_packet(struct store *s, struct ledger *l,
    struct ledger_extra *extra, struct bk_bytes packet);
/* Add a ledger to the in-memory ledger table, with the state (master key, flags
 * and explicit LAC) that was read from an index file. The ledger must not be in
 * the table yet. Return -1 if memory runs out. */
int store_load_state(struct store *s, const struct ledger_state *state);
/* Turn a tombstone (the record of a deleted ledger) back into an empty,
 * unfenced ledger. */
void store_revive(struct store *s, struct ledger *l);
/* Replace a ledger by a tombstone, so that reads ignore the ledger's extents on
 * disk. The ledger stays fenced until the Unix time `until`, and is not fenced
 * if `until` is 0. Call store_prepare_state() first. */
void store_make_tombstone(struct store *s, struct ledger *l,
    struct ledger_extra *extra, int64_t until);

/* Functions in store_journal.c. */

/* Append a journal record that consists of the ledger id followed by the bytes
 * `rest`. If `reserve` is true, the record may use the journal segments that
 * are reserved for a full disk. Return the record's position, or 0 with errno
 * set as by journal_append(). */
uint64_t store_append(struct store *s, enum journal_kind kind,
    int64_t ledger_id, struct bk_bytes rest, bool reserve);
/* Append a journal record that is the concatenation of `pieces`. Unlike
 * store_append(), this does not prepend a ledger id. */
uint64_t store_append_pieces(struct store *s, enum journal_kind kind,
    const struct bk_bytes *pieces, size_t npieces, bool reserve);
/* Return the response status for a failed journal append, based on errno. */
enum bk_status store_append_error(struct store *s);
/* Handle a change that ran out of memory: return BK_ECANCELED, so that the
 * caller retries after the capacity() event. */
enum bk_status store_no_memory(struct store *s);
/* Return the journal position that must be durable before a response about
 * ledger `l` is sent, or 0 if the response need not wait. */
uint64_t store_required_position(const struct store *s, const struct ledger *l);
/* Withdraw the scheduled submission of new records, before closing. */
void store_cancel_sync(struct store *s);

/* Functions in store_limbo.c. */

/* Return whether this bookie may have lost entries of a ledger. `l` is its entry
 * in the ledger table, or NULL if it has none. */
bool store_in_limbo(const struct store *s, int64_t ledger_id,
    const struct ledger *l);
bool store_is_unchecked(const struct store *s, int64_t ledger_id);
/* Set or clear the limbo flag of a ledger, or of all ledgers if `ledger_id` is
 * STATE_ALL. Setting the flag of an unknown ledger creates that ledger. The
 * change becomes durable through the journal or, during replay, with the next
 * flush. Return 0, or -1 with errno set. */
int store_set_limbo(struct store *s, int64_t ledger_id, bool limbo);
/* Put the stored ledgers with ids from `low` to `high` in limbo, that is, mark
 * them as possibly missing entries. */
void store_limbo_range(struct store *s, int64_t low, int64_t high);
/* Call this after journal replay. Put each ledger that has no master key in
 * limbo (mark it as possibly missing entries). Then write all limbo flags to
 * the memtable, so that the next flush stores them. Return false if memory runs
 * out. */
bool store_save_limbo(struct store *s);

/* Functions in store_manifest.c. */

/* Open the manifest, and check it against the journal segments and against the
 * generation in the metadata store. The result is as for store_open(). */
enum bk_status store_manifest_open(struct store *s,
    const struct store_config *c, char why[STORE_WHY]);
/* Create the manifest if there is none. Return 0, or -1 with errno set. */
int store_manifest_prepare(struct store *s);
/* Write the manifest's path and the text of errno to `why`, and return
 * BK_ESYS. */
enum bk_status store_manifest_error(const struct store *s, char why[STORE_WHY]);
/* Decide whether startup continues after a file failed its check against the
 * manifest. `status` is the error, and s->verify.why describes it. If data was
 * lost and accept_damage is set, put all ledgers in limbo and return BK_OK.
 * Otherwise copy the description to `why` and return `status`. */
enum bk_status store_accept_loss(struct store *s, enum bk_status status,
    char why[STORE_WHY]);
/* Add or update an entry log's record in the manifest, without syncing it. The
 * result is as for manifest_stage(). */
int store_stage_log(struct store *s, const char *dir, uint32_t number,
    uint64_t bytes, bool is_damaged);
/* Add a new entry log to the manifest and sync the manifest. *index is the
 * log's index file. Any thread may call this. On failure, release *index, set
 * it to NULL and return -1 with errno set. */
int store_commit_log(struct store *s, struct index **index, uint64_t bytes);
/* After the replay, check that the journal has reached the position in the
 * metadata store. The result is as for store_open(). */
enum bk_status store_check_position(struct store *s,
    const struct store_config *c, char why[STORE_WHY]);

/* Functions in store_flush.c. */

/* Make sure that the active memtable and the journal are below their limits,
 * freezing the memtable if they are not. Return false if the previous flush is
 * still running or memory runs out. */
bool store_ensure_capacity(struct store *s);
/* Start a flush if the active memtable or the journal has reached its size
 * limit, or if a flush would let the journal release old segments. */
void store_flush_if_due(struct store *s);
/* Freeze the active memtable (replace it with an empty one) and start to flush it, even if
 * it is not full. No other flush may be in progress. */
void store_freeze(struct store *s);
/* Flush a memtable on the calling thread. The new files record that the journal
 * is flushed up to `position`. Return 0 on success, 1 if the disks are full, or
 * -1 after another error. Failures are logged. */
int store_flush_now(struct store *s, const struct memtable *m,
    uint64_t position);
/* During startup, flush the active memtable on the calling thread and replace
 * it with an empty one. `position` and the result are as for
 * store_flush_now(). */
int store_flush_active(struct store *s, uint64_t position);

/* Functions in store_tasks.c. */

struct store_tasks *store_tasks_new(struct store *s);
void store_tasks_free(struct store_tasks *t);
/* Start the background task (index merge, count of live data or compaction)
 * that is due and has the highest priority. Do nothing if a task is running. */
void task_start_next(struct store *s);
/* Schedule a background task that finds and removes the entry logs that hold no
 * live data, for example after ledgers were deleted. */
void store_reclaim(struct store *s);

/* Functions in store_flush_job.c. */

/* Create the state for memtable flushes. */
struct store_flush *store_flush_new(struct store *s);
void store_flush_free(struct store_flush *f);
/* Call this when disk or journal space may have changed. It starts a flush if
 * one is due, reports a change of the read-only mode, and has deferred requests
 * retried. */
void store_update(struct store *s);

/* Functions in store_copy.c. */

/* The location of one stored copy of an entry. It is valid until the ledger
 * storage is next modified. */
struct copy {
	int64_t entry_id;
	/* The memtable that holds the entry, and the entry's reference
	 * (location) in it. `memtable` is NULL if the entry is in an entry
	 * log. */
	const struct memtable *memtable;
	uint32_t ref;
	/* A reference to the extent or batch that has the entry, or NULL. */
	struct loaded_extent *extent;
};
/* Add a decompressed extent to the read cache, unless the extent consists of a
 * single entry and uses more than EXTENT_MAX bytes. */
void store_cache_extent(struct store *s, struct loaded_extent *x);
/* Return the memtable that is being flushed. Return NULL if there is none, or
 * if it predates a deletion of ledger `l` and so holds no valid entries of that
 * ledger. */
const struct memtable *store_frozen_for(const struct store *s,
    const struct ledger *l);
/* Search the memtables. Return 1 and fill in *copy if they have the entry, 0 if
 * they do not, or -1 if memory runs out. */
int copy_find_unflushed(struct store *s, const struct ledger *l,
    int64_t entry_id, struct copy *copy);
/* Make *copy refer to entry `entry_id` of extent `x`. The copy takes a
 * reference to `x`. */
void copy_of_extent(struct copy *copy, struct loaded_extent *x,
    int64_t entry_id);
/* Decode the entry that `copy` refers to into *e. The pointers in *e are valid
 * as long as `copy` is. Return -1 if memory runs out. */
int copy_decode(struct store *s, struct copy *copy, struct bk_batch_entry *e);
/* Append the entry to `out` in BookKeeper's format, and store its time in
 * *time_ms. Return -1 if memory runs out. */
int copy_rebuild(struct store *s, struct copy *copy, struct bk_buf *out,
    int64_t *time_ms);
void copy_release(struct copy *copy);

/* Functions in store_gather.c. */

/* Return the highest entry id that store_read_batches() should return when it
 * starts at `entry_id`. */
int64_t store_range_end(const struct ledger *l, int64_t entry_id,
    const struct store_range *range);
/* Build the response of store_read_batches() in `out`. It consists of the entry
 * `first` and the following entries that are in the memtables or the cache, up
 * to the limits in `range`. Return -1 if memory runs out. */
int store_gather(struct store *s, const struct ledger *l, struct copy *first,
    const struct store_range *range, struct bk_buf *out);
/* `batches` holds entry batches that were read from disk. If a memtable may
 * hold a newer copy of an entry in one of these batches, remove that batch and
 * all later ones from `batches`. */
void store_drop_rewritten(const struct store *s, const struct ledger *l,
    struct bk_buf *batches);

/* Functions in store_read.c. */

struct store_reads *store_reads_new(void);
void store_reads_free(struct store_reads *r);
/* Find the newest copy of an entry, blocking on the disk if necessary. Return
 * BK_OK, BK_ENOENTRY, BK_EDAMAGE or BK_EIO. After BK_OK, the caller must pass
 * *copy to copy_release(). */
enum bk_status store_find(struct store *s, const struct ledger *l,
    int64_t entry_id, struct copy *copy);
/* Empty the extent cache, and free the reader thread's buffers. */
void store_reads_trim(struct store *s);

/* Functions in store_change.c. */

/* Find or create the ledger that an add modifies, and check its master key. An
 * error response must wait until the journal is durable up to *position. */
enum bk_status store_authorize_add(struct store *s, const struct store_add *add,
    struct ledger **found, uint64_t *position);
/* Raise the ledger's LAC, and wake its long polls if the LAC changed. */
void store_raise_lac(struct store *s, struct ledger *l, int64_t lac);

/* Check an add that has rules, and call `write` if it passes. A batch must be open. */
typedef enum bk_status store_add_fn(struct store *s,
    const struct store_add *add, struct ledger *l);
enum bk_status store_add_in_order(struct store *s, const struct store_add *add,
    struct ledger *l, store_add_fn *write);

/* Functions in store_add.c. */

/* Copy an entry into the active memtable. First reserve space with
 * memtable_prepare(). `target` is the slot that it chose, and `prepared` is its
 * return value. */
void store_insert(struct store *s, struct ledger *l,
    const struct memtable_slot *target, enum memtable_status prepared,
    struct bk_bytes entry, int64_t time_ms);
/* Return whether the batch can be stored in the active memtable as one item,
 * which requires that no entry there lies in the batch's id range. */
bool store_batch_fits(const struct store *s, const struct ledger *l,
    const struct bk_batch_header *h);
/* Copy a batch into the active memtable as one item. store_batch_fits() must be
 * true. Call memtable_prepare_batch() just before. */
void store_insert_batch(struct store *s, struct ledger *l,
    const struct bk_batch_header *h, struct bk_bytes batch);
/* Convert one entry of a batch to BookKeeper's format for a single entry. The
 * returned bytes are stored in s->added_entry. Their `data` pointer is NULL if
 * memory runs out. */
struct bk_bytes store_rebuild(struct store *s, const struct bk_batch_entry *e);

/* Functions in store_scrub.c. */

struct store_scrub *store_scrub_new(struct store *s);
void store_scrub_free(struct store_scrub *c);

/* Functions in store_inventory.c. */

void store_inventory_free(struct store_inventory *c);

/* store_trim.c: free spare memory if the load is light. Call this every few
 * seconds. */
void store_trim_if_due(struct store *s);

/* store_redundant.c: return true only if the journal certainly holds all the
 * contents of an unindexed entry log. `checkpoint` is the highest journal
 * position in the index files. Call this before the journal is opened. Like
 * any replay, the check erases a torn write at the end of the journal. */
bool store_log_is_redundant(const struct store *s, const char *dir,
    uint32_t number, uint64_t checkpoint);

/* store_load.c: open the files in the data directories, and load each ledger's
 * state and last entry id. The result is as for store_open(). */
enum bk_status store_load(struct store *s, char why[STORE_WHY]);

/* store_replay.c: apply a replayed journal record. Return false on ENOMEM. */
bool store_replay_record(void *arg, const struct journal_record *record);

#endif
