/*
 * store_add.c - adds entries and entry batches.
 *
 * A batch is normally journaled and kept in the memtable as one item. Its
 * entries are added one by one instead if its id range overlaps entries in the
 * active memtable, or if a stored copy of an entry has a different timestamp,
 * which must be kept. In both cases, all entries are first compared with the
 * stored ones, so that nothing is stored if one of them conflicts.
 */
#include "bk-bookied/store/store_impl.h"

#include "base/xalloc.h"
#include "bk-bookied/store/duplicate.h"
#include "env/log_ratelimit.h"

#include <assert.h>
#include <errno.h>
#include <inttypes.h>

/* Minimum size of an entry: its ledger id, entry id and LAC. */
#define ENTRY_HEAD 24

/* Functions that decide whether an add is allowed. */

static enum bk_status
check_entry(const struct store_add *add)
{
	size_t most =
	    BK_ENTRY_MAX + (add->is_batch ? BK_BATCH_OVERHEAD_MAX : 0);

	if (add->entry.len < ENTRY_HEAD || add->entry.len > most ||
	    add->master_key.len > KEY_MAX)
		return (BK_EBADREQ);
	if (add->entry.data[0] & 0x80 || add->entry.data[8] & 0x80)
		return (BK_EBADREQ);
	return (BK_OK);
}

/* Return the total size of a batch's entries in BookKeeper's format. */
static size_t
rebuilt_size(const struct bk_batch_reader *r)
{
	size_t head = ENTRY_HEAD;
	struct bk_digester d;

	if (r->header.digest != BK_BATCH_OPAQUE &&
	    bk_digester_init(&d, (enum bk_digest_type)r->header.digest, "",
		0) == 0)
		head = BK_ENTRY_HEADER + d.size;
	return (r->all_payloads.len + r->header.count * head);
}

/* Verify the entry batch in an add request, and set up the reader s->added to
 * iterate over its entries. */
static enum bk_status
open_batch(struct store *s, const struct store_add *add)
{
	const struct bk_batch_header *h = &s->added.header;
	enum bk_status status = bk_batch_open(&s->added, &s->zstd, add->entry);

	if (status == BK_ENOMEM)
		return (store_no_memory(s));
	if (status != BK_OK || h->size != add->entry.len ||
	    (h->count == 1 && rebuilt_size(&s->added) > add->entry_max))
		return (BK_EBADREQ);
	return (BK_OK);
}

/* Return whether the add comes from a repair, and would take space that is left
 * to writers. The adds of a ledger's recovery have high priority, whereas those
 * of a repair, including Apache's, do not. */
static bool
exceeds_repair_space(const struct store *s, const struct store_add *add)
{
	return (add->recovery && !add->high_priority &&
	    (int64_t)add->entry.len > store_repair_space(s, false));
}

/* Check whether the storage can accept an add now. An ordinary add is refused
 * in read-only mode. A high-priority add is refused only if the active memtable
 * is full and cannot be flushed. Return BK_ECANCELED if the add must wait for a
 * flush. */
static enum bk_status
check_mode(struct store *s, const struct store_add *add)
{
	if ((s->is_readonly || space_readonly(s->space) ||
		store_flush_is_stuck(s)) &&
	    !add->high_priority)
		return (BK_EREADONLY);
	if (exceeds_repair_space(s, add))
		return (BK_EREADONLY);
	if (store_ensure_capacity(s))
		return (BK_OK);
	if (store_flush_is_stuck(s))
		return (memtable_bytes(s->active) < s->memtable_bytes ?
			BK_OK :
			BK_EREADONLY);
	s->wants_capacity = true;
	return (BK_ECANCELED);
}

/* Refuse an add to a ledger that is fenced or in limbo. Recovery adds are
 * exempt. A writer that checks for a lost fence may add to a ledger in limbo. */
static enum bk_status
check_ledger(struct store *s, const struct store_add *add,
    const struct ledger *l)
{
	if (add->recovery)
		return (BK_OK);
	if (l->fenced)
		return (BK_EFENCED);
	return (store_in_limbo(s, l->id, l) && !add->verifies ? BK_EIO : BK_OK);
}

