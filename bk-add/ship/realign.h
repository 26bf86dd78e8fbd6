/*
 * realign.h - compares a file with the lines that the log has of a generation,
 * to find out where to continue after the file was shortened or edited.
 */
#ifndef ADD_REALIGN_H
#define ADD_REALIGN_H

#include "bk-add/conf/options.h"
#include "bk-add/source/source.h"
#include "connect/runtime.h"

/*
 * Compare source->suspect with source->wanted, blocking. `ledger_id` and
 * `entry_id` are those of the last entry that this process has stored, or -1;
 * that ledger may still be open. After an error, the result is ALIGN_DIFFERENT.
 */
enum bk_status realign(struct bk_runtime *s, const struct options *o,
    const struct source *source, int64_t ledger_id, int64_t entry_id,
    struct alignment *result);

#endif
