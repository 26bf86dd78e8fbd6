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

#include "tool/connect/session.h"

/* Return encoded ledger metadata with the "restored" mark added (if `marked`)
 * or removed. Any data other than the metadata of an open ledger is returned
 * unchanged. This initializes `buf`, which the caller must free. */
struct bk_bytes restored_recode(struct bk_bytes data, bool marked,
    struct bk_buf *buf);
/* Mark all open ledgers as restored from a backup. Return an exit status. */
int restored_mark_all(struct bk_session *s);
/* If the ledger was restored from a backup and then closed as empty, record in
 * its metadata that its entries are lost, and print the loss. */
enum bk_status restored_give_up(struct bk_session *s, int64_t ledger_id);

#endif
