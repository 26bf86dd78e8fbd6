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

#include <stdint.h>

struct bk_loop;
struct bookie;
struct upkeep;

/* NULL when out of memory. */
struct upkeep *upkeep_new(struct bk_loop *loop, struct bookie *b);
void upkeep_free(struct upkeep *u);

/* Carry out an order to compact, or to scrub. */
void upkeep_compact(struct upkeep *u, uint64_t order, const char *arg);
void upkeep_scrub(struct upkeep *u, uint64_t order, const char *arg);

#endif
