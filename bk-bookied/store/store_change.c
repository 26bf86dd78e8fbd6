/*
 * store_change.c - adds, fences, explicit LACs and ledger removal.
 *
 * Each change runs without yielding to the event loop. It validates the
 * request, reserves memory, appends to the journal, and only then updates the
 * in-memory state, which cannot fail.
 */
#include "bk-bookied/store/store_impl.h"

#include "bk-bookied/store/duplicate.h"
#include "tool/report/log_ratelimit.h"

#include <errno.h>
#include <inttypes.h>
#include <string.h>

/* A request for a deleted, fenced ledger postpones the expiry of the fence.
 * This is the minimum number of seconds between two such renewals. */
#define FENCE_RENEWAL_STEP (INT64_C(24) * 3600)

/* Minimum size of an entry: its ledger id, entry id and LAC. */
#define ENTRY_HEAD 24
#define PACKET_HEAD 16

/* Return the journal position that must be durable before a response about
 * ledger `l` is sent, or 0 if the response need not wait. */
static uint64_t
required_position(const struct store *s, const struct ledger *l)
{
	uint64_t changed;

	changed = ledger_changed_at(l, journal_filling(s->journal));
	return (changed > journal_synced(s->journal) ? changed : 0);
}

/* Helpers for journaling a change. */

static uint64_t
append(struct store *s, enum journal_kind kind, const struct bk_bytes *pieces,
    size_t npieces, bool reserve)
{
	uint64_t position;

	position = journal_append(s->journal, kind, pieces, npieces, reserve);
	if (position == 0)
		return (0);
	s->last_position = position;
	store_schedule_sync(s);
	return (position);
}

uint64_t
store_append(struct store *s, enum journal_kind kind, int64_t ledger_id,
    struct bk_bytes rest, bool reserve)
{
	uint8_t id[8];
	struct bk_bytes pieces[] = {{id, sizeof(id)}, rest};

	bk_be64_put(id, (uint64_t)ledger_id);
	return (append(s, kind, pieces, rest.len > 0 ? 2 : 1, reserve));
}

/* Map the errno of a failed journal append to the status of the response. */
static enum bk_status
append_error(struct store *s)
{
	switch (errno) {
	case ENOSPC:
		if (store_why_full(s) != NULL)
			return (BK_EREADONLY);
		/* Have the caller retry later, because the journal is about to
		 * get space by recycling a segment. */
		s->wants_capacity = true;
		return (BK_ECANCELED);
	case EMSGSIZE:
		return (BK_EBADREQ);
	case EAGAIN:
	case ENOMEM:
		s->wants_capacity = true;
		return (BK_ECANCELED);
	default:
		return (BK_EIO);
	}
}

static enum bk_status
no_memory(struct store *s)
{
	errno = ENOMEM;
	return (append_error(s));
}

/* Functions that create ledgers and check their master keys. */

/* Return whether `l` is a deleted ledger that is still fenced. If so, keep it
 * fenced for another 7 days. */
static bool
is_fenced_tombstone(struct store *s, struct ledger *l)
{
	struct ledger_extra *extra;
	int64_t now;

	if (!l->deleted || !l->fenced)
		return (false);
	extra = ledgers_extra(s->ledgers, l);
	now = store_wall_clock();
	if (extra == NULL || extra->fenced_until < now)
		return (false);
	if (extra->fenced_until <
		now + STORE_FENCE_RETENTION - FENCE_RENEWAL_STEP &&
	    store_prepare_state(s) == 0) {
		extra->fenced_until = now + STORE_FENCE_RETENTION;
		store_save_state(s, l);
	}
	return (true);
}

/* Set the master key of a ledger that is new (*found is NULL), was deleted or
 * has lost its key. Return BK_OK and set *found, or return the response
 * status. */
