/*
 * sim_ledger.h - what a simulated bookie has stored, synced or not. Every
 * change has a number, by which a power cut takes back the last ones.
 */
#ifndef T_SIM_LEDGER_H
#define T_SIM_LEDGER_H

#include "crypto/digest.h"
#include "wire/bookie_msg.h"

#include <bsd/sys/queue.h>

struct sim_entry {
	int64_t entry_id;
	uint64_t number;
	uint8_t *bytes;
	size_t len;
};

struct sim_ledger {
	SLIST_ENTRY(sim_ledger) link;
	int64_t ledger_id;
	uint64_t number; /* of its making */
	uint8_t key[64];
	size_t key_len;
	uint64_t fence; /* number, or 0 */
	int64_t lac;
	uint8_t packet[BK_LAC_PACKET_MAX];
	size_t packet_len;
	struct sim_entry *entries; /* by id */
	size_t count, room;
};

/* Empty when all is 0. */
struct sim_ledgers {
	SLIST_HEAD(, sim_ledger) list;
	uint64_t last; /* number of the last change */
};

void sim_ledgers_free(struct sim_ledgers *s);
/* Take back what has a number above cut. */
void sim_ledgers_cut(struct sim_ledgers *s, uint64_t cut);
/* LACs are known from the entries alone, after a restart. */
void sim_ledgers_restart(struct sim_ledgers *s);

struct sim_ledger *sim_ledger_of(const struct sim_ledgers *s,
    int64_t ledger_id);
/* The ledger of a request, made with its key if need be; NULL: another key. */
struct sim_ledger *sim_ledger_with_key(struct sim_ledgers *s,
    const struct bk_request *req);

/* An entry, -1 for the last; NULL if it is not there, or l is NULL. */
struct sim_entry *sim_entry_of(const struct sim_ledger *l, int64_t entry_id);
/* The first copy stays, as in Java's sorted storage. */
void sim_entry_put(struct sim_ledgers *s, struct sim_ledger *l,
    int64_t entry_id, struct bk_bytes entry);
/* False if it was not there. */
bool sim_entry_drop(struct sim_ledger *l, int64_t entry_id);

#endif
