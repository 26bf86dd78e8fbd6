/* lose.h - accepting a loss on purpose. */
#ifndef LEDGER_LOSE_H
#define LEDGER_LOSE_H

#include "bk-ledger/core/call.h"

/*
 * Close a ledger by what is left of it, and give up the entries of which no
 * copy is left anywhere, so that the rest has its copies again. What is given
 * up is printed, a line each: ledger, entries, "lost"; and recorded in the
 * ledger's custom metadata. Bookies that are registered and do not answer now
 * are never given up. The exit status.
 * by_name means that the user specified the named log, not this ledger.
 */
int lose_entries(struct bk_session *s, int64_t ledger_id, bool by_name);
/* Read the last fragment of an open ledger whose metadata is m. Returns the first
 * entry that damage makes unreadable, or -1. */
int64_t lose_first_damaged(struct bk_session *s, int64_t ledger_id,
    const struct bk_ledger_meta *m);

#endif
