/* retire.h - emptying a bookie for good. */
#ifndef LEDGER_RETIRE_H
#define LEDGER_RETIRE_H

#include "bk-ledger/core/call.h"

/*
 * Order a bookie to take no new entries, for good, and mark every ledger that
 * it holds, so that those who repair empty it. wait: do that here, until no
 * ledger needs it; then it is told to leave, and its cookie is deleted. dry:
 * only print the ledgers that need it. The exit status.
 */
int retire(struct bk_session *s, const char *bookie, bool wait, bool dry);

#endif