static enum bk_status
adopt_key(struct store *s, int64_t ledger_id, struct bk_bytes key,
    bool recovery, struct ledger **found)
{
	struct ledger *l = *found;
	enum bk_status status;
	uint64_t position;
	uint32_t number;

	if (store_prepare_state(s) == -1 ||
	    (number = keys_ref(ledgers_keys(s->ledgers), key)) == 0)
		return (no_memory(s));
	if (l == NULL)
		l = ledgers_add(s->ledgers, ledger_id);
	position = l == NULL ?
	    0 :
	    store_append(s, JOURNAL_KEY, ledger_id, key, recovery);
	if (position == 0) {
		status = append_error(s);
		keys_unref(ledgers_keys(s->ledgers), number);
		if (l != NULL && *found == NULL)
			ledgers_drop(s->ledgers, l);
		return (status);
	}
	if (l->deleted)
		store_revive(s, l);
	/* If the bookie lost data of unknown ledgers, this ledger may be one of
	 * them, so it starts in limbo. */
	if (s->limbo_all)
		l->limbo = 1;
	l->key = number & KEYS_MAX;
	l->changed = (uint32_t)position;
	store_save_state(s, l);
	*found = l;
	if (s->events.ledger_added != NULL)
		s->events.ledger_added(s->arg, ledger_id);
	return (BK_OK);
}

/*
 * Find the ledger that a request modifies, and check its master key. If the
 * ledger has no key yet, set it to `key`. If the bookie may have lost the
 * original key, only a recovery request may set a new one. Return BK_OK or an
 * error status. An error response must wait until the journal is durable up to
 * *position.
 */
static enum bk_status
authorize_ledger(struct store *s, int64_t ledger_id, struct bk_bytes key,
    bool recovery, enum bk_status tombstone_status, struct ledger **found,
    uint64_t *position)
{
	struct ledger *l = ledgers_find(s->ledgers, ledger_id);

	*found = l;
	if (l != NULL && is_fenced_tombstone(s, l)) {
		*position = required_position(s, l);
		return (tombstone_status);
	}
	if (l == NULL || l->deleted || l->key == 0) {
		if (!recovery && (s->limbo_all || (l != NULL && !l->deleted)))
			return (BK_EIO);
		return (adopt_key(s, ledger_id, key, recovery, found));
	}
	if (keys_match(ledgers_keys(s->ledgers), l->key, key))
		return (BK_OK);
	*position = required_position(s, l);
	return (BK_EUA);
}

/* Functions that add entries. */

static enum bk_status
check_entry(const struct store_add *add)
{
	if (add->entry.len < ENTRY_HEAD || add->entry.len > BK_ENTRY_MAX ||
	    add->master_key.len > KEY_MAX)
		return (BK_EBADREQ);
	if (add->entry.data[0] & 0x80 || add->entry.data[8] & 0x80)
		return (BK_EBADREQ);
	return (BK_OK);
}

/* Check whether the storage can accept an add now. A high-priority add is
 * allowed even on a full disk, because the journal has segments in reserve.
 * Every add is refused if the memtables are full and cannot be flushed. */
