/*
 * memtable.h - an in-memory table of the entries and ledger states that have
 * not been flushed yet. Entries are looked up by ledger id and entry id.
 *
 * An entry batch is stored as one item. When a batch is added, the memtable
 * must not hold any other entry in the batch's id range. A single entry may
 * later be added within that range, and then takes precedence over the batch.
 *
 * The event loop thread fills the active memtable. A frozen memtable does not
 * change while the writer thread is flushing it.
 *
 * Each stored item is addressed by a reference, which is its arena offset in
 * units of 8 bytes. The references of a new memtable start where those of the
 * frozen one end. Each entry stores the reference of its ledger's previous
 * entry, so a ledger's entries form one linked list through both memtables,
 * starting at ledger.newest.
 */
#ifndef BOOKIE_MEMTABLE_H
#define BOOKIE_MEMTABLE_H

#include "base/buf.h"
#include "bk-bookied/table/memtable_pool.h"
#include "wire/bookie/batch.h"

#include <stddef.h>
#include <stdint.h>

struct memtable;

/*
 * Create a memtable that will be flushed to entry log `number`. Its items are
 * addressed by references, which start at `base`. For `base`, pass
 * memtable_end() of the previous memtable, or memtable_base_first() if there is
 * none.
 */
struct memtable *memtable_new(struct memtable_pool *pool, uint32_t number,
    uint32_t base);
uint32_t memtable_base_first(void);
/* Free a memtable and return its chunks to the pool. */
void memtable_free(struct memtable *m);
/*
 * Free the unused chunks of the memtable's pool, and shrink the memtable's hash
 * table if it is mostly empty.
 */
void memtable_trim(struct memtable *m);

uint32_t memtable_number(const struct memtable *m);
/*
 * Change the number of the entry log to which an empty memtable will be
 * flushed.
 */
void memtable_renumber(struct memtable *m, uint32_t number);
/* Return the first item reference (arena position) that this memtable does not
 * use. Pass it to memtable_new() as the `base` of the next memtable. */
uint32_t memtable_end(const struct memtable *m);
/* memtable_bytes() returns the memory in use, and memtable_count() the number
 * of entries, batches and states. The unused part of the last 1 MiB chunk is not
 * counted, so that a memtable with one entry does not appear full. */
size_t memtable_bytes(const struct memtable *m);
size_t memtable_count(const struct memtable *m);
/* Return the bytes occupied by entries that memtable_discard() removed. */
size_t memtable_discarded(const struct memtable *m);

/* The hash table slot that memtable_prepare() chose for an entry. */
struct memtable_slot {
	uint32_t slot;
	uint32_t tag;
};

enum memtable_status { MEMTABLE_FREE, MEMTABLE_EXISTS, MEMTABLE_ENOMEM };

/* Reserve memory for an entry of `len` bytes, and store its hash table slot in
 * *target. The slot is valid until the next call. Return MEMTABLE_EXISTS if the
 * entry is already stored. */
enum memtable_status memtable_prepare(struct memtable *m, int64_t ledger_id,
    int64_t entry_id, size_t len, struct memtable_slot *target);
/* Store an entry, and return the reference with which memtable_at() finds it.
 * Call memtable_prepare() first. The entry starts with its ledger id and entry
 * id. `previous` is the reference of the ledger's newest entry so far. */
uint32_t memtable_put(struct memtable *m, const struct memtable_slot *target,
    struct bk_bytes entry, int64_t time_ms, uint32_t previous);
/* Overwrite the existing entry that memtable_prepare() found. Do nothing if
 * `entry` has a different length. */
void memtable_overwrite(struct memtable *m, const struct memtable_slot *target,
    struct bk_bytes entry, int64_t time_ms);
/* Reserve memory for the entry batch with header `h`, so that
 * memtable_put_batch() cannot fail. Return -1 if memory runs out. */
int memtable_prepare_batch(struct memtable *m, const struct bk_batch_header *h);
/* Like memtable_put(), but store a batch. Call memtable_prepare_batch() just
 * before. */
uint32_t memtable_put_batch(struct memtable *m, const struct bk_batch_header *h,
    struct bk_bytes batch, uint32_t previous);
/*
 * memtable_note_rewrite() records that an entry was added out of order, with an
 * id not above its ledger's highest id so far. memtable_has_rewrites() returns
 * whether that has happened. If not, no entry in the memtable duplicates an
 * older entry in memory or on disk.
 */
void memtable_note_rewrite(struct memtable *m);
bool memtable_has_rewrites(const struct memtable *m);
/* Reserve memory for one ledger state of len bytes. Return -1 on failure. */
int memtable_prepare_state(struct memtable *m, size_t len);
/* Store an encoded ledger state. Call memtable_prepare_state() just before. */
void memtable_put_state(struct memtable *m, struct bk_bytes state);

/*
 * Return the reference of the entry. If the entry is not stored individually,
 * return the reference of the batch whose id range includes it. Return 0 if
 * there is no such batch either.
 */
uint32_t memtable_find(const struct memtable *m, int64_t ledger_id,
    int64_t entry_id);
/*
 * Return whether the memtable holds an individually stored entry (not part of a
 * batch) with an id from `first` to `last`. For a very wide range, return true
 * without searching.
 */
bool memtable_has_singles(const struct memtable *m, int64_t ledger_id,
    int64_t first, int64_t last);
/*
 * Return whether the memtable holds an entry or a batch that overlaps the ids
 * `first` to `last`. For a very wide range, the result may be a false positive.
 */
bool memtable_overlaps(const struct memtable *m, int64_t ledger_id,
    int64_t first, int64_t last);
void memtable_prefetch(const struct memtable *m, int64_t ledger_id,
    int64_t entry_id);
/* Start to load the first bytes of an item into the CPU cache. */
void memtable_prefetch_item(const struct memtable *m, uint32_t ref);

/* Return whether the item reference `ref` points into this memtable. */
bool memtable_holds(const struct memtable *m, uint32_t ref);
/* Return the bytes of the entry or batch that the reference `ref` locates.
 * Their `data` pointer is NULL if memtable_discard() has discarded the item. */
struct bk_bytes memtable_at(const struct memtable *m, uint32_t ref);
bool memtable_is_batch(const struct memtable *m, uint32_t ref);
/*
 * Return the timestamp of an individually stored entry, in ms. The result may
 * be BK_TIME_UNKNOWN.
 */
int64_t memtable_time(const struct memtable *m, uint32_t ref);
/* Return the reference (arena offset) of the entry that was added to the same
 * ledger just before the entry at `ref`. */
uint32_t memtable_previous(const struct memtable *m, uint32_t ref);
/* Discard an entry or batch of a deleted ledger. The writer thread must not be
 * reading the memtable. */
void memtable_discard(struct memtable *m, uint32_t ref);

/* The sort key and reference of an entry or a ledger state. */
struct memtable_item {
	uint64_t ledger_id;
	uint64_t entry_id;
	uint32_t ref; /* Pass this to memtable_at() to get the item. */
};

/*
 * memtable_entries() lists all entries and batches, sorted by ledger id and
 * first entry id. memtable_states() lists the newest state of each ledger,
 * sorted by ledger id. The caller frees *items.
 */
void memtable_entries(const struct memtable *m, struct memtable_item **items,
    size_t *n);
void memtable_states(const struct memtable *m, struct memtable_item **items,
    size_t *n);

#endif
