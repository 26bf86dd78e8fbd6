/* copies.h - "bk-ledger replicate --copies": gives existing ledgers more copies. */
#ifndef LEDGER_COPIES_H
#define LEDGER_COPIES_H

#include "bk-ledger/common/command/rows.h"
#include "bk-ledger/integrity/repair_batch.h"

/*
 * Raise the given ledgers and named logs, or all ledgers if `n` is 0, to
 * options->replicate.copies copies. Ledgers that have as many are left alone. If `dry_run`
 * is not NULL, only list the others in that style. Report errors, and return an exit status.
 */
int copies_raise(struct bk_runtime *s, char *const *operands, int n,
    const struct repair_batch_options *options,
    const struct rows_style *dry_run);

#endif
