/* fragment_copy_impl.h - the state that the fragment_copy*.c files share. */
#ifndef LEDGER_FRAGMENT_COPY_IMPL_H
#define LEDGER_FRAGMENT_COPY_IMPL_H

#include "bk-ledger/repair/check/replica_search.h"
#include "bk-ledger/repair/copy/fragment_copy.h"

#include "client/core/aimd.h"
#include "client/ledger/reader/replica_scan.h"
#include "env/fiber.h"

#define COPY_RETRIES 5
#define COPY_RETRY_DELAY (200 * BK_MS)

/* A bookie of the fragment's ensemble, from which entries can be read. */
struct copy_source {
	struct fragment_copy *copy;
	int position;
	struct bk_scan *scan;
	struct held_entries held;
	/* The last entry for which this bookie was the second source, or -1. */
	int64_t speculated;
	/* What was known about the bookie when the copy began, from best to worst. A
	 * bookie that is being retired was not checked, but is usable. */
	enum { SOURCE_USABLE, SOURCE_SLOW, SOURCE_ABSENT } health;
	/* The outcome of the latest read from this bookie, listed from best to
	 * worst. SOURCE_NO_TIME means that the entry was intact but had no
	 * timestamp. */
	enum { SOURCE_GOOD, SOURCE_NO_TIME, SOURCE_ERROR, SOURCE_DOWN } state;
};

/* The number of entries and bytes in a batch. They are added to the copy's
 * result once the batch is stored. An entry that is written to several bookies
 * is counted only once, in the first bookie's batch. */
struct copy_count {
	int64_t entries, bytes;
};

/* The bookie that receives the entries of one ensemble position. */
struct copy_target {
	/* The target bookie, or NULL if no entries must be copied for this
	 * ensemble position. */
	struct bk_peer *peer;
	bool replacement;   /* The bookie is not yet in the ensemble. */
	bool high_priority; /* The bookie is read-only, but has space. */
	struct bk_batch_builder builder; /* Entries that are not yet sent. */
	/* The entries and bytes to add to the copy's totals once the batch in
	 * `builder` is stored. */
	struct copy_count count;
	/* Total size of the entries in `builder`. */
	int64_t bytes;
	int64_t kept_up_at; /* When the bookie last caused no delay. */
};

struct copy_write;
struct unlisted_source;

struct fragment_copy {
	struct fragment_copy_config config;
	const struct bk_quorum *quorum;
	struct bk_env *env;
	struct bk_event progress; /* See copy_continue(). */
	int64_t began;
	int64_t next; /* The first entry whose copy has not started. */
	/* The copy reads nothing before this time, because of the rate limit or
	 * a failed read. */
	int64_t resume_at;
	enum bk_status failure;
	struct fragment_copy_result *result;

	struct copy_source sources[BK_ENSEMBLE_MAX];
	/* Source bookies that returned an error or an entry without a timestamp
	 * are avoided until the copy reaches this entry id. */
	int64_t reconsider_at;
	int preferred; /* The position that comes first among equal sources. */
	int retries;   /* Number of retries since the last successful read. */
	/* The read error of the first entry that the copy skipped, or
	 * BK_OK. It is reported when the copy ends. */
	enum bk_status skipped;
	/* Number of entries that were skipped, since the last successful read,
	 * because a bookie did not respond or refused access. */
	int unanswered;
	int64_t gap; /* The number of entries skipped since that read. */
	struct replica_search search; /* Zeroed until the search has begun. */
	struct unlisted_source *unlisted; /* The copies that it has accepted. */
	size_t nunlisted;

	struct copy_target targets[BK_ENSEMBLE_MAX];
	uint64_t target_mask; /* Bit mask of the positions to copy to. */
	bool replaces;        /* A target bookie is not yet in the ensemble. */
	struct bk_zstd zstd;
	LIST_HEAD(, copy_write) writes; /* The batches in flight. */
	size_t nwrites, write_bytes;
	/* The limit on writes in flight (nwrites). It shrinks when a write fails. */
	struct bk_aimd limit;
};

static inline bool
copy_is_transient(enum bk_status status)
{
	return (status == BK_ETOOMANY || status == BK_EUNREACHABLE ||
	    status == BK_ETIMEOUT);
}

