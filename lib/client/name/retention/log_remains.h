/*
 * log_remains.h - finds and deletes the ledgers that an interrupted deletion of a
 * named log has left.
 *
 * A deletion first removes the name and marks the chain as deleted. It removes each
 * page of the chain after the page's ledgers, so a deleted chain with a page is
 * unfinished. Only the metadata of the ledgers still has the log's name.
 *
 * Both functions block, and read the record of every chain. They return BK_ENONAME
 * if no ledger is left.
 */
#ifndef BK_LOG_REMAINS_H
#define BK_LOG_REMAINS_H

#include "meta/ledger/ledger_tree.h"

typedef void bk_remains_fn(void *arg, int64_t ledger_id, struct bk_bytes name);

/* Call `each`, which may be NULL, for every such ledger of the log `name`, or of all logs if
 * that is NULL. */
enum bk_status bk_log_remains_list(const struct bk_tree *tree, const char *name,
    bk_remains_fn *each, void *arg);
enum bk_status bk_log_remains_delete(const struct bk_tree *tree,
    const char *name);

#endif
