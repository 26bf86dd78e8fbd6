/* damaged.h - finds and replaces metadata that cannot be decoded. */
#ifndef LEDGER_DAMAGED_H
#define LEDGER_DAMAGED_H

#include "bk-ledger/core/call.h"

/* Report each named log and shard whose metadata cannot be read. Returns an exit
 * status. */
int damaged_check(struct bk_session *s);
/* Overwrite a damaged node with intact data from a dump line of the given kind.
 * Returns EEXIST, without a change, if the node is not damaged or the data is. */
enum bk_status damaged_replace(struct bk_session *s, const char *kind,
    const char *path, struct bk_bytes data, bool dry_run);

#endif
