/*
 * store.h - the ledger storage: the bookie's storage engine, as the protocol
 * server sees it. It knows nothing about connections.
 *
 * Call all functions on the event loop thread. A change is one atomic step that
 * checks the master key and the fence, appends to the journal and updates the
 * memtable. It returns the journal position on which its response depends. The
 * caller must not send the response before the synced() event covers that
 * position.
 *
 * A read completes immediately if the entry is in memory or in the page cache.
 * Otherwise the reader thread loads it, and a callback runs on the event loop.
 */
#ifndef BOOKIE_STORE_H
#define BOOKIE_STORE_H

#include "base/buf.h"
#include "base/hist.h"
#include "base/status.h"
#include "bk-bookied/store/space.h"
#include "client/core/runs.h"
#include "crypto/digest.h"
#include "loop/core/loop.h"

#include <stddef.h>
#include <stdint.h>

struct store;

struct store_config {
	const char *const *journal_dirs;
	size_t njournal_dirs;
	const char *const *ledger_dirs;
	size_t nledger_dirs;
	/* Maximum size of a memtable. Two memtables may exist at the same time.
	 * A memtable is flushed before it reaches this size if the journal must
	 * free space, or if a data disk is small. */
	size_t memtable_bytes;
	size_t journal_max; /* Maximum size of a journal segment. */
	/* Size in bytes of each data directory's ballast file. That file
	 * reserves disk space, and is deleted when the disk is full. */
	size_t ballast_bytes;
	/* If true, the ballast file (reserved disk space) is made smaller than
	 * ballast_bytes when a data disk is small. */
	bool limits_ballast;
	double high_mark; /* Disk usage (0 to 1) that forces read-only mode. */
	double low_mark;  /* Disk usage below which writing resumes. */
	/* Start even if data was lost. All ledgers are then put in limbo, that
	 * is, marked as possibly missing entries. */
	bool accept_damage;
	/* A directory that may have lost all its files, or NULL. */
	const char *lost_dir;
	/* The manifest's generation and a journal position in that generation,
	 * as the metadata store records them. Files that have not reached them
	 * are an old copy. */
	uint64_t generation, position;
	uint64_t compact_rate; /* Compaction I/O in bytes/s; 0 is unlimited. */
	int64_t scrub_every;   /* Scrub period in ns; 0 disables scrubbing. */
	/* Do not compress entries when flushes and compactions pack them into
	 * extents. */
	bool no_compression;
	size_t open_logs; /* Limit on open entry logs; 0 for the default. */
};

struct store_events {
	/* Every change up to and including journal position `position` is
	 * durable. */
	void (*synced)(void *arg, uint64_t position);
	/* Called when requests that were deferred for lack of memory or space
	 * (BK_ECANCELED) may be retried. */
	void (*capacity)(void *arg);
	/* Called when a full or hung disk makes the bookie read-only, and again
	 * when the bookie becomes writable. `why` describes the change. */
	void (*mode)(void *arg, bool readonly, const char *why);
	/* The journal or the storage failed permanently. The bookie must exit
	 * immediately, without sending another response. */
	void (*failed)(void *arg, const char *what);
	/* A ledger's LAC advanced, or the ledger was fenced or deleted. Long
	 * polls on the ledger must be checked again. */
	void (*ledger_changed)(void *arg, int64_t ledger_id, bool fenced,
	    bool deleted);
	/* Some ledgers with ids from `low` to `high` entered limbo, that is,
	 * may have lost entries. The callback may be NULL. */
	void (*entered_limbo)(void *arg, int64_t low, int64_t high);
	/* Called after store_advance() or store_close() has durably raised the
	 * manifest's generation. May be NULL if store_advance() is not used. */
	void (*advanced)(void *arg, uint64_t generation);
	/* A request has created a ledger on this bookie. May be NULL. */
	void (*ledger_added)(void *arg, int64_t ledger_id);
	/* Called after each periodic check of the disk usage. May be NULL. */
	void (*space_checked)(void *arg);
};

struct store_replay { /* Summary of the journal replay. */
	uint64_t batches;
	uint64_t entries;
	uint64_t torn_bytes; /* Bytes discarded from a torn last write. */
	/* The journal segment whose last write a crash left incomplete (torn),
	 * or NULL if there is none. */
	const char *torn_file;
	uint64_t torn_offset;
};

