/*
 * accept_loss.h - records entries without any remaining replica as permanently
 * lost, so that readers and repairs can skip them.
 */
#ifndef LEDGER_ACCEPT_LOSS_H
#define LEDGER_ACCEPT_LOSS_H

#include "bk-ledger/repair/check/replica_check.h"

#include "connect/runtime.h"

/*
 * Close a ledger using its remaining bookies, record the entries without a
 * replica as lost, and restore the missing replicas of all other entries.
 * Return an exit status.
 *
 * Each lost range is stored in the ledger's custom metadata. It is also printed
 * as a line with the ledger id, the range and the word "lost". An entry is
 * never recorded as lost while a registered but unresponsive bookie may have
 * it.
 *
 * `by_name` is true if the user gave a log name instead of this ledger's id.
 */
int accept_loss(struct bk_runtime *s, int64_t ledger_id, bool by_name);

/* Report that a ledger cannot be checked because access control, SASL or TLS
 * prevents access to one of its bookies. `r` gives the bookie and the error.
 * Return the exit status. */
int report_refusal(struct bk_runtime *s, int64_t ledger_id,
    const struct refusal *r);

#endif
