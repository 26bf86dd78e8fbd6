/* dismiss.h - "bk-ledger cluster dismiss". */
#ifndef LEDGER_DISMISS_H
#define LEDGER_DISMISS_H

#include "connect/runtime.h"

/* Delete the records of the shippers that have this host or name and do not run. Print
 * their names, and return an exit status. */
int dismiss_shippers(struct bk_runtime *s, const char *which, bool dry_run);

#endif