/* Lock the directories, load the index files and replay the journal. This
 * blocks until it is done. Return BK_OK, BK_ECONFIG (a directory is in use or
 * has a newer format), BK_EDAMAGE, BK_ESYS or BK_ENOMEM. After a failure, *why
 * points to a thread-local description. */
enum bk_status store_open(struct bk_loop *loop,
    const struct store_config *config, const struct store_events *events,
    void *arg, struct store **store, struct store_replay *replay,
    const char **why);
/* Flush the memtables, close the storage and free `s`. A successful flush
 * empties the journal. */
void store_close(struct store *s);

/* Write the path of the first data directory's lock file to `path`. */
void store_lock_path(const struct store *s, char *path, size_t size);
/* Return the manifest's generation, which is at least config->generation. */
uint64_t store_generation(const struct store *s);
/* Raise the manifest's generation to `generation`, unless the disk is full. If
 * the journal is written afterwards, store_close() adds 1 to it. */
void store_advance(struct store *s, uint64_t generation);

/* The constraints on a peer that may only append, taken from a ledger's metadata. */
struct append_rules {
	struct bk_digester digester;
	uint8_t master_key[BK_KEY_SIZE];
	/* No entry may be older than an earlier one by more than this. */
	int64_t lag_ms;
	bool is_closed;
	/* No entry of the ledger can be acknowledged without this bookie. */
	bool gets_every_entry;
};

/* The parameters of an add. */
struct store_add {
	/* NULL unless the peer may only append. It can then change no stored entry. */
	const struct append_rules *rules;
	struct bk_bytes master_key;
	/* The entry, which starts with its ledger id and entry id. */
	struct bk_bytes entry;
	/* The entry's timestamp in ms since 1970, or BK_TIME_UNKNOWN. */
	int64_t time_ms;
	/* True if `entry` is a batch of entries (wire/bookie/batch.h). No entry
	 * in the batch may be longer than `entry_max` bytes. */
	bool is_batch;
	size_t entry_max;
	/* A recovery add, which is accepted even if the ledger is fenced. */
	bool recovery;
	bool high_priority; /* Accept the add even in read-only mode. */
	/* The writer checks for a lost fence itself, so the add is accepted even if
	 * the ledger is in limbo; see BK_REQ_VERIFIES. */
	bool verifies;
};

/*
 * Add an entry or a batch and return the status of the response. An entry that
 * is stored with a time keeps that time. The response must wait
 * until the journal is durable up to *position, unless that is 0. The status
 * is:
 *
 * - BK_OK, or BK_EREADONLY, which a repair also gets on a nearly full disk
 * - BK_EUA if the master key is wrong
 * - BK_EFENCED if the ledger is fenced, or has a different entry with this id
 * - BK_EIO if the ledger is in limbo, or if a recovery add finds a different
 *   entry with this id
 * - BK_EBADREQ if an id is negative or the entry is too short or too long, or if
 *   the batch is malformed
 * - BK_ECANCELED if the storage is out of capacity; send no response, and retry
 *   the request after the capacity() event
 */
enum bk_status store_add(struct store *s, const struct store_add *add,
    uint64_t *position);

/* Fence a ledger, creating it if it is unknown. Return BK_OK, BK_EUA, BK_EIO,
 * BK_EBADREQ for a negative id, or BK_ENOLEDGER if the ledger was fenced and
 * then deleted. The response must wait until *position is durable. */
enum bk_status store_fence(struct store *s, int64_t ledger_id,
    struct bk_bytes master_key, uint64_t *position);

/* Store an explicit-LAC packet, which starts with the 8-byte ledger id and the
 * 8-byte LAC. The result is as for store_add(), or BK_ENOLEDGER if the ledger
 * was fenced and then deleted. */
enum bk_status store_write_lac(struct store *s, struct bk_bytes master_key,
    struct bk_bytes packet, uint64_t *position);
/* Check the explicit LAC of a peer that may only append, and return BK_OK or BK_EBADREQ.
 * If it would lower the LAC, point *packet at `corrected`, which has the current one. */
enum bk_status store_correct_lac(struct store *s,
    const struct append_rules *rules, int64_t ledger_id,
    struct bk_bytes *packet, uint8_t corrected[BK_LAC_PACKET_MAX]);
