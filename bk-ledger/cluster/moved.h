/* moved.h - "bk-ledger cluster moved": retires the embedded store. */
#ifndef LEDGER_MOVED_H
#define LEDGER_MOVED_H

#include "connect/runtime.h"

/* Check that the ZooKeeper cluster `uri` has all ledgers and logs of the
 * runtime's embedded store, and retire that store. Return an exit status. */
int moved_retire_store(struct bk_runtime *s, const char *uri, bool dry_run);

#endif