static enum bk_status
check_mode(struct store *s, const struct store_add *add)
{
	if ((s->is_readonly || space_readonly(s->space) ||
		store_flush_is_stuck(s)) &&
	    !add->high_priority)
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
 * exempt. */
static enum bk_status
check_ledger(struct store *s, const struct store_add *add,
    const struct ledger *l)
{
	if (add->recovery)
		return (BK_OK);
	if (l->fenced)
		return (BK_EFENCED);
	return (store_in_limbo(s, l) ? BK_EIO : BK_OK);
}

/*
 * Compare an add with the stored entry of the same id, if there is one. Return
 * BK_OK, or the error status to send.
 *
 * Set *is_stored if a memtable already holds the same entry, so that nothing
 * needs to be written. Do not set it for an entry that was already flushed: the
 * comparison may have used a cached copy, and the copy on disk may be damaged.
 */
static enum bk_status
check_duplicate(struct store *s, const struct store_add *add,
    const struct ledger *l, int64_t entry_id, bool *is_stored)
{
	static struct bk_log_ratelimit ratelimit;
	struct store_entry old;
	enum duplicate verdict;

	store_find(s, l, entry_id, &old);
	if (old.status == BK_ENOENTRY ||
	    (old.status == BK_EDAMAGE && add->recovery))
		return (BK_OK);
	if (old.status != BK_OK)
		return (BK_EIO);
	verdict = duplicate_compare(old.bytes, add->entry);
	*is_stored = verdict == DUPLICATE_SAME && old.owner == NULL;
	store_entry_release(&old);
	if (verdict == DUPLICATE_SAME ||
	    (verdict == DUPLICATE_REPLACES && add->recovery))
		return (BK_OK);
	bk_log_ratelimited(&ratelimit, bk_clock_now(), BK_LOG_ERROR,
	    "ledger %" PRId64 ": refused entry %" PRId64 ": a different "
	    "payload is stored under that id; the ledger id may have "
	    "been reused after the metadata was restored from a backup; "
	    "see RESTORING METADATA in bk-operate(7)",
	    l->id, entry_id);
	/* BK_EFENCED makes an ordinary writer stop. BK_EIO makes a recovering
	 * client use another bookie. */
	return (add->recovery ? BK_EIO : BK_EFENCED);
}

void
store_insert(struct store *s, struct ledger *l,
    const struct memtable_slot *target, struct bk_bytes entry, int64_t entry_id,
    uint64_t position)
{
	l->newest = memtable_put(s->active, target, entry, l->newest);
	l->changed = (uint32_t)position;
	ledgers_raise_last(s->ledgers, l, entry_id);
}

static void
raise_lac(struct store *s, struct ledger *l, int64_t lac)
{
	if (ledgers_raise_lac(s->ledgers, l, lac))
		s->events.ledger_changed(s->arg, l->id, false, false);
}

static enum bk_status
write_entry(struct store *s, const struct store_add *add, struct ledger *l,
    int64_t entry_id, uint64_t *position)
{
	struct memtable_slot target;
	enum memtable_status prepared = memtable_prepare(s->active, l->id,
	    entry_id, add->entry.len, &target);

	if (prepared == MEMTABLE_ENOMEM)
		return (no_memory(s));
	*position = append(s, JOURNAL_ENTRY, &add->entry, 1, add->recovery);
	if (*position == 0)
		return (append_error(s));
	if (prepared == MEMTABLE_EXISTS) {
		memtable_overwrite(s->active, &target, add->entry);
		l->changed = (uint32_t)*position;
	} else
		store_insert(s, l, &target, add->entry, entry_id, *position);
	return (BK_OK);
}

static enum bk_status
add_entry(struct store *s, const struct store_add *add, struct ledger *l,
    uint64_t *position)
{
	int64_t entry_id = (int64_t)bk_be64_get(add->entry.data + 8);
	enum bk_status status = BK_OK;
	bool is_stored = false;

	if (entry_id <= l->last_entry)
		status = check_duplicate(s, add, l, entry_id, &is_stored);
	if (status != BK_OK || is_stored)
		*position = required_position(s, l);
	else
		status = write_entry(s, add, l, entry_id, position);
	if (status != BK_OK)
		return (status);
	s->stats.adds++;
	s->stats.add_bytes += add->entry.len;
	raise_lac(s, l, (int64_t)bk_be64_get(add->entry.data + 16));
	return (BK_OK);
}

enum bk_status
store_add(struct store *s, const struct store_add *add, uint64_t *position)
{
	enum bk_status status;
	struct ledger *l;

	*position = 0;
	status = check_entry(add);
	/* With many ledgers, lookups in the ledger table and in the memtable
	 * both miss the CPU cache. Prefetch the memtable slot, so that the two
	 * misses overlap. */
	if (status == BK_OK)
		memtable_prefetch(s->active,
		    (int64_t)bk_be64_get(add->entry.data),
		    (int64_t)bk_be64_get(add->entry.data + 8));
	if (status == BK_OK)
		status = check_mode(s, add);
	if (status != BK_OK)
		return (status);
	status = authorize_ledger(s, (int64_t)bk_be64_get(add->entry.data),
	    add->master_key, add->recovery, BK_EFENCED, &l, position);
	if (status != BK_OK)
		return (status);
	status = check_ledger(s, add, l);
	if (status != BK_OK) {
		*position = required_position(s, l);
		return (status);
	}
	return (add_entry(s, add, l, position));
}

/* Functions that fence a ledger or store its explicit LAC. */

enum bk_status
store_fence(struct store *s, int64_t ledger_id, struct bk_bytes master_key,
    uint64_t *position)
{
	enum bk_status status;
	struct ledger *l;

	*position = 0;
	if (ledger_id < 0 || master_key.len > KEY_MAX)
		return (BK_EBADREQ);
	status = authorize_ledger(s, ledger_id, master_key, true, BK_ENOLEDGER,
	    &l, position);
	/* The protocol does not allow BK_EREADONLY in response to a fencing
	 * read, so send BK_EIO instead. */
	if (status != BK_OK)
		return (status == BK_EREADONLY ? BK_EIO : status);
	if (l->fenced) {
		*position = required_position(s, l);
		return (BK_OK);
	}
	if (store_prepare_state(s) == -1)
		return (no_memory(s));
	*position = store_append(s, JOURNAL_FENCE, ledger_id,
	    (struct bk_bytes){0}, true);
	if (*position == 0) {
		status = append_error(s);
		return (status == BK_EREADONLY ? BK_EIO : status);
	}
	l->fenced = 1;
	l->changed = (uint32_t)*position;
	store_save_state(s, l);
	s->events.ledger_changed(s->arg, ledger_id, true, false);
	return (BK_OK);
}

enum bk_status
store_write_lac(struct store *s, struct bk_bytes master_key,
    struct bk_bytes packet, uint64_t *position)
{
	struct ledger_extra *extra;
	enum bk_status status;
	struct ledger *l;

	*position = 0;
	if (packet.len < PACKET_HEAD || packet.len > BK_LAC_PACKET_MAX ||
	    packet.data[0] & 0x80 || master_key.len > KEY_MAX)
		return (BK_EBADREQ);
	if (s->is_readonly || space_readonly(s->space))
		return (BK_EREADONLY);
	status = authorize_ledger(s, (int64_t)bk_be64_get(packet.data),
	    master_key, false, BK_ENOLEDGER, &l, position);
	if (status != BK_OK)
		return (status);
	extra = ledgers_extra_create(s->ledgers, l);
	if (extra == NULL || store_prepare_state(s) == -1)
		return (no_memory(s));
	*position = append(s, JOURNAL_LAC, &packet, 1, false);
	if (*position == 0)
		return (append_error(s));
	l->changed = (uint32_t)*position;
	store_save_packet(s, l, extra, packet);
	raise_lac(s, l, (int64_t)bk_be64_get(packet.data + 8));
	return (BK_OK);
}

uint64_t
store_force(struct store *s, int64_t ledger_id)
{
	const struct ledger *l = ledgers_find(s->ledgers, ledger_id);

	return (l == NULL ? 0 : required_position(s, l));
}

/* Functions that remove a ledger. */

enum bk_status
store_remove(struct store *s, int64_t ledger_id)
{
	struct ledger *l = ledgers_find(s->ledgers, ledger_id);
	struct ledger_extra *extra;
	uint8_t flag;
	struct bk_bytes rest = {&flag, 1};
	uint64_t position;

	if (l == NULL || l->deleted)
		return (BK_ENOLEDGER);
	extra = ledgers_extra_create(s->ledgers, l);
	if (extra == NULL || store_prepare_state(s) == -1)
		return (no_memory(s));
	flag = l->fenced;
	/* A removal frees disk space, so it may use the journal segments that
	 * are reserved for a full disk. */
	position = store_append(s, JOURNAL_REMOVE, ledger_id, rest, true);
	if (position == 0)
		return (append_error(s));
	l->changed = (uint32_t)position;
	store_make_tombstone(s, l, extra,
	    flag != 0 ? store_wall_clock() + STORE_FENCE_RETENTION : 0);
	store_reads_forget(s, ledger_id);
	s->events.ledger_changed(s->arg, ledger_id, false, true);
	store_reclaim(s);
	return (BK_OK);
}
