/*
 * index.h - reads and writes index files; see bk-disk(5).
 *
 * An index file covers the entry logs numbered low to high. It has one index
 * entry for each extent in those logs, and the ledger states that were flushed
 * with them. It is written once and never modified, and only a small part is
 * kept in memory. Open files are reference-counted and may be shared by
 * threads.
 */
#ifndef BOOKIE_INDEX_H
#define BOOKIE_INDEX_H

#include "bk-bookied/files/index_entry.h"
#include "bk-bookied/table/state.h"

#include <stddef.h>
#include <stdint.h>

#define INDEX_VERSION 1

struct index;
struct index_writer;

/*
 * Create an index file for logs `low` to `high` in `dir`, under a temporary
 * name. Return NULL with errno set on failure.
 *
 * - `tier` is 0 for a new file, and grows by one with each merge.
 * - `position` is the journal position up to which all records are flushed.
 * - `nledgers` is an upper bound on the number of ledgers in the file.
 */
struct index_writer *index_writer_new(const char *dir, uint32_t low,
    uint32_t high, uint32_t tier, uint64_t position, size_t nledgers);
/* Add index entries in the order of index_entry_compare(), and encoded states
 * in order of ledger id. The two kinds may be interleaved. Return 0, or -1 with
 * errno set. */
int index_writer_entry(struct index_writer *w,
    const struct index_entry *location);
int index_writer_state(struct index_writer *w, struct bk_bytes state);
/* Record that entry log `log` is obsolete, because compaction copied its live
 * data to a log that this index covers. */
int index_writer_replaced(struct index_writer *w, uint32_t log);
/* Complete and sync the file, give it its final name and open it. Return NULL
 * with errno set on failure. w is always freed. */
struct index *index_writer_finish(struct index_writer *w);
/* Remove an unfinished file and free w, which may be NULL. */
void index_writer_abort(struct index_writer *w);

/* Open the index file for logs `low` to `high`. The string `dir` must outlive
 * the index. Return NULL with errno set on failure: EBADMSG if the file is
 * damaged, ENOTSUP if its version is newer. */
struct index *index_open(const char *dir, uint32_t low, uint32_t high);
struct index *index_ref(struct index *ix);
/*
 * Release a reference. Releasing the last reference closes the file. ix may be
 * NULL.
 */
void index_unref(struct index *ix);

/* Functions in index_file.c. Only one thread may use them. */

/* Delete the file. It stays readable until the last reference is released.
 * Return 0, or -1 with errno set. */
int index_remove(struct index *ix);
/* Return whether another program has truncated or overwritten the open file. */
bool index_is_overwritten(const struct index *ix);
/* Return whether another program has deleted or replaced the file. If so,
 * index_restore() copies the open file back. It returns 0, or -1 with errno. */
bool index_is_lost(const struct index *ix);
int index_restore(const struct index *ix);

const char *index_dir(const struct index *ix);
uint32_t index_low(const struct index *ix);
uint32_t index_high(const struct index *ix);
uint32_t index_tier(const struct index *ix);
uint64_t index_position(const struct index *ix);
/* Return the number of ledgers that have extents in this index file. */
uint64_t index_ledgers(const struct index *ix);
uint32_t index_pages(const struct index *ix);
/* Return the numbers of the entry logs that compaction has replaced, according
 * to this index file. Those logs are obsolete. */
const uint32_t *index_replaced(const struct index *ix, size_t *n);

/* A growable array of index entries. */
struct index_entries {
	struct index_entry *items;
	size_t n, cap;
};
void index_entries_add(struct index_entries *r,
    const struct index_entry *location);
void index_entries_sort_by_offset(struct index_entries *locations);
/* Return whether `entries`, which must be sorted by offset, has an index entry
 * for the extent at `offset`. */
bool index_entries_have_offset(const struct index_entries *entries,
    uint32_t offset);
void index_entries_fini(struct index_entries *r);
/* Append the index entries of one log to `found`. Return 0, or -1 with errno
 * set (EBADMSG for damage). */
int index_entries_of_log(const struct index *ix, uint32_t log,
    struct index_entries *found);
/* Sort the index entries in `entries`, and add them to the file being
 * written. */
int index_writer_entries(struct index_writer *w, struct index_entries *entries);
/* Return the highest journal position that the index files record, or 0. If
 * `files` holds all of a bookie's index files, every journal record up to that
 * position has been flushed. */
uint64_t index_max_position(struct index *const *files, size_t n);
/* Sort index files by their highest log number, newest first. */
void index_sort(struct index **files, size_t n);

/* The range of ledger ids that a damaged page may affect. */
struct index_damage {
	int64_t low, high;
};

/* Widen *range to include the ledger ids `low` to `high`. *is_set must be false
 * before the first call, which initializes *range. */
void index_damage_add(struct index_damage *range, bool *is_set, int64_t low,
    int64_t high);

/*
 * Append to `found` the ledger's extents that overlap the entry ids `first` to
 * `last`. Logs numbered below `min_log` are ignored. Return 0, or -1 with errno
 * set to:
 *
 * - EAGAIN if `may_wait` is false and a page is not in the page cache
 * - EBADMSG or EIO if a page is damaged or unreadable; *damage is then set
 * - ENOMEM
 */
int index_find(const struct index *ix, int64_t ledger_id, int64_t first,
    int64_t last, uint32_t min_log, bool may_wait, struct index_entries *found,
    struct index_damage *damage);

/* Verify up to `n` pages, starting at page number `from`. Return 0, or -1 with
 * errno (EBADMSG for damage) and *damaged_page set. */
int index_check(const struct index *ix, uint32_t from, uint32_t n,
    uint32_t *damaged_page);

/* Set *damage to the range of ledger ids that the page may describe. The range
 * is empty (low > high) if the page holds no index entries. */
void index_page_ledgers(const struct index *ix, uint32_t page,
    struct index_damage *damage);

/* An iterator over the index entries or the ledger states of one file. */
struct index_cursor;
enum index_kind { INDEX_ENTRIES = 1, INDEX_STATES = 2, INDEX_REPLACED = 3 };
/* Create an iterator over the items of type `kind` in index file `ix`, which must
 * outlive the iterator. */
struct index_cursor *index_cursor_new(const struct index *ix,
    enum index_kind kind);
void index_cursor_free(struct index_cursor *c);
/* Read the next item. Return 1, 0 at the end, or -1 with errno set (EBADMSG for
 * damage). The bytes of a state are valid until the next call. */
int index_cursor_entry(struct index_cursor *c, struct index_entry *location);
int index_cursor_state(struct index_cursor *c, struct ledger_state *state,
    struct bk_bytes *encoded);

#endif
