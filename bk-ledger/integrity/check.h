/*
 * check.h - the report of "bk-ledger check", which the dry runs of "replicate"
 * and "recover --lose-entries" also print.
 */
#ifndef LEDGER_CHECK_H
#define LEDGER_CHECK_H

#include "bk-ledger/common/command/rows.h"
#include "bk-ledger/integrity/rate_plan.h"
#include "connect/runtime.h"

/* Print the under-replicated fragments of the given ledgers and named logs, or
 * of all ledgers if n is 0, and close standard output. Return an exit status,
 * which is 1 if any fragment is under-replicated. Add the missing replicas to `plan`,
 * unless that is NULL. */
int check_operands(struct bk_runtime *s, char **operands, int n, bool deep,
    const struct rows_style *style, struct rate_plan *plan);

#endif
