/*
 * store_change.c - master keys, fences, explicit LACs and ledger removal.
 *
 * Each change runs without yielding to the event loop. It validates the
 * request, reserves memory, appends to the journal, and only then updates the
 * in-memory state, which cannot fail.
 */
#include "bk-bookied/store/store_impl.h"

#include <assert.h>
#include <string.h>

/* A deleted ledger stays fenced for a limited time, and each request that is
 * refused because of the fence extends that time. To limit journal writes, two
 * extensions are at least this many seconds apart. */
#define FENCE_RENEWAL_STEP (INT64_C(24) * 3600)

#define PACKET_HEAD 16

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
		return (store_no_memory(s));
	if (l == NULL)
		l = ledgers_add(s->ledgers, ledger_id);
	position = l == NULL ?
	    0 :
	    store_append(s, JOURNAL_KEY, ledger_id, key, recovery);
	if (position == 0) {
		status = store_append_error(s);
		keys_unref(ledgers_keys(s->ledgers), number);
		if (l != NULL && *found == NULL)
			ledgers_drop(s->ledgers, l);
		return (status);
	}
	if (l->deleted)
		store_revive(s, l);
	/* The bookie lost data and does not know which ledgers were affected.
	 * This ledger may be one of them, so mark it as possibly missing
	 * entries. */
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
 * original key, only a recovery request may set a new one. So may an add
 * with `verifies` for a ledger in limbo.
 *
 * Return BK_OK or an error status, which is `tombstone_status` for a ledger
 * that was fenced and then deleted. An error response must wait until the
 * journal is durable up to *position.
 */
static enum bk_status
authorize_ledger(struct store *s, int64_t ledger_id, struct bk_bytes key,
    bool recovery, enum bk_status tombstone_status, struct ledger **found,
    uint64_t *position)
{
	struct ledger *l = ledgers_find(s->ledgers, ledger_id);

	*found = l;
	if (l != NULL && is_fenced_tombstone(s, l)) {
		*position = store_required_position(s, l);
		return (tombstone_status);
	}
	if (l == NULL || l->deleted || l->key == 0) {
		bool is_unchecked = store_is_unchecked(s, ledger_id);

		if (!recovery &&
		    (s->limbo_all || is_unchecked ||
			(l != NULL && !l->deleted)))
			return (BK_EIO);
		/* After a restart, the ledger would pass for a new one. */
		if (is_unchecked && store_limbo_begin(s, &ledger_id, 1) == -1)
			return (store_append_error(s));
		*found = ledgers_find(s->ledgers, ledger_id);
		return (adopt_key(s, ledger_id, key, recovery, found));
	}
	if (keys_match(ledgers_keys(s->ledgers), l->key, key))
		return (BK_OK);
	*position = store_required_position(s, l);
	return (BK_EUA);
}

/* Turn a removed ledger into an empty one that is fenced and in limbo. Its key is journaled
 * later, so that the ledger is fenced wherever a crash cuts the journal. Return 0 or -1. */
static int
revive_fenced(struct store *s, struct ledger *l)
{
	if (store_prepare_state(s) == -1 ||
	    store_append(s, JOURNAL_FENCE, l->id, (struct bk_bytes){0}, true) ==
		0)
		return (-1);
	store_revive(s, l);
	l->fenced = l->limbo = 1;
	l->changed = (uint32_t)s->last_position;
	store_save_state(s, l);
	return (0);
}

/* Let a restore or a repair copy entries to a ledger that was fenced and then deleted. The
 * fence stays, so that the old writer cannot resume. */
static enum bk_status
recreate_for_copy(struct store *s, struct ledger *l, struct bk_bytes key)
{
	enum bk_status status;

	if (revive_fenced(s, l) == -1)
		return (store_append_error(s));
	status = adopt_key(s, l->id, key, true, &l);
	/* The deletion has lost nothing, but the bookie may have another reason for limbo. */
	if (status == BK_OK && !store_in_limbo(s, l->id, NULL))
		(void)store_set_limbo(s, l->id, false);
	if (l->limbo && s->events.entered_limbo != NULL)
		s->events.entered_limbo(s->arg, l->id, l->id);
	assert(l->fenced);
	return (status);
}

