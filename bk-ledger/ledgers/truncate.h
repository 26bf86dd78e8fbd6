/* truncate.h - applies the retention policy of a named log. */
#ifndef LEDGER_TRUNCATE_H
#define LEDGER_TRUNCATE_H

#include "bk-ledger/ledgers/amount.h"

#include "client/name/named_log.h"
#include "connect/runtime.h"

/* Delete the oldest ledgers that exceed the log's retention limits. If
 * `dry_run` is true, only print the log name and the id of each such ledger.
 * Return an exit status. */
int truncate_to_limits(struct bk_runtime *s, const char *name, bool dry_run);

/* Add to `a` what `limits` would delete from the log at once. */
enum bk_status truncate_preview(struct bk_runtime *s, const char *name,
    const struct bk_retention *limits, struct amount *a);

#endif
