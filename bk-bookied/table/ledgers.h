/*
 * ledgers.h - the ledger table, which keeps 32 bytes of state in memory for
 * every ledger on this bookie. Only the event loop thread may use it.
 *
 * The table consists of segments that are split one at a time when they fill
 * up. Growth therefore never blocks the event loop for long, and an idle bookie
 * stays small.
 */
#ifndef BOOKIE_LEDGERS_H
#define BOOKIE_LEDGERS_H

#include "bk-bookied/io/hash.h"
#include "bk-bookied/table/keys.h"
#include "crypto/digest.h"

#include <stddef.h>
#include <stdint.h>

/*
 * The state of one ledger. A deleted ledger remains in the table as a tombstone
 * until no index file refers to its extents. If the ledger was fenced, the
 * tombstone also remains for at least 7 days.
 */
struct ledger {
	/* The ledger id, or -1 if this hash table slot is free. */
	int64_t id;
	int64_t last_entry; /* Highest stored entry id, or -1. */
	/* `last_entry` minus the last add confirmed (LAC). If the difference
	 * does not fit in 32 bits, this is LAC_IN_EXTRA and struct ledger_extra
	 * holds the LAC. */
	int32_t lac_gap;
	/* Low 32 bits of the journal position of the last change; see
	 * ledger_changed_at(). */
	uint32_t changed;
	/* Location of the ledger's newest entry in a memtable; see
	 * memtable_at(). */
	uint32_t newest;
	/* Master key number (see keys.h), or 0 if unknown. */
	uint32_t key : 28;
	uint32_t fenced : 1;
	uint32_t limbo : 1;
	uint32_t deleted : 1;
	uint32_t extra : 1; /* The ledger has a struct ledger_extra. */
};

/* What a peer that may only append has added. It is all zeros after a restart. */
struct ledger_order {
	int64_t max_ms; /* The highest time of an entry. */
	/* The first entry id that was skipped, and the highest time before it. */
	int64_t gap, gap_ms;
};

/* State that few ledgers need, kept in a separate hash table. */
struct ledger_extra {
	UT_hash_handle hh;
	int64_t id;
	/* The last add confirmed, if ledger.lac_gap cannot hold it. */
	int64_t lac;
	/* For a deleted ledger, the Unix time until which it stays fenced. */
	int64_t fenced_until;
	struct ledger_order order;
	/* Ignore this ledger's extents in entry logs numbered below this. They
	 * were written before the ledger was deleted. */
	uint32_t min_log;
	/* Length of `packet`, which holds the explicit LAC as the client sent
	 * it, or 0 if there is none. */
	uint8_t packet_len;
	uint8_t packet[BK_LAC_PACKET_MAX];
};

struct ledgers;

/* Create an empty ledger table. */
struct ledgers *ledgers_new(void);
void ledgers_free(struct ledgers *t);

/* Return the ledger or its tombstone, or NULL. The next ledgers_add() or
 * ledgers_drop() invalidates all pointers to ledgers. */
struct ledger *ledgers_find(const struct ledgers *t, int64_t id);
/* Add an empty ledger, whose id must not be in the table yet. Return NULL with
 * errno ENOMEM on failure. */
struct ledger *ledgers_add(struct ledgers *t, int64_t id);
/* Remove a ledger, free its extra state and release its key. */
void ledgers_drop(struct ledgers *t, struct ledger *l);

/* Return the number of ledgers, including tombstones. */
size_t ledgers_count(const struct ledgers *t);
/* Call fn for each ledger, in no particular order. fn may modify the ledger,
 * but must not add or drop any. */
void ledgers_each(const struct ledgers *t,
    void (*fn)(void *arg, struct ledger *l), void *arg);

/* Return the set of master keys to which the ledgers refer. */
struct keys *ledgers_keys(const struct ledgers *t);
/* Replace the ledger's master key. Return -1 with nothing changed if memory
 * runs out. */
int ledgers_set_key(struct ledgers *t, struct ledger *l, struct bk_bytes key);
void ledgers_drop_key(struct ledgers *t, struct ledger *l);

/*
 * Return the ledger's struct ledger_extra. If the ledger has none,
 * ledgers_extra() returns NULL. ledgers_extra_create() allocates the struct
 * instead, and returns NULL only if memory runs out.
 */
struct ledger_extra *ledgers_extra(const struct ledgers *t,
    const struct ledger *l);
struct ledger_extra *ledgers_extra_create(struct ledgers *t, struct ledger *l);
/* Free the ledger's struct ledger_extra if none of its fields is in use. */
void ledgers_extra_trim(struct ledgers *t, struct ledger *l);

/* Return the highest LAC seen for the ledger, or -1. */
int64_t ledgers_lac(const struct ledgers *t, const struct ledger *l);
/*
 * Raise the ledger's LAC to `lac`. Return false, and change nothing, if `lac`
 * is not higher than the current LAC. If memory runs out, the stored LAC may
 * end up too low. That is safe, because clients treat it only as a lower bound.
 */
bool ledgers_raise_lac(struct ledgers *t, struct ledger *l, int64_t lac);
/* Raise last_entry to entry_id, if that is higher. */
void ledgers_raise_last(struct ledgers *t, struct ledger *l, int64_t entry_id);

/*
 * Each ledger's `changed` field holds only the low 32 bits of a journal
 * position, so a very old value could be mistaken for a recent one. To prevent
 * that, this function sets the field to `synced`, the last durable position, in
 * every ledger whose last change is durable. Call it once the journal is open,
 * and then at least every 2^31 journal positions.
 */
void ledgers_age(struct ledgers *t, uint64_t filling, uint64_t synced);

/*
 * Return the journal position of the ledger's last change. The ledger stores
 * only the low 32 bits, and the high bits are derived from `filling`, the
 * result of journal_filling(). If the change is already durable, the result may
 * be a different position that is also durable.
 */
static inline uint64_t
ledger_changed_at(const struct ledger *l, uint64_t filling)
{
	return (filling - (uint32_t)((uint32_t)filling - l->changed));
}

#endif
