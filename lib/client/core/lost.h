/*
 * lost.h - the record of entries whose loss an operator has accepted because no
 * replica is left.
 *
 * The record is the ledger's custom metadata "bk.lost", a space-separated list
 * of ranges "FIRST-LAST".
 */
#ifndef BK_LOST_H
#define BK_LOST_H

#include "base/status.h"
#include "client/core/runs.h"
#include "meta/codec/ledger_meta.h"

#define BK_LOST_KEY "bk.lost"
/* The last entry that a lossy recovery found. Later ones may have been lost. */
#define BK_LOST_END_KEY "bk.lost.end"
/* Marks a ledger that was not closed when it was restored from a backup. */
#define BK_RESTORED_KEY "bk.restored"

/* Whether a restore reopened the ledger and it has not been closed since. */
bool bk_is_restored_open(const struct bk_ledger_meta *m);
/* Whether a restored ledger was closed without entries and has no recorded
 * loss. Either it was never written, or it was deleted and garbage-collected
 * after the backup. */
bool bk_lost_is_suspected(const struct bk_ledger_meta *m);

/* Add the recorded ranges to lost, skipping malformed ones. Return 0, or -1 if
 * out of memory. */
int bk_lost_read(const struct bk_ledger_meta *m, struct bk_runs *lost);
/* Merge lost into the record. Return 0, or -1 with errno ENOMEM or E2BIG. */
int bk_lost_write(struct bk_ledger_meta *m, const struct bk_runs *lost);
/* Whether a read failed because a bookie responded without a usable copy, as
 * opposed to not responding or never having stored the entry. */
bool bk_lost_is_damage(enum bk_status status);

#endif
