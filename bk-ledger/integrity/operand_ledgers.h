/* operand_ledgers.h - lists the ledgers that a command's operands stand for. */
#ifndef LEDGER_OPERAND_LEDGERS_H
#define LEDGER_OPERAND_LEDGERS_H

#include "connect/runtime.h"

/*
 * List the given ledgers and those of the given named logs in ascending order, blocking.
 * Report and skip each operand that cannot be read, and return an exit status. The caller
 * frees *ids in every case.
 *
 * Each ledger is listed once. A repair lock belongs to the session, so it would not keep
 * two jobs of one process away from the same ledger.
 */
int operand_ledgers_list(struct bk_runtime *s, char *const *operands,
    int noperands, int64_t **ids, size_t *n);

#endif
