/* retire.h - permanently decommissions a bookie. */
#ifndef LEDGER_RETIRE_H
#define LEDGER_RETIRE_H

#include "tool/connect/session.h"

/*
 * Set the retire flag, which makes the bookie read-only, and mark all its
 * ledgers as under-replicated so that the repair services move them.
 *
 * If `wait` is true, also move the ledgers in this process, then stop the
 * bookie and delete its cookie. If `dry` is true, only print the ledgers that
 * depend on the bookie. Return an exit status.
 */
int retire_bookie(struct bk_session *s, const char *bookie, bool wait,
    bool dry);

#endif
