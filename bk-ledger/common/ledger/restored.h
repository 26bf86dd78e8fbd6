/*
 * restored.h - marks the open ledgers in metadata that is restored from a
 * backup.
 *
 * Such a ledger may have been deleted after the backup was taken, and the
 * bookies may have garbage collected its entries. The mark distinguishes it
 * from a new ledger that is still empty.
 */
#ifndef LEDGER_RESTORED_H
#define LEDGER_RESTORED_H

#include "connect/runtime.h"
#include "meta/chain/chain.h"

/* Return the encoded ledger metadata `data` with the custom key BK_RESTORED_KEY
 * added if `marked` is true, or removed if it is false. The key shows that the
 * metadata comes from a backup. A ledger of a named log likewise gains or loses
 * BK_COPIED_KEY, and the record of a log with retention `restored`. Anything else
 * is returned unchanged. The result may point into `buf`, which this function
 * initializes and the caller must free. */
struct bk_bytes restored_recode(struct bk_bytes data, bool marked,
    struct bk_buf *buf);
/* Return whether two encoded records are equal apart from those marks. */
bool restored_equal(struct bk_bytes a, struct bk_bytes b);
/* Add the custom key BK_RESTORED_KEY to the metadata of every open ledger, and
 * mark the named logs with retention. Call this after the metadata store was
 * restored from a backup. With the key, a ledger that turns out to be empty is
 * treated as possible data loss instead of as new. Return an exit status. */
int restored_mark_all(struct bk_runtime *s);
/* Remove BK_RESTORED_KEY from a ledger whose metadata is known to be current. A deleted
 * ledger is no error. */
enum bk_status restored_unmark(struct bk_runtime *s, int64_t ledger_id);
/* If the ledger's metadata was restored from a backup and the ledger is now
 * closed and empty, assume that the bookies have deleted its entries. Record
 * all entries as lost in the metadata, and print that on standard output.
 * Otherwise do nothing. */
enum bk_status restored_give_up(struct bk_runtime *s, int64_t ledger_id);

/* The log that was examined last, and its first ledger after the expired ones, or -1. */
struct restored_survivor {
	char log[BK_NAME_MAX + 1];
	int64_t id;
};

/* Return whether a restore has brought back a ledger that retention had deleted.
 * Truncating the log before *survivor, which starts zeroed, then removes it. Declaring its
 * entries lost instead would make every reader of the log exit 1. */
bool restored_is_expired(struct bk_runtime *s, int64_t ledger_id,
    const struct bk_ledger_meta *m, struct restored_survivor *survivor);

#endif
