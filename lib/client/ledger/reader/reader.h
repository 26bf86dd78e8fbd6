/*
 * reader.h - reads the entries of a ledger in order, and follows a ledger that
 * is still being written.
 *
 * The reader verifies each entry's digest and tries another replica after a
 * failure. It never fences the ledger or changes its metadata. It delivers no
 * entry above the last add confirmed (LAC) unless the caller asks for
 * unconfirmed entries.
 *
 * Some bookies can return many entries at once, as a batch. The reader prefers
 * those bookies, because only batches carry the entries' timestamps.
 */
#ifndef BK_READER_H
#define BK_READER_H

#include "client/core/client.h"
#include "wire/bookie/batch.h"

struct bk_reader;
struct bk_keyring;
struct bk_runs;
struct bk_sieve;

/*
 * Open a ledger: read its metadata, check the password and find the LAC. A NULL
 * password selects the one stored in the metadata. The LAC of a closed ledger
 * is its last entry. Otherwise it comes from the bookies, and is at least the
 * entry before the last fragment. Errors include EUA for a wrong password and
 * ENOLEDGER. The call blocks. After a failure, *r is NULL.
 */
enum bk_status bk_reader_open(struct bk_client *c, int64_t ledger_id,
    const struct bk_password *password, struct bk_reader **r);
/* Like bk_reader_open(), but also open a parked ledger of which some bookies respond, but
 * too few to find its end. The LAC is then that of the parking note. The note may be
 * outdated, so the caller must check bk_reader_is_partial(). */
enum bk_status bk_reader_open_partial(struct bk_client *c, int64_t ledger_id,
    const struct bk_password *password, struct bk_reader **r);
/* Return whether acknowledged entries may follow the LAC for that reason. */
bool bk_reader_is_partial(const struct bk_reader *r);
/* Look for the end again, blocking. After BK_OK, the reader is no longer partial. */
enum bk_status bk_reader_complete(struct bk_reader *r);
/* Open a ledger from metadata and a LAC that were read earlier, without any request. A
 * ledger that has been deleted since is readable until its bookies collect it. */
enum bk_status bk_reader_open_saved(struct bk_client *c, int64_t ledger_id,
    const struct bk_ledger_meta *m, int64_t lac, struct bk_reader **r);
/* Cancel all operations and free the reader. No callback runs afterwards.
 * Accepts NULL. */
void bk_reader_free(struct bk_reader *r);

/* Return the highest entry known to be confirmed, or -1 if there is none. */
int64_t bk_reader_lac(const struct bk_reader *r);
/* Return the highest entry known to be stored, confirmed or not. No later entry
 * had been acknowledged when the reader was opened. */
int64_t bk_reader_last_stored(const struct bk_reader *r);
/* Raise the LAC of an open ledger. The value must come from the ledger metadata
 * or from data with a valid digest. */
void bk_reader_raise_lac(struct bk_reader *r, int64_t lac);
/* Set *last to the end of the consecutive entries after the LAC, up to `limit`, that an ack
 * quorum stores. Return EUNDECIDED if the next entry may have been acknowledged, but too
 * few bookies return it. The ledger must not be closed. The call blocks, and fences nothing. */
enum bk_status bk_reader_find_tail(const struct bk_reader *r, int64_t limit,
    int64_t *last);
/* Raise the LAC over those entries, up to bk_reader_last_stored(). The writer must be dead,
 * because it could still abandon them or move them to other bookies. Return EVERSION if the
 * copies prove nothing, because the ledger is in recovery or has changed. */
enum bk_status bk_reader_confirm_tail(struct bk_reader *r);
bool bk_reader_closed(const struct bk_reader *r);
/* Return whether the ledger is parked, and has no unconfirmed entry. If the note is
 * outdated, the LAC is beyond it. */
bool bk_reader_parked(const struct bk_reader *r);
/* Read the ledger's metadata again. This blocks. */
enum bk_status bk_reader_refresh(struct bk_reader *r);
const struct bk_ledger_meta *bk_reader_meta(const struct bk_reader *r);

/* Return the ledger id to which the encrypted entries of a ledger are bound. */
int64_t bk_encrypted_for(const struct bk_ledger_meta *m, int64_t ledger_id);

/* The result of a search; see `sieve` in struct bk_read_options. */
enum bk_match {
	BK_MATCH,        /* Without a search, every entry has this result. */
	BK_MATCH_FAILED, /* The test could not decide. */
	/* The entry does not match, but is delivered with its payload for a warning. */
	BK_MATCH_NOTED,
	/* This entry does not match, and neither do those that were omitted before it. Its
	 * payload may be missing, and its time is the highest of them all. */
	BK_NO_MATCH,
	/* The same, because of bk_reader_restrict(). Only entry_id is known. */
	BK_MATCH_EXCLUDED,
};

/* An entry and the bookie that supplied it. Valid only during the callback. */
struct bk_read_entry {
	int64_t entry_id;
	struct bk_bytes payload;
	struct bk_entry_header header;
	/* When the entry was added, in Unix milliseconds, or BK_TIME_UNKNOWN. For
	 * an entry of a decrypted batch, this is the authenticated time. */
	int64_t time_ms;
	const char *bookie;
	enum bk_match match;
	/* The encoded batch in which the entry arrived. It is empty if there was none, and in
	 * the results of a search. */
	struct bk_bytes batch;
};