/* Like store_write_lac() for a packet of valid size, but write nothing to the
 * journal, so a restart may lose the LAC. Return BK_OK, BK_EUA, BK_EIO, or
 * BK_ENOLEDGER if the ledger's key is unknown. */
enum bk_status store_note_lac(struct store *s, struct bk_bytes master_key,
    struct bk_bytes packet);

/* Return the journal position that must be durable before the bookie responds
 * to a FORCE request for this ledger. The result is the position of the
 * ledger's last change, or 0 if that change is already durable. */
uint64_t store_force(struct store *s, int64_t ledger_id);

/* The in-memory state of a ledger, as returned by store_ledger(). */
struct store_ledger {
	bool known;
	bool fenced;
	bool in_limbo;
	int64_t last_entry; /* Highest stored entry id, or -1. */
	int64_t lac;        /* Highest LAC seen, or -1. */
	bool has_explicit_lac;
	/* Journal position of the ledger's last change, or 0 if that change has
	 * already been synced. */
	uint64_t unsynced;
};
void store_ledger(struct store *s, int64_t ledger_id, struct store_ledger *l);
/* Copy the ledger's explicit-LAC packet. Return its length, or 0 if none. */
size_t store_explicit_lac(struct store *s, int64_t ledger_id,
    uint8_t packet[BK_LAC_PACKET_MAX]);

/* The result of a read. The bytes are valid until store_entry_release(). */
struct store_entry {
	/* BK_OK, BK_ENOLEDGER, BK_ENOENTRY, BK_EBADREQ, BK_EIO, BK_ETOOMANY
	 * (too many queued reads) or BK_EUNKNOWNSTATE (the entry was not found,
	 * but this bookie may have lost it). */
	enum bk_status status;
	struct bk_bytes bytes;
	/* The memory that `bytes` points into, which store_entry_release()
	 * releases. Callers must not use this field. */
	void *owner;
};
void store_entry_release(struct store_entry *e);
typedef void store_read_cb(void *arg, struct store_entry *entry);

/* Read an entry; entry_id -1 selects the highest stored id. Return true if
 * *entry was filled immediately, or false if cb will be called from the event
 * loop. Urgent reads, used for fencing and recovery, run before other reads. */
bool store_read(struct store *s, int64_t ledger_id, int64_t entry_id,
    bool urgent, struct store_entry *entry, store_read_cb *cb, void *arg);
/* Limits on how much store_read_batches() returns. The first entry batch is
 * returned even if it exceeds them. */
struct store_range {
	/* Maximum number of consecutive entry ids to read, or 0 for no
	 * limit. */
	int32_t max_count;
	size_t max_size;
};
/*
 * Like store_read(), but return one or more entry batches in ascending order.
 * The first batch contains entry `entry_id`. Any later entry may be missing.
 * The batches may also contain entries outside the requested range, and those
 * can be outdated copies.
 */
bool store_read_batches(struct store *s, int64_t ledger_id, int64_t entry_id,
    const struct store_range *range, bool urgent, struct store_entry *entry,
    store_read_cb *cb, void *arg);
/* List a ledger's stored entries as ascending, disjoint ranges, which are valid
 * only during the callback. The status is BK_OK, BK_ENOLEDGER, BK_EIO or
 * BK_ENOMEM. For a ledger in limbo, BK_EUNKNOWNSTATE takes the place of BK_OK. cb
 * is called later from the event loop, or immediately if memory runs out. */
typedef void store_list_cb(void *arg, enum bk_status status,
    const struct bk_run *runs, size_t n);
void store_list(struct store *s, int64_t ledger_id, store_list_cb *cb,
    void *arg);

/* List the ids of all stored ledgers in ascending order. The caller frees *ids. */
void store_ledgers(struct store *s, int64_t **ids, size_t *n);
/* Like store_ledgers(), but also list the deleted ledgers of which the bookie
 * still keeps a record (a tombstone). */
void store_used_ids(struct store *s, int64_t **ids, size_t *n);
/* Return the bytes that a ledger's entries occupy. This may block on the disk. */
uint64_t store_ledger_bytes(struct store *s, int64_t ledger_id);
/* Remove a ledger whose metadata was deleted. A fenced ledger stays fenced for
 * 7 days, so that its old writer cannot resume. The 7 days start again whenever
 * a request is refused because of the fence. A restore or a repair can copy entries to
 * such a ledger, which then exists again and is still fenced. */
