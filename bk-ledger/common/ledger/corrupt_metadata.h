/* corrupt_metadata.h - finds and replaces metadata that cannot be decoded. */
#ifndef LEDGER_CORRUPT_METADATA_H
#define LEDGER_CORRUPT_METADATA_H

#include "connect/runtime.h"

/* Report each named log and hub shard whose metadata cannot be read, and each
 * ledger of a named log that has no metadata. `ledgers` has the sorted ids of `n`
 * ledgers that are known to exist. Return an exit status. */
int corrupt_metadata_report(struct bk_runtime *s, const int64_t *ledgers,
    size_t n);
/* Report a ledger of the named log that turned out to have no metadata, unless it
 * was deleted on purpose. Return an exit status. */
int corrupt_metadata_report_absent(struct bk_runtime *s, const char *name,
    int64_t id);
/* Report a failure to read a ledger, with the remedies if its metadata is unreadable. Return
 * an exit status. */
int corrupt_metadata_fail_ledger(enum bk_status status, int64_t id);
/* Overwrite a corrupt metadata node with `data` from a backup. `kind` is the
 * node type as "bk-ledger dump" prints it. Return BK_EEXIST, and change
 * nothing, if the stored node is intact or the new data is corrupt too. */
enum bk_status corrupt_metadata_replace(struct bk_runtime *s, const char *kind,
    const char *path, struct bk_bytes data, bool dry_run);

#endif
