/*
 * store_state.c - saves, loads and deletes the state of ledgers.
 *
 * Every state change writes the ledger's complete new state to the active
 * memtable, from where a flush stores it on disk.
 */
#include "bk-bookied/store/store_impl.h"

#include <string.h>

#define PACKET_HEAD 16

uint32_t
store_floor(const struct store *s, const struct ledger *l)
{
	const struct ledger_more *more = ledgers_more(s->ledgers, l);

	return (more != NULL ? more->floor : 0);
}

bool
store_was_removed(const struct store *s, const struct ledger *l, uint32_t floor)
{
	/* A merge may lower min_log, so only an increase means a deletion. */
	return (l == NULL || l->gone || store_floor(s, l) > floor);
}

/* Saving and loading states. */

static void
state_of(const struct store *s, const struct ledger *l,
    struct ledger_state *state)
{
	const struct ledger_more *more = ledgers_more(s->ledgers, l);

	*state = (struct ledger_state){
	    .ledger_id = l->id,
	    .fenced = l->fenced,
	    .doubt = l->doubt,
	    .gone = l->gone,
	    .has_key = l->key != 0,
	};
	if (l->key != 0)
		state->key = keys_get(ledgers_keys(s->ledgers), l->key);
	if (more == NULL)
		return;
	state->floor = more->floor;
	state->gone_until = more->gone_until;
	state->packet = (struct bk_bytes){more->packet, more->packet_len};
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
store_keep_state(struct store *s, const struct ledger *l)
{
	struct ledger_state state;

	state_of(s, l, &state);
	store_put_state(s, &state);
}

void
store_keep_packet(struct store *s, struct ledger *l, struct ledger_more *more,
    struct bk_bytes packet)
{
	memcpy(more->packet, packet.data, packet.len);
	more->packet_len = (uint8_t)packet.len;
	store_keep_state(s, l);
}

int
store_take_state(struct store *s, const struct ledger_state *state)
{
	struct ledger_more *more;
	struct ledger *l;

	if (state->ledger_id == STATE_ALL) {
		s->doubt_all = state->doubt;
		return (0);
	}
	l = ledgers_add(s->ledgers, state->ledger_id);
	if (l == NULL)
		return (-1);
	l->fenced = state->fenced;
	l->doubt = state->doubt;
	l->gone = state->gone;
	if (state->has_key && ledgers_set_key(s->ledgers, l, state->key) == -1)
		return (-1);
	if (state->floor == 0 && state->packet.len == 0 &&
	    state->gone_until == 0)
		return (0);
	more = ledgers_more_make(s->ledgers, l);
	if (more == NULL)
		return (-1);
	more->floor = state->floor;
	more->gone_until = state->gone_until;
	more->packet_len = (uint8_t)state->packet.len;
	if (state->packet.len < PACKET_HEAD)
		return (0);
	memcpy(more->packet, state->packet.data, state->packet.len);
	(void)ledgers_raise_lac(s->ledgers, l,
	    (int64_t)bk_be64_get(more->packet + 8));
	return (0);
}

void
store_revive(struct store *s, struct ledger *l)
{
	struct ledger_more *more = ledgers_more(s->ledgers, l);

	l->gone = 0;
	l->fenced = 0;
	if (more != NULL)
		more->gone_until = 0;
}

/* Removal. */

/*
 * Discard the ledger's entries in the active memtable. Those in the frozen
 * memtable are discarded if its flush is retried.
 */
static void
kill_entries(struct store *s, const struct ledger *l)
{
	uint32_t ref = l->newest;

	while (memtable_holds(s->active, ref)) {
		memtable_kill(s->active, ref);
		ref = memtable_previous(s->active, ref);
	}
	if (s->frozen != NULL && memtable_holds(s->frozen, ref))
		store_flush_without(s, ref);
}

void
store_forget(struct store *s, struct ledger *l, struct ledger_more *more,
    int64_t until)
{
	kill_entries(s, l);
	ledgers_drop_key(s->ledgers, l);
	more->floor = memtable_number(s->active);
	more->packet_len = 0;
	more->lac = -1;
	more->gone_until = until;
	l->fenced = until != 0;
	l->doubt = 0;
	l->gone = 1;
	l->newest = 0;
	l->last_entry = -1;
	l->lac_gap = 0;
	store_keep_state(s, l);
}
