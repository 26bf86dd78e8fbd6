/*
 * lost.h - entries that were given up on purpose, since no copy of them is
 * left: recorded in the ledger's custom metadata, under "bk.lost" as runs
 * "FIRST-LAST", one blank between them.
 */
#ifndef BK_LOST_H
#define BK_LOST_H

#include "base/status.h"
#include "client/core/runs.h"
#include "meta/codec/ledger_meta.h"

#define BK_LOST_KEY "bk.lost"
/* Marks a ledger that was not closed when it was restored from a backup. */
#define BK_RESTORED_KEY "bk.restored"

/* Whether a restore reopened the ledger and it has not been closed since. */
bool bk_is_restored_open(const struct bk_ledger_meta *m);
/* Whether a restored ledger was closed without entries and has no recorded loss.
 * It was either never written, or deleted and collected after the backup. */
bool bk_lost_is_suspected(const struct bk_ledger_meta *m);

/* Add what the record names; what cannot be read there names nothing. -1 when
 * out of memory. */
int bk_lost_read(const struct bk_ledger_meta *m, struct bk_runs *lost);
/* Add these to what the record names; -1 with errno ENOMEM or E2BIG. */
int bk_lost_write(struct bk_ledger_meta *m, const struct bk_runs *lost);
/* Whether a read failed because a bookie responded without a usable copy, as
 * opposed to not responding or never having stored the entry. */
bool bk_lost_is_damage(enum bk_status status);

#endif