/* Continue the copy in the next loop iteration. */
void copy_continue(struct fragment_copy *p);
/* End the copy with this status once the pending writes are done. */
void copy_fail(struct fragment_copy *p, enum bk_status status);
/* Return the lowest entry id, at or above `from`, that any target bookie needs,
 * or -1. */
int64_t copy_next_needed(const struct fragment_copy *p, int64_t from);

/* The functions below are in fragment_copy_read.c. */

/* Prepare to read from the fragment's bookies. */
void copy_sources_init(struct fragment_copy *p);
void copy_sources_fini(struct fragment_copy *p);
/* Read entry p->next from the best source bookie. Return false if the read is
 * still pending or will be retried. Otherwise return true, and set *from to the
 * reader that holds the intact entry. *from is NULL if no bookie returned the
 * entry; the copy has then skipped the entry or failed. */
bool copy_read(struct fragment_copy *p, struct bk_scan **from);
/* Create a scan of the fragment on one bookie; see struct bk_scan_config. */
struct bk_scan *copy_scan_new(const struct fragment_copy *p, const char *bookie,
    int64_t (*next)(void *arg, int64_t from), void (*ready)(void *arg),
    void *arg);
/* Return whether the metadata assigns entry p->next to the bookie. */
bool copy_is_assigned(const struct fragment_copy *p, const char *bookie);

/* The functions below are in fragment_copy_search.c. */

/* Search all bookies, blocking, and continue the copy. Return false if the search does
 * not apply to this ledger, or has already run. */
bool copy_search(struct fragment_copy *p);
void copy_search_fini(struct fragment_copy *p);
/* Read entry p->next from the copies that the search has found. Return false if the read
 * is pending. Otherwise set *from to the scan that holds the entry, or to NULL. */
bool copy_read_unlisted(struct fragment_copy *p, struct bk_scan **from);
/* Return whether the search has accepted this copy, and its bookie is not in the
 * fragment's ensemble. */
bool copy_is_other_source(const struct fragment_copy *p,
    const struct found_copy *found);

/* The function below is in fragment_copy_gap.c. */

/* Call this after giving up entry p->next. In a long gap, it also gives up the following
 * entries that no bookie holds, and advances p->next to the last of them. It may block. */
void copy_skip_gap(struct fragment_copy *p);

/* The functions below are in fragment_copy_write.c. */

/* Prepare to write to the target bookies. Return 0, or -1 if out of memory. */
int copy_targets_init(struct fragment_copy *p);
void copy_targets_fini(struct fragment_copy *p);
/* Return whether another write to a target bookie may start. That is so if both
 * the number and the total size of the writes in flight are below their
 * limits, and each target's budget has room. */
bool copy_may_write(const struct fragment_copy *p);
/* Return when the oldest pending write for this position began, or the present time. */
int64_t copy_oldest_write(const struct fragment_copy *p, int position);
/* Cancel the writes for this position, and copy nothing more to its target. */
void copy_drop_target(struct fragment_copy *p, int position);
/* Return the uncompressed size of an entry in bytes, including its header and
 * digest. */
int64_t copy_entry_size(const struct fragment_copy *p,
    const struct bk_scan_result *r);
/* Return the maximum size of one batch under the rate limit, in uncompressed
 * bytes. */
int64_t copy_batch_limit(const struct fragment_copy *p);
/* Write an entry to the target bookies in the bit mask `positions`. The entry
 * may be buffered to form a batch with later entries; copy_flush() sends the
 * buffered entries. */
void copy_write_entry(struct fragment_copy *p, uint64_t positions,
    const struct bk_scan_result *r);
/* Write the whole batch that contains the entry `r`, unchanged, to the target
 * bookies in the bit mask `positions`. `bytes` is the total size of the batch's
 * entries. */
void copy_write_batch(struct fragment_copy *p, uint64_t positions,
    const struct bk_scan_result *r, int64_t bytes);
void copy_flush(struct fragment_copy *p);
/* Send the LAC (last add confirmed) of an open ledger to the target bookies that
 * are in limbo, without waiting for their responses. They may have lost it, and
 * readers would then miss the last entries. */
void copy_write_lac(struct fragment_copy *p);

/* The functions below are in fragment_copy_slow.c. */

/* Drop the targets that are known to be slow, if config.may_drop agrees. Call the first
 * function when the copy begins, and the second after each wait. */
void copy_drop_known_slow(struct fragment_copy *p);
void copy_drop_slow(struct fragment_copy *p);

#endif
