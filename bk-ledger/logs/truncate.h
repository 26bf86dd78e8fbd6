/* truncate.h - a name's oldest ledgers, which its limits let go. */
#ifndef LEDGER_TRUNCATE_H
#define LEDGER_TRUNCATE_H

#include "tool/connect/session.h"

/* Drop those; dry_run: print name and id of each instead. The exit status. */
int truncate_to_limits(struct bk_session *s, const char *name, bool dry_run);

#endif
