/*
 * read_back.h - checks that a recovered ledger holds the entries that this
 * writer sent.
 *
 * After the metadata is restored from a backup, a new ledger can get the id of
 * an old one. Recovery then finds the old ledger's entries, which must not be
 * mistaken for proof that the new entries are stored.
 */
#ifndef ADD_READ_BACK_H
#define ADD_READ_BACK_H

#include "bk-add/writer/conf/options.h"
#include "client/core/client.h"
#include "tool/pending_items.h"

/*
 * Recover the ledger to which the last of the `sent` input entries was sent, and
 * compare its unacknowledged entries with the pending items. This blocks. Return
 * BK_EEXIST if the ledger has an entry that this writer did not send.
 */
enum bk_status read_back(struct bk_client *c, const struct options *o,
    const struct bk_pending_items *pending, uint64_t sent, int64_t ledger_id,
    int64_t *last_entry);

#endif
