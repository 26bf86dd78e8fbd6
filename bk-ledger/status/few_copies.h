/*
 * few_copies.h - notes the ledgers that have fewer copies than their named log or the
 * hubs now give to new ledgers. That is not a problem, because no copy is missing.
 *
 * Nothing is noted unless "bk-ledger replicate --copies" could help: not for a ledger that
 * is empty or striped, nor if the cluster has too few bookies.
 */
#ifndef LEDGER_FEW_COPIES_H
#define LEDGER_FEW_COPIES_H

#include "bk-ledger/status/checks.h"

struct few_copies {
	const struct survey *survey;
	struct few_copies_ledger *ledgers; /* Those that may have too few. */
	size_t n;
};

void few_copies_add(struct few_copies *f, const struct bk_ledger_meta *m);
/* Append the note to the summary of the replica check, blocking. */
void few_copies_report(struct few_copies *f);
void few_copies_fini(struct few_copies *f);

#endif
