/*
 * sim_ledger.h - the ledgers and entries that the in-memory bookie model has
 * stored, synced or not. Every change has a sequence number, so that a power
 * failure can undo the most recent changes.
 */
#ifndef T_SIM_LEDGER_H
#define T_SIM_LEDGER_H

#include "crypto/digest.h"
#include "wire/bookie/bookie_msg.h"

#include <bsd/sys/queue.h>

struct sim_entry {
	int64_t entry_id;
	uint64_t number;
	uint8_t *bytes;
	size_t len;
	int64_t time_ms; /* The timestamp sent with the entry, or 0. */
	/* If the entry arrived in a batch, the id of that batch's first entry.
	 * Otherwise -1. */
	int64_t batch;
};

struct sim_ledger {
	SLIST_ENTRY(sim_ledger) link;
	int64_t ledger_id;
	/*
	 * Sequence number of the change that created this ledger. A power
	 * failure that undoes that change removes the ledger.
	 */
	uint64_t number;
	uint8_t key[64];
	size_t key_len;
	/*
	 * Sequence number of the change that fenced this ledger, or 0 if the
	 * ledger is not fenced.
	 */
	uint64_t fence;
	int64_t lac;
	uint8_t packet[BK_LAC_PACKET_MAX];
	size_t packet_len;
	struct sim_entry *entries; /* Sorted by entry ID. */
	size_t count, capacity;
};

/* All ledgers of one bookie. Initialize the structure to zero. */
struct sim_ledgers {
	SLIST_HEAD(, sim_ledger) list;
	/* Sequence number of the latest change to any of these ledgers. */
	uint64_t last;
};

void sim_ledgers_free(struct sim_ledgers *s);
/*
 * Simulate the loss of unsynced data: undo all changes whose sequence number is
 * greater than `cut`.
 */
void sim_ledgers_cut(struct sim_ledgers *s, uint64_t cut);
/* Simulate a restart: drop explicit LACs and recompute each LAC from the
 * entries. */
void sim_ledgers_restart(struct sim_ledgers *s);

struct sim_ledger *sim_ledger_of(const struct sim_ledgers *s,
    int64_t ledger_id);
/* Return the request's ledger, and create it with the request's master key if
 * it is new. Return NULL if it exists with a different key. */
struct sim_ledger *sim_ledger_with_key(struct sim_ledgers *s,
    const struct bk_request *req);

/* Return an entry (the last if entry_id is -1), or NULL. l may be NULL. */
struct sim_entry *sim_entry_of(const struct sim_ledger *l, int64_t entry_id);
/* Store an entry. An existing copy is kept, as in Java's
 * SortedLedgerStorage. Return the new entry, or NULL if there is a copy. */
struct sim_entry *sim_entry_put(struct sim_ledgers *s, struct sim_ledger *l,
    int64_t entry_id, struct bk_bytes entry);
/* Build the body of a READ response by appending batches of entries of `l` to
 * `out`. Start with the batch that contains `entry`, and stop at the limits in
 * `req`. Entries that were added as one batch stay in one batch. */
void sim_ledger_batches(const struct sim_ledger *l,
    const struct sim_entry *entry, const struct bk_request *req,
    struct bk_buf *out);
/* Delete an entry. Return false if it did not exist. */
bool sim_entry_drop(struct sim_ledger *l, int64_t entry_id);

#endif
