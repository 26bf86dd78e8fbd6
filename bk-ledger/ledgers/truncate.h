/* truncate.h - applies the retention policy of a named log. */
#ifndef LEDGER_TRUNCATE_H
#define LEDGER_TRUNCATE_H

#include "tool/connect/session.h"

/* Delete the oldest ledgers that exceed the log's retention limits. With
 * dry_run, print the log name and id of each instead. Return an exit status. */
int truncate_to_limits(struct bk_session *s, const char *name, bool dry_run);

#endif