enum bk_status
store_authorize_add(struct store *s, const struct store_add *add,
    struct ledger **found, uint64_t *position)
{
	uint64_t id = bk_be64_get(add->entry.data);
	/* The adds of a ledger's recovery have high priority. */
	bool is_copy =
	    add->recovery && !add->high_priority && add->rules == NULL;
	struct ledger *l =
	    is_copy ? ledgers_find(s->ledgers, (int64_t)id) : NULL;
	enum bk_status status;

	if (l != NULL && is_fenced_tombstone(s, l) &&
	    (status = recreate_for_copy(s, l, add->master_key)) != BK_OK)
		return (status);
	if (add->recovery)
		s->recovery_times[id % STORE_RECOVERY_SLOTS] = bk_clock_now();
	return (authorize_ledger(s, (int64_t)id, add->master_key,
	    add->recovery ||
		(add->verifies &&
		    store_in_limbo(s, (int64_t)id,
			ledgers_find(s->ledgers, (int64_t)id))),
	    BK_EFENCED, found, position));
}

int64_t
store_recovery_time(const struct store *s, int64_t ledger_id)
{
	return (s->recovery_times[(uint64_t)ledger_id % STORE_RECOVERY_SLOTS]);
}

void
store_raise_lac(struct store *s, struct ledger *l, int64_t lac)
{
	if (ledgers_raise_lac(s->ledgers, l, lac))
		s->events.ledger_changed(s->arg, l->id, false, false);
}

/* Functions that fence a ledger or store its explicit LAC. */

static enum bk_status
set_fence(struct store *s, struct ledger *l, uint64_t *position)
{
	enum bk_status status;

	assert(!l->fenced && !l->deleted);
	if (store_prepare_state(s) == -1)
		return (store_no_memory(s));
	*position =
	    store_append(s, JOURNAL_FENCE, l->id, (struct bk_bytes){0}, true);
	if (*position == 0) {
		status = store_append_error(s);
		return (status == BK_EREADONLY ? BK_EIO : status);
	}
	l->fenced = 1;
	l->changed = (uint32_t)*position;
	store_save_state(s, l);
	s->events.ledger_changed(s->arg, l->id, true, false);
	return (BK_OK);
}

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
	/* A fencing read must not fail with BK_EREADONLY, which the protocol
	 * does not allow, so send BK_EIO instead. */
	if (status != BK_OK)
		return (status == BK_EREADONLY ? BK_EIO : status);
	if (l->fenced) {
		*position = store_required_position(s, l);
		return (BK_OK);
	}
	return (set_fence(s, l, position));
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
	if (store_prepare_state(s) == -1)
		return (store_no_memory(s));
	*position = store_append_pieces(s, JOURNAL_LAC, &packet, 1, false);
	if (*position == 0)
		return (store_append_error(s));
	l->changed = (uint32_t)*position;
	store_save_packet(s, l, extra, packet);
	store_raise_lac(s, l, (int64_t)bk_be64_get(packet.data + 8));
	return (BK_OK);
}

enum bk_status
store_note_lac(struct store *s, struct bk_bytes master_key,
    struct bk_bytes packet)
{
	struct ledger *l =
	    ledgers_find(s->ledgers, (int64_t)bk_be64_get(packet.data));
	struct ledger_extra *extra;

	if (l == NULL || l->deleted || l->key == 0)
		return (BK_ENOLEDGER);
	if (!keys_match(ledgers_keys(s->ledgers), l->key, master_key))
		return (BK_EUA);
	extra = ledgers_extra_create(s->ledgers, l);
	memcpy(extra->packet, packet.data, packet.len);
	extra->packet_len = (uint8_t)packet.len;
	store_raise_lac(s, l, (int64_t)bk_be64_get(packet.data + 8));
	return (BK_OK);
}

uint64_t
store_force(struct store *s, int64_t ledger_id)
{
	const struct ledger *l = ledgers_find(s->ledgers, ledger_id);

	return (l == NULL ? 0 : store_required_position(s, l));
}

