/* open_ledger.h - finds the size of an open ledger, which only its bookies
 * know. */
#ifndef LEDGER_OPEN_LEDGER_H
#define LEDGER_OPEN_LEDGER_H

#include "connect/runtime.h"

/* The number of confirmed entries of a ledger, and their payload bytes. */
struct open_ledger {
	int64_t entries, length;
};

/* Read the size of a ledger from its bookies, without fencing it. Errors are
 * not reported. */
enum bk_status open_ledger_measure(struct bk_runtime *s, int64_t ledger_id,
    struct open_ledger *size);
/* Like open_ledger_measure(), but include the unconfirmed entries. With
 * `may_grow`, leave out those that a writer adds meanwhile. Warn if the end is
 * uncertain. */
enum bk_status open_ledger_measure_all(struct bk_runtime *s, int64_t ledger_id,
    bool may_grow, struct open_ledger *size);

#endif
