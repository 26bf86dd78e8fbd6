/* amount.h - adds up the data that a command deletes, to show it to a user. */
#ifndef LEDGER_AMOUNT_H
#define LEDGER_AMOUNT_H

#include "connect/runtime.h"

struct amount {
	int64_t ledgers, entries, bytes;
	bool is_partial; /* The size of at least one ledger is unknown. */
};

/* Add a ledger to the total. The size of an open ledger is known only if the
 * runtime can reach its bookies. */
void amount_add(struct amount *a, struct bk_runtime *s, int64_t ledger_id);

/* Describe the total, as in "2 ledgers with 1010 entries, 3.8K". The text is
 * valid until the next call. */
const char *amount_text(const struct amount *a);

#endif
