/*
 * store_replay.c - applies replayed journal records to the in-memory state.
 * Replaying a change that was already flushed is harmless.
 */
#include "bk-bookied/store/store_impl.h"

#include <string.h>

#define ENTRY_HEAD 24
#define PACKET_HEAD 16

/* Return the ledger with this id. Create it if it is unknown or was deleted.
 * Return NULL if memory runs out. */
static struct ledger *
find_or_create_ledger(struct store *s, int64_t ledger_id)
{
	struct ledger *l = ledgers_find(s->ledgers, ledger_id);

	if (l == NULL)
		return (ledgers_add(s->ledgers, ledger_id));
	if (l->deleted)
		store_revive(s, l);
	return (l);
}

/* Reserve memtable space for one ledger state, and then find or create the
 * ledger. Return NULL if memory runs out. */
static struct ledger *
prepare_change(struct store *s, int64_t ledger_id)
{
	if (store_prepare_state(s) == -1)
		return (NULL);
	return (find_or_create_ledger(s, ledger_id));
}

static bool
insert_entry(struct store *s, struct ledger *l, struct bk_bytes entry,
    int64_t time_ms)
{
	struct memtable_slot target;
	enum memtable_status prepared = memtable_prepare(s->active, l->id,
	    (int64_t)bk_be64_get(entry.data + 8), entry.len, &target);

	if (prepared == MEMTABLE_ENOMEM)
		return (false);
	store_insert(s, l, &target, prepared, entry, time_ms);
	return (true);
}

/*
 * Insert a replayed entry batch into the active memtable. The batch was
 * verified before it was journaled. Replay can put records into one memtable
 * that were originally in two, so the batch may overlap earlier entries. In
 * that case, insert its entries one by one.
 */
static bool
insert_batch(struct store *s, struct ledger *l, struct bk_bytes batch)
{
	const struct bk_batch_entry *e;
	struct bk_batch_header h;
	struct bk_bytes entry;

	if (!bk_batch_peek(batch, &h) || h.size != batch.len)
		return (true);
	if (store_batch_fits(s, l, &h)) {
		if (memtable_prepare_batch(s->active, &h) == -1)
			return (false);
		store_insert_batch(s, l, &h, batch);
		return (true);
	}
	if (bk_batch_open(&s->added, &s->zstd, batch) == BK_ENOMEM)
		return (false);
	while ((e = bk_batch_next(&s->added)) != NULL) {
		entry = store_rebuild(s, e);
		if (!insert_entry(s, l, entry, e->time_ms))
			return (false);
	}
	return (true);
}

/* Replay an entry or an entry batch, which both start with the ledger id, the
 * entry id and the LAC. */
static bool
replay_entries(struct store *s, enum journal_kind kind, struct bk_bytes bytes)
{
	int64_t time_ms = BK_TIME_UNKNOWN;
	struct ledger *l;

	if (kind == JOURNAL_TIMED_ENTRY && bytes.len >= 8) {
		bytes.len -= 8;
		time_ms = (int64_t)bk_be64_get(bytes.data + bytes.len);
	}
	if (bytes.len < ENTRY_HEAD)
		return (true);
	if (!store_ensure_capacity(s))
		return (false);
	l = find_or_create_ledger(s, (int64_t)bk_be64_get(bytes.data));
	if (l == NULL ||
	    !(kind == JOURNAL_ENTRY_BATCH ? insert_batch(s, l, bytes) :
					    insert_entry(s, l, bytes, time_ms)))
		return (false);
	(void)ledgers_raise_lac(s->ledgers, l,
	    (int64_t)bk_be64_get(bytes.data + 16));
	return (true);
}

static bool
replay_key(struct store *s, int64_t ledger_id, struct bk_bytes key)
{
	struct ledger *l = prepare_change(s, ledger_id);

	if (l == NULL)
		return (false);
	if (l->key != 0)
		return (true);
	if (ledgers_set_key(s->ledgers, l, key) == -1)
		return (false);
	/* While all ledgers are in limbo, adopt_key() also sets the ledger's own
	 * flag, but does not journal it. Set it again, because a later record may
	 * clear limbo_all. */
	if (s->limbo_all)
		l->limbo = 1;
	store_save_state(s, l);
	return (true);
}

static bool
replay_fence(struct store *s, int64_t ledger_id)
{
	struct ledger *l = ledgers_find(s->ledgers, ledger_id);
	/* Only store_discard() fences a ledger that is still removed. */
	bool is_discarded = l != NULL && l->deleted;

	if ((l = prepare_change(s, ledger_id)) == NULL)
		return (false);
	l->fenced = 1;
	if (is_discarded)
		l->limbo = 1;
	store_save_state(s, l);
	return (true);
}

static bool
replay_lac(struct store *s, struct bk_bytes packet)
{
	struct ledger_extra *extra;
	struct ledger *l;

	if (packet.len < PACKET_HEAD || packet.len > BK_LAC_PACKET_MAX)
		return (true);
	l = prepare_change(s, (int64_t)bk_be64_get(packet.data));
	if (l == NULL)
		return (false);
	extra = ledgers_extra_create(s->ledgers, l);
	store_save_packet(s, l, extra, packet);
	(void)ledgers_raise_lac(s->ledgers, l,
	    (int64_t)bk_be64_get(packet.data + 8));
	return (true);
}

static bool
replay_remove(struct store *s, int64_t ledger_id, bool remember)
{
	struct ledger_extra *extra;
	struct ledger *l = prepare_change(s, ledger_id);

	if (l == NULL)
		return (false);
	extra = ledgers_extra_create(s->ledgers, l);
	store_make_tombstone(s, l, extra,
	    remember ? store_wall_clock() + STORE_FENCE_RETENTION : 0);
	return (true);
}

bool
store_replay_record(void *arg, const struct journal_record *record)
{
	struct store *s = arg;
	struct bk_cursor r;
	int64_t ledger_id;

	if (record->kind == JOURNAL_ENTRY ||
	    record->kind == JOURNAL_TIMED_ENTRY ||
	    record->kind == JOURNAL_ENTRY_BATCH)
		return (replay_entries(s, record->kind, record->bytes));
	if (record->kind == JOURNAL_LAC)
		return (replay_lac(s, record->bytes));
	bk_cursor_init(&r, record->bytes.data, record->bytes.len);
	ledger_id = (int64_t)bk_cursor_u64(&r);
	switch (record->kind) {
	case JOURNAL_KEY:
		return (replay_key(s, ledger_id,
		    bk_cursor_bytes(&r, bk_cursor_left(&r))));
	case JOURNAL_FENCE:
		return (replay_fence(s, ledger_id));
	case JOURNAL_REMOVE:
		return (replay_remove(s, ledger_id, bk_cursor_u8(&r) == 1));
	case JOURNAL_LIMBO:
		/* Ignore a record that was already flushed. Damage found during
		 * this startup may have put the ledger in limbo, and an old
		 * record must not clear that flag. */
		if (record->is_flushed)
			return (true);
		return (
		    store_set_limbo(s, ledger_id, bk_cursor_u8(&r) == 1) == 0);
	default:
		return (true);
	}
}
