/*
 * restored_log.h - reads a named log whose metadata comes from a backup.
 *
 * Such metadata lists ledgers that retention has deleted since, and its last
 * ledger is open although no writer has it. All functions block.
 */
#ifndef BK_RESTORED_LOG_H
#define BK_RESTORED_LOG_H

#include "client/name/named_log.h"

/* Return whether the bookies state that they no longer have the ledger, or their
 * share of it. An unreachable bookie proves nothing. */
bool bk_restored_is_collected(struct bk_reader *r);
/* Return whether the ledger `ledger_id` of `log`, which is open in `r`, has
 * expired after the backup. */
bool bk_restored_has_expired(struct bk_named_log_reader *log, int64_t ledger_id,
    struct bk_reader *r);
/* If the ledger was open in the backup, raise the reader's LAC to the last entry
 * that can be read, and return whether the bookies state that none follows. The
 * ledger is not changed. */
bool bk_restored_find_end(struct bk_reader *r);

#endif
