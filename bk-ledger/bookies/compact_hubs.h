/* compact_hubs.h - makes the hubs delete their unneeded ledgers. */
#ifndef LEDGER_COMPACT_HUBS_H
#define LEDGER_COMPACT_HUBS_H

#include "connect/runtime.h"

/* Ask every running hub to free its unneeded log space, and wait until all have
 * finished. If the local cluster has topics, start its hub first. Problems are
 * logged as warnings, because the hubs also free the space by themselves. */
void compact_hubs(struct bk_runtime *s);

#endif