/* Functions that remove a ledger or end its limbo. */

static enum bk_status
remove_ledger(struct store *s, struct ledger *l, bool stays_fenced)
{
	struct ledger_extra *extra = ledgers_extra_create(s->ledgers, l);
	uint8_t flag = stays_fenced;
	struct bk_bytes rest = {&flag, 1};
	uint64_t position;

	if (store_prepare_state(s) == -1)
		return (store_no_memory(s));
	/* A removal frees disk space, so it may use the journal segments that
	 * are reserved for a full disk. */
	position = store_append(s, JOURNAL_REMOVE, l->id, rest, true);
	if (position == 0)
		return (store_append_error(s));
	l->changed = (uint32_t)position;
	store_make_tombstone(s, l, extra,
	    stays_fenced ? store_wall_clock() + STORE_FENCE_RETENTION : 0);
	cache_evict_ledger(s->cache, l->id);
	return (BK_OK);
}

enum bk_status
store_remove(struct store *s, int64_t ledger_id)
{
	struct ledger *l = ledgers_find(s->ledgers, ledger_id);
	enum bk_status status;

	if (l == NULL || l->deleted)
		return (BK_ENOLEDGER);
	if ((status = remove_ledger(s, l, l->fenced)) != BK_OK)
		return (status);
	s->events.ledger_changed(s->arg, ledger_id, false, true);
	store_reclaim(s);
	return (BK_OK);
}

/* Recreate a removed ledger with the master key number `key`, which may be 0.
 * Return whether the ledger has taken the key. */
static bool
recreate_in_limbo(struct store *s, struct ledger *l, uint32_t key)
{
	if (revive_fenced(s, l) == -1 || key == 0 ||
	    store_prepare_state(s) == -1 ||
	    store_append(s, JOURNAL_KEY, l->id,
		keys_get(ledgers_keys(s->ledgers), key), true) == 0)
		return (false);
	l->key = key & KEYS_MAX;
	l->changed = (uint32_t)s->last_position;
	store_save_state(s, l);
	return (true);
}

static enum bk_status
discard(struct store *s, int64_t ledger_id, bool keeps_key)
{
	struct ledger *l = ledgers_find(s->ledgers, ledger_id);
	struct keys *keys = ledgers_keys(s->ledgers);
	enum bk_status status;
	uint32_t key = 0;

	if (l == NULL || l->deleted)
		return (BK_ENOLEDGER);
	if (keeps_key && l->key != 0 &&
	    (key = keys_ref(keys, keys_get(keys, l->key))) == 0)
		return (BK_ENOMEM);
	status = remove_ledger(s, l, true);
	if ((status != BK_OK || !recreate_in_limbo(s, l, key)) && key != 0)
		keys_unref(keys, key);
	if (status != BK_OK)
		return (status);
	s->events.ledger_changed(s->arg, ledger_id, true, false);
	if (s->events.entered_limbo != NULL)
		s->events.entered_limbo(s->arg, ledger_id, ledger_id);
	store_reclaim(s);
	return (BK_OK);
}

enum bk_status
store_discard(struct store *s, int64_t ledger_id)
{
	return (discard(s, ledger_id, true));
}

enum bk_status
store_discard_foreign(struct store *s, int64_t ledger_id)
{
	return (discard(s, ledger_id, false));
}

/* Take a ledger out of limbo. Fence it first, because the bookie may have lost
 * an earlier fence along with the entries. If the ledger has neither a master key
 * nor entries, this bookie holds none of its data, so remove the ledger instead. */
int
store_limbo_end(struct store *s, int64_t ledger_id)
{
	struct ledger *l = ledgers_find(s->ledgers, ledger_id);
	uint64_t position;

	if (l == NULL || l->deleted || !l->limbo)
		return (0);
	if (l->key == 0 && l->last_entry < 0)
		return (store_remove(s, ledger_id) == BK_OK ? 0 : -1);
	if (!l->fenced && set_fence(s, l, &position) != BK_OK)
		return (-1);
	assert(l->fenced);
	store_retry_damaged(s);
	return (store_set_limbo(s, ledger_id, false));
}
