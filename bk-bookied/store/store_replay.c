/*
 * store_replay.c - applies replayed journal records to the in-memory state.
 * Replaying a change that was already flushed is harmless.
 */
#include "bk-bookied/store/store_impl.h"

#include <string.h>

#define ENTRY_HEAD 24
#define PACKET_HEAD 16

/* Return the ledger, creating or reviving it if necessary, or NULL on
 * ENOMEM. */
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

/* Like find_or_create_ledger(), but first reserve space to save its state. */
static struct ledger *
prepare_change(struct store *s, int64_t ledger_id)
{
	if (store_prepare_state(s) == -1)
		return (NULL);
	return (find_or_create_ledger(s, ledger_id));
}

static bool
replay_entry(struct store *s, struct bk_bytes entry)
{
	struct memtable_slot target;
	struct ledger *l;
	int64_t ledger_id, entry_id;

	if (entry.len < ENTRY_HEAD)
		return (true);
	if (!store_ensure_capacity(s))
		return (false);
	ledger_id = (int64_t)bk_be64_get(entry.data);
	entry_id = (int64_t)bk_be64_get(entry.data + 8);
	l = find_or_create_ledger(s, ledger_id);
	if (l == NULL)
		return (false);
	switch (memtable_prepare(s->active, ledger_id, entry_id, entry.len,
	    &target)) {
	case MEMTABLE_ENOMEM:
		return (false);
	case MEMTABLE_EXISTS:
		memtable_overwrite(s->active, &target, entry);
		break;
	case MEMTABLE_FREE:
		store_insert(s, l, &target, entry, entry_id, 0);
		break;
	}
	(void)ledgers_raise_lac(s->ledgers, l,
	    (int64_t)bk_be64_get(entry.data + 16));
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
	store_save_state(s, l);
	return (true);
}

static bool
replay_fence(struct store *s, int64_t ledger_id)
{
	struct ledger *l = prepare_change(s, ledger_id);

	if (l == NULL)
		return (false);
	l->fenced = 1;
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
	if (extra == NULL)
		return (false);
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
	if (extra == NULL)
		return (false);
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

	if (record->kind == JOURNAL_ENTRY)
		return (replay_entry(s, record->bytes));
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
