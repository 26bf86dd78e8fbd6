/* scrub.h - makes a bookie read and verify all the data that it stores. */
#ifndef LEDGER_SCRUB_H
#define LEDGER_SCRUB_H

#include "connect/runtime.h"

/* Make the bookie verify all its data, and wait until it finishes. Return an
 * exit status, which is 1 if the bookie found corruption. */
int scrub_bookie(struct bk_runtime *s, const char *bookie);

#endif