/* An entry that is being added, and how it relates to the stored copy. */
struct incoming {
	struct bk_bytes bytes;
	int64_t entry_id;
	int64_t time_ms;
	/* True if a memtable already holds an identical entry, so that nothing
	 * needs to be written. This stays false if the identical entry is in an
	 * entry log. The comparison may have used a cached copy while the copy
	 * on disk is damaged, so the entry is written again. */
	bool is_stored;
};

static enum bk_status
refuse_conflict(const struct store_add *add, const struct ledger *l,
    int64_t entry_id)
{
	static struct bk_log_ratelimit ratelimit;

	bk_log_ratelimited(&ratelimit, bk_clock_now(), BK_LOG_ERROR,
	    "ledger %" PRId64 ": refused entry %" PRId64 ": a different "
	    "payload is stored under that id; the ledger id may have "
	    "been reused after the metadata was restored from a backup; "
	    "see RESTORING METADATA in bk-operate(7)",
	    l->id, entry_id);
	/* The protocol has no status for a conflict, so choose one with the
	 * right effect: BK_EFENCED stops an ordinary writer, and BK_EIO makes a
	 * recovering client use another bookie. */
	return (add->recovery ? BK_EIO : BK_EFENCED);
}

/* A peer that may only append can neither replace an unreadable entry, nor supply one of a
 * closed ledger that this bookie has missed. */
static enum bk_status
check_absence(const struct store_add *add, enum bk_status found)
{
	if (found != BK_ENOENTRY)
		return (BK_EIO);
	if (add->rules->is_closed)
		return (add->recovery ? BK_EIO : BK_EFENCED);
	return (BK_OK);
}

/* Compare a new entry with the stored entry of the same id, if there is one. If
 * the stored entry has a timestamp, copy it to in->time_ms. Return BK_OK, or
 * the error status to send. */
static enum bk_status
check_duplicate(struct store *s, const struct store_add *add,
    const struct ledger *l, struct incoming *in)
{
	enum duplicate verdict = DUPLICATE_CONFLICT;
	int64_t time_ms = BK_TIME_UNKNOWN;
	struct bk_buf old = {0};
	enum bk_status status;
	struct copy copy;
	int r;

	status = in->entry_id > l->last_entry ?
	    BK_ENOENTRY :
	    store_find(s, l, in->entry_id, &copy);
	if (add->rules != NULL && status != BK_OK)
		return (check_absence(add, status));
	if (status == BK_ENOENTRY || (status == BK_EDAMAGE && add->recovery))
		return (BK_OK);
	if (status != BK_OK)
		return (BK_EIO);
	r = copy_rebuild(s, &copy, &old, &time_ms);
	if (r == 0)
		verdict = add->rules == NULL ?
		    duplicate_compare(bk_buf_content(&old), in->bytes) :
		    duplicate_verify(&add->rules->digester, l->id,
			bk_buf_content(&old), in->bytes);
	bk_buf_fini(&old);
	if (time_ms != BK_TIME_UNKNOWN)
		in->time_ms = time_ms;
	in->is_stored = verdict == DUPLICATE_SAME && copy.memtable != NULL &&
	    in->time_ms == time_ms;
	copy_release(&copy);
	if (r == -1)
		return (BK_EIO);
	/* Such a peer must not change the stored header or timestamp either. */
	if (add->rules != NULL) {
		in->is_stored = verdict == DUPLICATE_SAME;
		return (in->is_stored ? BK_OK :
					refuse_conflict(add, l, in->entry_id));
	}
	if (verdict == DUPLICATE_SAME ||
	    (verdict == DUPLICATE_REPLACES && add->recovery))
		return (BK_OK);
	return (refuse_conflict(add, l, in->entry_id));
}

/* Functions that add a single entry. */

/* Update the ledger's last entry id after entries `first` to `last` were added
 * to the active memtable. If an id is not above the previous last id, also
 * record that the memtable may hold a newer copy of a stored entry. */
static void
note_ids(struct store *s, struct ledger *l, int64_t first, int64_t last)
{
	if (first <= l->last_entry)
		memtable_note_rewrite(s->active);
	ledgers_raise_last(s->ledgers, l, last);
}

