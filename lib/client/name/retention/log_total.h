/*
 * log_total.h - checks and stores the total length of a log's older ledgers, so that a size
 * limit need not read each of them; see struct bk_chain_total. The functions block.
 */
#ifndef BK_LOG_TOTAL_H
#define BK_LOG_TOTAL_H

#include "client/name/named_log.h"

/* Return BK_ENOLEDGER if a user has forced the deletion of a ledger that `total` counts. */
enum bk_status bk_log_total_check(const struct bk_tree *tree,
    struct bk_named_log_reader *log, struct bk_chain_total total);
/* Store `total` for the log that had the record `seen`, if that saves enough reads. After a
 * failure, the next scan counts again. */
void bk_log_total_save(const struct bk_tree *tree, const struct bk_chain *seen,
    struct bk_chain_total total);

#endif
