/* lost_ledgers.h - names the ledgers with entries whose loss can only be accepted. */
#ifndef LEDGER_LOST_LEDGERS_H
#define LEDGER_LOST_LEDGERS_H

#include "bk-ledger/common/ledger/restored.h"
#include "bk-ledger/repair/check/replica_check.h"
#include "bk-ledger/status/checks.h"

#define LOST_LEDGERS_NAMED 100

/* The caller zeroes the struct and sets `survey`. */
struct lost_ledgers {
	const struct survey *survey;
	int64_t ids[LOST_LEDGERS_NAMED];
	size_t n;          /* This also counts the ledgers that `ids` omits. */
	bool skips_search; /* See replica_search_finds(). */
	struct restored_survivor survivor;
};

/* Add a ledger that has unreadable entries, if all its bookies have responded and no other
 * remedy is known. The call blocks. */
void lost_ledgers_consider(struct lost_ledgers *l, int64_t id,
    const struct check_result *c);
/* Report the ledgers as one problem, if there are any. */
void lost_ledgers_report(struct lost_ledgers *l);

#endif