/* Called from the event loop for each entry, in ascending order. Return false
 * to pause delivery until bk_reader_resume(); entries already fetched are kept.
 * The callback may free the reader, in which case its result is ignored. */
typedef bool bk_entry_cb(void *arg, const struct bk_read_entry *entry);

/* Receives the counts of a sieve's counter; see sieve.h. It must outlive the sieve. */
struct bk_sieve_total {
	const char *log; /* This is passed to the counter. */
	/* Take the counts of the next entries, which are then delivered as BK_NO_MATCH. Return
	 * false to have them delivered singly instead. It must not free the reader. */
	bool (*accept)(void *arg, const void *counts);
	void *arg;
};

struct bk_read_options {
	bool unconfirmed;   /* also read above the LAC of an open ledger */
	const char *bookie; /* read only from this bookie; may be NULL */
	/* Keys to decrypt entries with, or NULL to deliver them as stored. If
	 * an entry fails to authenticate during decryption, the next replica is
	 * tried. */
	struct bk_keyring *keyring;
	/* most read requests to send ahead of delivery; 0 selects 512 */
	size_t window_entries;
	/* Bytes to read ahead, counted before decompression; 0 selects 4 MiB. An
	 * entry or batch larger than this limit can still be read. */
	size_t window_bytes;
	/* Search the entries, unless NULL; see sieve.h. Of consecutive entries that do not
	 * match, all but the last may be omitted. */
	struct bk_sieve *sieve;
	const struct bk_sieve_total *total; /* may be NULL */
};

/*
 * Deliver the entries from `first` to `last` in order, then call `done`. A
 * reader runs one read at a time. If `last` is INT64_MAX, read up to the LAC as
 * known now, or with options->unconfirmed up to the first entry that no responding bookie
 * has and that cannot have been acknowledged. The reader keeps the batch in which a
 * read ends, so that reading a nearby entry next needs no request.
 *
 * After a failure, all earlier entries have been delivered. Errors include:
 *
 * - EINVAL: `last` is above the LAC or below `first`.
 * - ENOENTRY: no replica has the entry, even after rereading the metadata.
 * - EDIGEST, ESEAL, ENOKEY: a replica failed verification or decryption and no
 *   other replica was usable.
 * - ETOOMANY: the bookies were overloaded and no entry arrived for 30 seconds.
 */
void bk_reader_read(struct bk_reader *r, int64_t first, int64_t last,
    const struct bk_read_options *options, bk_entry_cb *each, bk_done_cb *done,
    void *arg);
/* The blocking form of bk_reader_read(). `each` runs from the event loop, so it
 * must not block, and it must not free the reader. If it returns false, the read
 * ends with BK_OK. */
enum bk_status bk_reader_scan(struct bk_reader *r, int64_t first, int64_t last,
    const struct bk_read_options *options, bk_entry_cb *each, void *arg);
/* Begin to fetch the ledger's first entries for a later read that starts there.
 * Return false if the client's other prefetches leave no room for them now. */
bool bk_reader_prefetch(struct bk_reader *r);
/* Begin to search the confirmed entries from `first` to `last`, which are not encrypted. The
 * result is a reader of its own, a scout, which holds about 1 MiB and does not depend on `r`.
 * Return NULL if memory runs out or the link is busy. */
struct bk_reader *bk_scout_new(struct bk_reader *r, int64_t first, int64_t last,
    struct bk_sieve *sieve, const struct bk_sieve_total *total);
/* Let the next read continue the work of a scout of the same ledger. The reader takes over
 * the scout, which may be NULL. */
void bk_reader_take_scout(struct bk_reader *r, struct bk_reader *scout);
/* Let later searches and prefetches fetch only the entries in `candidates`, because
 * no others match. The reader takes over the set, and leaves it empty. */
void bk_reader_restrict(struct bk_reader *r, struct bk_runs *candidates);
bool bk_reader_is_restricted(const struct bk_reader *r);
void bk_reader_resume(struct bk_reader *r);
/* End the current read, if there is one, without calling its callbacks. Free all
 * entries that were fetched. Do not call this from a callback of the read. */
void bk_reader_cancel(struct bk_reader *r);

/*
 * Wait until the LAC is above the entry id `known`, or the ledger is closed.
 * timeout_ns may be BK_FOREVER. One wait may be active at a time, in parallel
 * with a read. The wait uses long polling in protocol v3 and plain polling in
 * v2. From the first call on, the reader watches the metadata. cb gets:
 *
 * - BK_OK: check bk_reader_lac() and bk_reader_closed(). The wait also ends when the ledger becomes parked.
 * - ETIMEOUT: the timeout expired.
 * - ENOLEDGER: the ledger was deleted.
 * - EMOVED: the cluster has moved.
 * - EACCESS, ESASL, ETLS: all bookies of the ensemble reject this client.
 */
void bk_reader_wait(struct bk_reader *r, int64_t known, int64_t timeout_ns,
    bk_done_cb *cb, void *arg);
/* End the active wait, if any, with BK_OK. */
void bk_reader_wake(struct bk_reader *r);

#endif
