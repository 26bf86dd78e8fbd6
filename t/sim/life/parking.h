/*
 * parking.h - runs in which writers park and claim the ledgers of one log, as
 * bk-add --reuse-ledger does.
 *
 * Writers are killed and paused at random steps, and race with each other, with a recovery
 * and with the repair service. The metadata store loses requests and responses. Between
 * writers, a disk is lost or replaced with an older one, and the ledger's metadata is
 * rolled back: silently, or with the marks that "bk-ledger load" and "restore" set.
 *
 * A run checks that:
 * - no acknowledged entry is lost or changed, and its id is never used again;
 * - no entry is acknowledged after a note, or in a ledger with such a mark;
 * - each closed ledger has the length of its entries;
 * - without faults, all writers share one ledger and nothing warns.
 */
#ifndef T_LIFE_PARKING_H
#define T_LIFE_PARKING_H

#include "t/sim/life/life.h"

#define PARKING_ENTRY_SIZE 40

/* parking.c: the arguments and the result are as for scenario_run(). */
uint64_t parking_run(uint64_t seed, bool verbose, char fault[200]);

struct parking_writer {
	struct program *program;
	bool reuses, fences;
	int unsent;
	/* The indexes in the log's `entries` of those that are in flight. */
	int pending[8], npending;
	enum bk_status status;
	struct bk_event wake;
};

/* parking_writer.c: write p->log once. p->arg is a struct parking_writer. */
void parking_write(struct program *p);

#endif
