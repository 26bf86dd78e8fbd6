/*
 * store_state.c - saves, loads and deletes the state of ledgers.
 *
 * Every state change writes the ledger's complete new state to the active
 * memtable, from where a flush stores it on disk.
 */
#include "bk-bookied/store/store_flush.h"

#include "base/xalloc.h"

#include <string.h>
#include <time.h>

#define PACKET_HEAD 16

int64_t
store_wall_clock(void)
{
	struct timespec ts;

	(void)clock_gettime(CLOCK_REALTIME, &ts);
	return (ts.tv_sec);
}

uint32_t
store_min_log(const struct store *s, const struct ledger *l)
{
	const struct ledger_extra *extra = ledgers_extra(s->ledgers, l);

	return (extra != NULL ? extra->min_log : 0);
}

bool
store_was_removed(const struct store *s, const struct ledger *l,
    uint32_t min_log)
{
	/* Deleting a ledger raises its min_log (the lowest entry log that can
	 * hold its data), so a higher value than before reveals a deletion. Do
	 * not test for inequality, because an index merge can reset min_log to
	 * 0. */
	return (l == NULL || l->deleted || store_min_log(s, l) > min_log);
}

/* Functions that save and load a ledger's state: its master key, flags and
 * explicit LAC. */

static void
state_of(const struct store *s, const struct ledger *l,
    struct ledger_state *state)
{
	const struct ledger_extra *extra = ledgers_extra(s->ledgers, l);

	*state = (struct ledger_state){
	    .ledger_id = l->id,
	    .fenced = l->fenced,
	    .limbo = l->limbo,
	    .deleted = l->deleted,
	    .has_key = l->key != 0,
	};
	if (l->key != 0)
		state->key = keys_get(ledgers_keys(s->ledgers), l->key);
	if (extra == NULL)
		return;
	state->min_log = extra->min_log;
	state->fenced_until = extra->fenced_until;
	state->packet = (struct bk_bytes){extra->packet, extra->packet_len};
}

int
store_prepare_state(struct store *s)
{
	return (memtable_prepare_state(s->active, STATE_MAX));
}

void
store_put_state(struct store *s, const struct ledger_state *state)
{
	uint8_t encoded[STATE_MAX];
	struct bk_bytes bytes = {encoded, state_size(state)};

	state_encode(state, encoded);
	memtable_put_state(s->active, bytes);
}

void
store_save_state(struct store *s, const struct ledger *l)
{
	struct ledger_state state;

	state_of(s, l, &state);
	store_put_state(s, &state);
}

void
store_save_packet(struct store *s, struct ledger *l, struct ledger_extra *extra,
    struct bk_bytes packet)
{
	memcpy(extra->packet, packet.data, packet.len);
	extra->packet_len = (uint8_t)packet.len;
	store_save_state(s, l);
}

int
store_load_state(struct store *s, const struct ledger_state *state)
{
	struct ledger_extra *extra;
	struct ledger *l;

	if (state->ledger_id == STATE_ALL) {
		s->limbo_all = state->limbo;
		return (0);
	}
	l = ledgers_add(s->ledgers, state->ledger_id);
	if (l == NULL)
		return (-1);
	l->fenced = state->fenced;
	l->limbo = state->limbo;
	l->deleted = state->deleted;
	if (state->has_key && ledgers_set_key(s->ledgers, l, state->key) == -1)
		return (-1);
	if (state->min_log == 0 && state->packet.len == 0 &&
	    state->fenced_until == 0)
		return (0);
	extra = ledgers_extra_create(s->ledgers, l);
	extra->min_log = state->min_log;
	extra->fenced_until = state->fenced_until;
	extra->packet_len = (uint8_t)state->packet.len;
	if (state->packet.len < PACKET_HEAD)
		return (0);
	memcpy(extra->packet, state->packet.data, state->packet.len);
	(void)ledgers_raise_lac(s->ledgers, l,
	    (int64_t)bk_be64_get(extra->packet + 8));
	return (0);
}

void
store_revive(struct store *s, struct ledger *l)
{
	struct ledger_extra *extra = ledgers_extra(s->ledgers, l);

	l->deleted = 0;
	l->fenced = 0;
	if (extra != NULL)
		extra->fenced_until = 0;
}

/* Functions that delete a ledger. */

/* Record that a deleted ledger has entries in the memtable that is being
 * flushed. `ref` locates the ledger's newest entry in that memtable. If the
 * flush fails, its retry omits the ledger's entries, provided that the deletion
 * has been synced to the journal by then. */
static void
exclude_from_flush(struct store *s, uint32_t ref)
{
	struct store_flush *f = s->flush;

	XARRAY_RESERVE(f->removed, f->cap, f->nremoved + 1);
	f->removed[f->nremoved++] = ref;
	f->removed_position = s->last_position;
}

/* Discard the ledger's entries in the active memtable. Entries in the frozen
 * memtable cannot be discarded now, because a flush may be reading them. They
 * are discarded only if that flush fails and is retried. */
static void
discard_entries(struct store *s, const struct ledger *l)
{
	uint32_t ref = l->newest;

	while (memtable_holds(s->active, ref)) {
		memtable_discard(s->active, ref);
		ref = memtable_previous(s->active, ref);
	}
	if (s->frozen != NULL && memtable_holds(s->frozen, ref))
		exclude_from_flush(s, ref);
}

void
store_make_tombstone(struct store *s, struct ledger *l,
    struct ledger_extra *extra, int64_t until)
{
	discard_entries(s, l);
	ledgers_drop_key(s->ledgers, l);
	extra->min_log = memtable_number(s->active);
	extra->packet_len = 0;
	extra->lac = -1;
	extra->fenced_until = until;
	l->fenced = until != 0;
	l->limbo = 0;
	l->deleted = 1;
	l->newest = 0;
	l->last_entry = -1;
	l->lac_gap = 0;
	store_save_state(s, l);
}
