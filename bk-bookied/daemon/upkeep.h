/*
 * upkeep.h - orders about what a bookie keeps (orders.h):
 *
 *   compact now       look for ledgers that were deleted, then compact
 *   compact confirm   the same, also when surprisingly many are gone
 *   compact pause NS  no compaction for so long; 0 ends that
 *   compact rate N    bytes a second from now on; 0: any
 *   compact status
 *   scrub now         read and check everything
 *   scrub status
 *
 * Each is answered, those "now" and "confirm" when they are done, with figures as
 * "key=value" words: upkeep.c lists them.
 */
#ifndef BOOKIE_UPKEEP_H
#define BOOKIE_UPKEEP_H

#include "base/status.h"

#include <stdint.h>

struct bk_loop;
struct gc;
struct store;
struct upkeep;

struct upkeep_config {
	struct store *store;
	struct gc *gc;
	/* Report the progress of the command with this id. */
	void (*progress)(void *arg, uint64_t id, const char *text);
	/* Complete the command with this id. */
	void (*reply)(void *arg, uint64_t id, enum bk_status status,
	    const char *text);
	void *arg;
};

/* Return NULL if memory runs out. */
struct upkeep *upkeep_new(struct bk_loop *loop,
    const struct upkeep_config *config);
/* Stop polling the ledger storage. Commands in progress get no reply. */
void upkeep_stop(struct upkeep *u);
void upkeep_free(struct upkeep *u);

/* Carry out an order to compact, or to scrub. */
void upkeep_compact(struct upkeep *u, uint64_t order, const char *arg);
void upkeep_scrub(struct upkeep *u, uint64_t order, const char *arg);

#endif
