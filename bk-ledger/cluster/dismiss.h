/* dismiss.h - "bk-ledger cluster dismiss". */
#ifndef LEDGER_DISMISS_H
#define LEDGER_DISMISS_H

#include "connect/runtime.h"

/* Delete the records of the shippers that have this host or name and do not run. If there
 * are none and `which` is "backup", delete the record of the last backup. Print the name
 * of each record, and return an exit status. */
int dismiss_record(struct bk_runtime *s, const char *which, bool dry_run);

#endif
