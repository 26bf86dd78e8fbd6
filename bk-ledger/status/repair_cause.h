/* repair_cause.h - explains why ledgers have too few copies. */
#ifndef LEDGER_REPAIR_CAUSE_H
#define LEDGER_REPAIR_CAUSE_H

#include "bk-ledger/repair/copy/repair_space.h"
#include "bk-ledger/status/checks.h"

/* The causes, in ascending order of how much they need an operator. */
enum repair_cause {
	CAUSE_MARKED, /* Only the ledger's mark is known. */
	CAUSE_MISSED, /* A running bookie lacks entries. */
	CAUSE_DOWN,
	CAUSE_NO_SPARE,
	/* The ledger is open, and only a bookie that is down can show its end. */
	CAUSE_UNRECOVERABLE,
	CAUSE_NO_SPACE,
	CAUSES
};

struct repair_causes {
	const struct survey *survey;
	struct repair_space *spaces; /* One for each of survey->bookies. */
	size_t ledgers[CAUSES];
};

/* Ask the bookies for their space, blocking. */
void repair_causes_init(struct repair_causes *k, const struct survey *v);
/* Count an under-replicated ledger under its main cause, blocking. */
void repair_causes_add(struct repair_causes *k, int64_t ledger_id,
    const struct check_result *found);
/* Free the memory. The counts can still be reported. */
void repair_causes_fini(struct repair_causes *k);
/* Report the problems of `n` under-replicated ledgers, which include the counted
 * ones. `is_partial` means that there may be more. */
void repair_causes_report(const struct repair_causes *k, size_t n,
    bool is_partial);

#endif
