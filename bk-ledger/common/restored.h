/*
 * restored.h - marks ledgers that a restore leaves open. Their metadata has no
 * last entry, so only the mark distinguishes a ledger that bookies may have
 * collected since the backup from one that a writer has just created.
 */
#ifndef LEDGER_RESTORED_H
#define LEDGER_RESTORED_H

#include "tool/connect/session.h"

/* Return a node's data with the mark added or removed. Anything other than an
 * open ledger is returned unchanged. This initializes buf; the caller must free
 * it. */
struct bk_bytes restored_recode(struct bk_bytes data, bool marked,
    struct bk_buf *buf);
/* Mark all open ledgers of the cluster. Returns an exit status. */
int restored_mark_all(struct bk_session *s);
/* If the ledger is marked and was closed as empty, record and print the
 * loss. */
enum bk_status restored_give_up(struct bk_session *s, int64_t ledger_id);

#endif
