/* accept_loss.h - deliberately gives up entries that have no replica left. */
#ifndef LEDGER_ACCEPT_LOSS_H
#define LEDGER_ACCEPT_LOSS_H

#include "tool/connect/session.h"

/*
 * Close a ledger with the bookies that remain, give up the entries that have no
 * replica, and repair the rest. Each lost range is recorded in the ledger's
 * custom metadata and printed as a line of ledger id, range and "lost". An
 * entry is never given up while a registered but unresponsive bookie may have
 * it.
 *
 * by_name means that the user specified the named log, not this ledger. Return
 * an exit status.
 */
int accept_loss(struct bk_session *s, int64_t ledger_id, bool by_name);
/* Read the last fragment of an open ledger whose metadata is `m`. Return the id
 * of the first entry that is unreadable because of damage, or -1. */
int64_t find_unreadable_entry(struct bk_session *s, int64_t ledger_id,
    const struct bk_ledger_meta *m);

#endif
