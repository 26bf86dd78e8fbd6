/*
 * closing_time.h - the metadata store's date of the closing of a ledger.
 *
 * That date is the modification time of the ledger's node, until a repair or a move
 * changes the ledger's bookies. Such a change therefore saves the date in the custom
 * metadata, so that it does not postpone the ledger's expiry.
 */
#ifndef BK_CLOSING_TIME_H
#define BK_CLOSING_TIME_H

#include "meta/ledger/ledger_tree.h"

/* The key of the custom metadata. Its value is in Unix milliseconds. */
#define BK_CLOSED_AT_KEY "bk.closed.at"
/* When a key that may only append created the ledger, by the gate's clock. Unlike the
 * writer's own date, this is a reliable bound for the end of the previous ledger. */
#define BK_CREATED_AT_KEY "bk.created.at"

/* Count the custom keys other than BK_CREATED_AT_KEY, which a writer's copy may lack. */
size_t bk_count_client_keys(const struct bk_ledger_meta *m);

/* Return whether `m` is a closed ledger of a named log. Only those expire. */
bool bk_closing_time_matters(const struct bk_ledger_meta *m);
/* Return when the closed ledger `m`, whose node has this `stat`, was closed. */
int64_t bk_closing_time(const struct bk_ledger_meta *m,
    const struct bk_node_stat *stat);
/* Save a closing time in `m`. If it cannot be saved, the ledger only expires later. */
void bk_closing_time_set(struct bk_ledger_meta *m, int64_t closed_ms);
/* Save the closing time of `m` in `next`, if that has other bookies. */
void bk_closing_time_save(const struct bk_ledger_meta *m,
    const struct bk_node_stat *stat, struct bk_ledger_meta *next);

#endif