enum bk_status store_remove(struct store *s, int64_t ledger_id);
/* Remove the entries of a ledger that still exists. The ledger is left fenced,
 * so that its old writer cannot resume, and in limbo, so that the bookie denies
 * no entry. A repair can copy entries to it again. */
enum bk_status store_discard(struct store *s, int64_t ledger_id);
/* Like store_discard(), but also forget the master key, because the id now belongs to
 * another ledger. */
enum bk_status store_discard_foreign(struct store *s, int64_t ledger_id);
/* Return a monotonic time at or after the ledger's last recovery add, or 0. */
int64_t store_recovery_time(const struct store *s, int64_t ledger_id);

/* List the ledgers in limbo, which are those that may have lost entries. Set *all if
 * every ledger is in limbo, even those that this bookie has no record of. The caller
 * frees *ids. */
void store_limbo_list(const struct store *s, int64_t **ids, size_t *n,
    bool *all);
/* End the state in which every ledger of the cluster is in limbo (may have lost
 * entries). Only the ledgers stored on this bookie and the ledgers in `ids`
 * stay in limbo. Return -1 if the call must be retried. */
int store_limbo_narrow(struct store *s, const int64_t *ids, size_t n);
/* Treat these ledgers, and no longer those of the previous call, as in limbo.
 * That is stored only for a ledger that a request creates meanwhile. The ids must
 * ascend, and must stay valid until the next call or store_close(). */
void store_set_unchecked(struct store *s, const int64_t *ids, size_t n);
/* Put ledgers in limbo, even if this bookie has no record of them. Return -1 if
 * the call must be retried. */
int store_limbo_begin(struct store *s, const int64_t *ids, size_t n);
/* Take a closed ledger out of limbo. The caller must have verified that this
 * bookie has all the entries that it should have. Return -1 if the call must be
 * retried. */
int store_limbo_end(struct store *s, int64_t ledger_id);

/* Return the known damage of the entry logs; see damage.h. */
struct damage *store_damage(struct store *s);

/* An extent that could not be read. */
struct store_damaged {
	int64_t ledger_id, first, last;
	uint32_t log, offset;
};
struct bk_runs;
/* List the damaged extents. The caller frees *list. */
void store_list_damaged(struct store *s, struct store_damaged **list,
    size_t *n);
/* Record which entries of the extent are still needed, and leave `needed` empty. */
void store_set_needed(struct store *s, const struct store_damaged *x,
    struct bk_runs *needed);
/* Let compaction try the damaged entry logs again, because their entries may have been
 * repaired or given up since it last failed. store_damage_retries() counts these calls. */
void store_retry_damaged(struct store *s);
uint64_t store_damage_retries(const struct store *s);
/* A damaged log is preserved if its index is incomplete. Return whether any log is. */
bool store_has_preserved(struct store *s);
/* Let compaction replace those logs. Call this once no ledger in limbo needs this
 * bookie. */
void store_release_preserved(struct store *s);

/* Turn the operator's read-only setting on or off. */
void store_set_readonly(struct store *s, bool readonly);
bool store_is_set_readonly(const struct store *s);
bool store_readonly(const struct store *s, const char **why);
/* Return whether high-priority adds can be stored. A read-only bookie accepts
 * them as long as it can flush its memtables. */
bool store_takes_high_priority(const struct store *s);
/* Measure the journal's disk; see space_journal_usage(). */
struct space_figures store_journal_disk(const struct store *s);
/* Return why an ordinary add would be refused or would time out now, or NULL if
 * it can succeed. */
const char *store_why_unready(const struct store *s);
/* Get the total and free bytes of the data directories' file systems. */
int store_space(struct store *s, int64_t *total, int64_t *free);
/* Return how many of those total bytes are neither in use nor available. */
int64_t store_reserved_space(const struct store *s);
/* Return the bytes that a repair may copy to this bookie: in place of another
 * bookie if `as_spare` is true, and otherwise to restore its own entries. */
int64_t store_repair_space(const struct store *s, bool as_spare);

/* Start compaction now, or when its pause ends. Unlike automatic compaction, this also
 * compacts logs that hold only a little obsolete data. */
