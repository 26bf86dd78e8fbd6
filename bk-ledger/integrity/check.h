/*
 * check.h - the report of "bk-ledger check", which the dry runs of "replicate"
 * and "recover --lose-entries" also print.
 */
#ifndef LEDGER_CHECK_H
#define LEDGER_CHECK_H

#include "tool/connect/session.h"
#include "tool/format/rows.h"

/* Print the under-replicated fragments of the given ledgers and named logs, or
 * of all ledgers if n is 0, and close standard output. Return an exit status,
 * which is 1 if any fragment is under-replicated. */
int check_operands(struct bk_session *s, char **operands, int n, bool deep,
    const struct bk_rows_style *style);

#endif
