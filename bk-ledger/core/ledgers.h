/* ledgers.h - the records of many ledgers, some of them read at a time. */
#ifndef LEDGER_LEDGERS_H
#define LEDGER_LEDGERS_H

#include "tool/connect/session.h"

/* For one ledger; m lasts for the call. */
typedef void ledgers_fn(void *arg, int64_t id, const struct bk_ledger_meta *m);

/* Calls fn for each, in order. A ledger that was deleted meanwhile is passed over;
 * one that cannot be read is said, and makes the exit status. */
int ledgers_read(struct bk_session *s, const int64_t *ids, size_t n,
    ledgers_fn *fn, void *arg);

#endif