void
store_insert(struct store *s, struct ledger *l,
    const struct memtable_slot *target, enum memtable_status prepared,
    struct bk_bytes entry, int64_t time_ms)
{
	int64_t entry_id = (int64_t)bk_be64_get(entry.data + 8);

	if (prepared == MEMTABLE_EXISTS) {
		memtable_overwrite(s->active, target, entry, time_ms);
		return;
	}
	l->newest = memtable_put(s->active, target, entry, time_ms, l->newest);
	note_ids(s, l, entry_id, entry_id);
}

static enum bk_status
write_entry(struct store *s, const struct store_add *add, struct ledger *l,
    const struct incoming *in)
{
	uint8_t time_ms[8];
	struct bk_bytes pieces[] = {in->bytes, {time_ms, sizeof(time_ms)}};
	bool is_timed = in->time_ms != BK_TIME_UNKNOWN;
	struct memtable_slot target;
	enum memtable_status prepared = memtable_prepare(s->active, l->id,
	    in->entry_id, in->bytes.len, &target);
	uint64_t position;

	if (prepared == MEMTABLE_ENOMEM)
		return (store_no_memory(s));
	bk_be64_put(time_ms, (uint64_t)in->time_ms);
	position = store_append_pieces(s,
	    is_timed ? JOURNAL_TIMED_ENTRY : JOURNAL_ENTRY, pieces,
	    is_timed ? 2 : 1, add->recovery);
	if (position == 0)
		return (store_append_error(s));
	store_insert(s, l, &target, prepared, in->bytes, in->time_ms);
	l->changed = (uint32_t)position;
	return (BK_OK);
}

static enum bk_status
add_entry(struct store *s, const struct store_add *add, struct ledger *l,
    struct bk_bytes entry, int64_t time_ms)
{
	struct incoming in = {.bytes = entry,
	    .entry_id = (int64_t)bk_be64_get(entry.data + 8),
	    .time_ms = time_ms};
	enum bk_status status = check_duplicate(s, add, l, &in);

	if (status != BK_OK || in.is_stored)
		return (status);
	return (write_entry(s, add, l, &in));
}

/* Functions that add a batch. */

struct bk_bytes
store_rebuild(struct store *s, const struct bk_batch_entry *e)
{
	s->added_entry.end = 0;
	xcheck(bk_batch_entry_rebuild(e, &s->added_entry));
	return (bk_buf_content(&s->added_entry));
}

bool
store_batch_fits(const struct store *s, const struct ledger *l,
    const struct bk_batch_header *h)
{
	return (h->first > l->last_entry ||
	    !memtable_overlaps(s->active, l->id, h->first, h->last));
}

void
store_insert_batch(struct store *s, struct ledger *l,
    const struct bk_batch_header *h, struct bk_bytes batch)
{
	l->newest = memtable_put_batch(s->active, h, batch, l->newest);
	note_ids(s, l, h->first, h->last);
}

/* Return whether an extent has no entry left to compare an added one with. */
static bool
is_unreadable(struct store *s, const struct index_entry *location)
{
	struct loaded_extent *x;

	if (loaded_extent_read(s->logs, location, true, &x) == -1)
		return (errno == ESTALE || lookup_is_damage(errno));
	loaded_extent_unref(x);
	return (false);
}

/* Return whether the memtable being flushed or the entry logs may hold an entry
 * in the id range of batch `h`. A recovery add may replace unreadable entries, so they
 * do not count for it. This may block on the disk. */
static bool
overlaps_older(struct store *s, const struct store_add *add,
    const struct ledger *l, const struct bk_batch_header *h)
{
	const struct memtable *frozen = store_frozen_for(s, l);
	struct index_entries found = {0};
	struct index_damage damage;
	bool overlaps;

	if (h->first > l->last_entry)
		return (false);
	if (frozen != NULL &&
	    memtable_overlaps(frozen, l->id, h->first, h->last))
		return (true);
	overlaps = fileset_find(s->set, l->id, h->first, h->last,
		       store_min_log(s, l), true, &found, &damage) == -1;
	for (size_t i = 0; !overlaps && i < found.n; i++)
		overlaps = !add->recovery || add->rules != NULL ||
		    !is_unreadable(s, &found.items[i]);
	index_entries_fini(&found);
	return (overlaps);
}

