/* rename.h - gives a bookie a new id without copying its data. */
#ifndef LEDGER_RENAME_H
#define LEDGER_RENAME_H

#include "connect/runtime.h"

/* Rename a stopped bookie, which must then be started with the new id. If `dry`
 * is true, only print the ledgers that refer to the bookie. It is safe to
 * repeat the call after any failure. Return an exit status. */
int rename_bookie(struct bk_runtime *s, const char *old, const char *new,
    bool dry);

#endif
