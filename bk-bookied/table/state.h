/*
 * state.h - the on-disk form of a ledger's state: its master key, explicit LAC,
 * and its fenced, limbo and deleted flags; see bk-disk(5). A ledger is in limbo
 * while this bookie may have lost some of its entries.
 *
 * States are stored in entry logs and index files. If a ledger has several
 * states, the state with the highest log number is current.
 */
#ifndef BOOKIE_STATE_H
#define BOOKIE_STATE_H

#include "base/buf.h"
#include "bk-bookied/table/keys.h"
#include "crypto/digest.h"

#include <stddef.h>
#include <stdint.h>

struct ledger_state {
	/* The ledger id. A state with the special id STATE_ALL can put all
	 * ledgers in limbo, which marks them as possibly incomplete. */
	int64_t ledger_id;
	uint32_t log; /* The entry log that holds this state. */
	/* Ignore this ledger's extents in entry logs numbered below this. They
	 * were written before the ledger was deleted. */
	uint32_t min_log;
	bool fenced;
	bool limbo;
	bool deleted; /* The ledger was deleted. */
	bool has_key; /* The master key is known. */
	/* For a deleted ledger, the Unix time until which it stays fenced. */
	int64_t fenced_until;
	struct bk_bytes key;
	/* The ledger's explicit last add confirmed (LAC), as the client sent
	 * it, or empty. */
	struct bk_bytes packet;
};

#define STATE_ALL INT64_C(-1)
#define STATE_HEADER 28
#define STATE_MAX (STATE_HEADER + KEY_MAX + BK_LAC_PACKET_MAX)

/* Return the encoded size, which is at most STATE_MAX. */
size_t state_size(const struct ledger_state *s);
void state_encode(const struct ledger_state *s, uint8_t *out);
/* Decode one state from the cursor, or return false if it is malformed. The key
 * and packet point into the cursor's buffer. */
bool state_decode(struct bk_cursor *r, struct ledger_state *s);
/* Overwrite the `log` field of an encoded ledger state, which names the entry
 * log that holds the state. */
void state_set_log(uint8_t *encoded, uint32_t log);

#endif