void store_compact(struct store *s);
/* Pause compaction for ns nanoseconds, or resume it if ns is 0. */
void store_compact_pause(struct store *s, int64_t ns);
void store_compact_rate(struct store *s, uint64_t bytes);
struct store_compaction {
	bool is_running; /* A plain compaction is running or requested. */
	bool is_recompressing;
	int64_t pause;      /* Time until a paused compaction resumes, in ns. */
	uint64_t rate;      /* Compaction limit in bytes/s; 0 is unlimited. */
	uint64_t log_bytes; /* Total size of all entry logs. */
	uint64_t live_bytes;   /* Bytes of live data in the entry logs. */
	uint64_t replaced;     /* Entry logs compacted since startup. */
	uint64_t recompressed; /* Logs recompressed since startup. */
	uint64_t copied; /* Bytes that compaction has written since startup. */
	uint64_t freed;  /* Bytes that compaction has freed since startup. */
	uint64_t set_aside; /* Damaged logs excluded from compaction. */
};
void store_compaction(const struct store *s, struct store_compaction *f);

/* Whether a recompression is running, or why it has ended. */
enum recompress_state {
	RECOMPRESS_STOPPED,
	RECOMPRESS_RUNNING,
	RECOMPRESS_FINISHED,
	RECOMPRESS_PARTIAL, /* Logs were skipped for lack of space, or for writers. */
	RECOMPRESS_NO_SPACE,
	RECOMPRESS_PAUSED, /* Compaction is paused, or waits after a failure. */
	RECOMPRESS_DISABLED, /* The storage has no_compression. */
	RECOMPRESS_FAILED,   /* The cause has been logged. */
};
/* Start to recompress the entries that are stored now. Call store_recompress_poll()
 * several times a second until the work has ended, or stop it. */
void store_recompress(struct store *s);
enum recompress_state store_recompress_poll(struct store *s);
void store_recompress_stop(struct store *s);

/* From now on, check every few seconds that the cookies, the manifest, the index
 * files and the entry logs are still in place. A missing file is restored if
 * possible; otherwise its ledgers enter limbo. Call this once the cookies exist.
 * Return 0, or -1 with errno set, after which the storage must be closed. */
int store_watch_files(struct store *s);
/* Like store_list(), but first repeat that check unless it has just run. The
 * list then does not vouch for entries whose files are gone. */
void store_list_checked(struct store *s, int64_t ledger_id, store_list_cb *cb,
    void *arg);
/* Get the number of missing files that cannot be restored at present, and the
 * number of overwritten index files, which only a restart rebuilds. */
void store_file_faults(const struct store *s, size_t *unrestored,
    size_t *overwritten);

/* Verify all files once every `ns` nanoseconds, or never if `ns` is 0. Damage
 * is logged and puts the affected ledgers in limbo. */
void store_scrub_every(struct store *s, int64_t ns);
/* Start a scrub, which verifies the checksums of all entry logs and index
 * files, and run it at full speed. */
void store_scrub(struct store *s);
struct store_scrubbing {
	bool is_running;
	uint64_t passes;      /* Scrub passes completed since startup. */
	uint64_t done, total; /* Progress of the current pass, in bytes. */
	/* Number of damaged places in entry logs and index files that the
	 * current or last scrub pass found. */
	uint64_t damaged;
	uint64_t remaining; /* `damaged`, less the places in deleted logs. */
	int64_t every;      /* Scrub period in ns. */
};
void store_scrubbing(const struct store *s, struct store_scrubbing *f);

/* Statistics for the metrics page and for SIGUSR1. */
struct store_stats {
	uint64_t adds, add_bytes, reads, flushes, merges;
	uint64_t memtable_bytes, journal_bytes, ledgers, index_files, log_files;
	uint64_t log_bytes, live_bytes;
};
void store_stats(const struct store *s, struct store_stats *f);
/* Copy the histogram of journal sync latencies, in nanoseconds. */
void store_sync_times(const struct store *s, struct bk_hist *times);
/* Get bk_recent_times_min() of the journal syncs and of the reads from the disk. The
 * time that a read waits for other reads does not count. */
void store_disk_times(const struct store *s, int64_t *sync_ns,
    int64_t *read_ns);

#endif
