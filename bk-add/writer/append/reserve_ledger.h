/* reserve_ledger.h - makes this process the only writer of a single ledger. */
#ifndef ADD_RESERVE_LEDGER_H
#define ADD_RESERVE_LEDGER_H

#include "bk-add/writer/conf/options.h"
#include "connect/runtime.h"

/* Record this process as the only writer of a ledger, which must be open, empty
 * and unowned. This blocks, and logs errors. The caller frees `m` in any
 * case. With --line-time, the ledger accepts times in any order. */
enum bk_status reserve_ledger(struct bk_runtime *s, const struct options *o,
    struct bk_ledger_meta *m, int32_t *version);

#endif