/* Compare each entry of the batch s->added with the stored entry of the same
 * id, if there is one. Return BK_OK, or the error status to send. If a stored
 * entry has a different timestamp, set *is_whole to false. The caller must then
 * add the batch entry by entry, to keep the stored timestamp. */
static enum bk_status
check_batch(struct store *s, const struct store_add *add,
    const struct ledger *l, bool *is_whole)
{
	const struct bk_batch_entry *e;
	enum bk_status status = BK_OK;

	while (status == BK_OK && (e = bk_batch_next(&s->added)) != NULL) {
		struct incoming in = {.bytes = store_rebuild(s, e),
		    .entry_id = e->header.entry_id,
		    .time_ms = e->time_ms};

		status = check_duplicate(s, add, l, &in);
		if (in.time_ms != e->time_ms ||
		    (add->rules != NULL && in.is_stored))
			*is_whole = false;
	}
	return (status);
}

static enum bk_status
add_each_entry(struct store *s, const struct store_add *add, struct ledger *l)
{
	const struct bk_batch_entry *e = bk_batch_seek(&s->added, 0);
	enum bk_status status = BK_OK;

	for (; status == BK_OK && e != NULL; e = bk_batch_next(&s->added)) {
		status = add_entry(s, add, l, store_rebuild(s, e), e->time_ms);
	}
	return (status);
}

static enum bk_status
add_batch(struct store *s, const struct store_add *add, struct ledger *l)
{
	const struct bk_batch_header *h = &s->added.header;
	bool is_whole = store_batch_fits(s, l, h);
	enum bk_status status = BK_OK;
	uint64_t position;

	if (!is_whole || (add->rules != NULL && add->rules->is_closed) ||
	    overlaps_older(s, add, l, h))
		status = check_batch(s, add, l, &is_whole);
	if (status != BK_OK)
		return (status);
	if (!is_whole)
		return (add_each_entry(s, add, l));
	if (memtable_prepare_batch(s->active, h) == -1)
		return (store_no_memory(s));
	position = store_append_pieces(s, JOURNAL_ENTRY_BATCH, &add->entry, 1,
	    add->recovery);
	if (position == 0)
		return (store_append_error(s));
	store_insert_batch(s, l, h, add->entry);
	l->changed = (uint32_t)position;
	return (BK_OK);
}

static enum bk_status
write_add(struct store *s, const struct store_add *add, struct ledger *l)
{
	return (add->is_batch ? add_batch(s, add, l) :
				add_entry(s, add, l, add->entry, add->time_ms));
}

enum bk_status
store_add(struct store *s, const struct store_add *add, uint64_t *position)
{
	enum bk_status status = check_entry(add);
	const uint8_t *head = add->entry.data;
	struct ledger *l;

	*position = 0;
	if (status != BK_OK)
		return (status);
	/* With many ledgers, lookups in the ledger table and in the memtable
	 * both miss the CPU cache. Prefetch the memtable slot, so that the two
	 * misses overlap. */
	memtable_prefetch(s->active, (int64_t)bk_be64_get(head),
	    (int64_t)bk_be64_get(head + 8));
	status = check_mode(s, add);
	if (status == BK_OK && add->is_batch)
		status = open_batch(s, add);
	if (status == BK_OK)
		status = store_authorize_add(s, add, &l, position);
	if (status != BK_OK)
		return (status);
	status = check_ledger(s, add, l);
	if (status == BK_OK)
		status = add->rules != NULL ?
		    store_add_in_order(s, add, l, write_add) :
		    write_add(s, add, l);
	*position = store_required_position(s, l);
	if (status != BK_OK)
		return (status);
	/* Only recovery adds to a fenced ledger, and only with its master key. */
	assert(add->recovery || !l->fenced);
	assert(l->key != 0 && !l->deleted);
	s->stats.adds += add->is_batch ? s->added.header.count : 1;
	s->stats.add_bytes +=
	    add->is_batch ? rebuilt_size(&s->added) : add->entry.len;
	/* Read the last add confirmed (LAC) from byte offset 16. An entry
	 * stores its LAC there, and a batch stores the highest LAC of its
	 * entries. */
	store_raise_lac(s, l, (int64_t)bk_be64_get(head + 16));
	return (BK_OK);
}
