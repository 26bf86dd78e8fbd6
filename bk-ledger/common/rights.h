/*
 * rights.h - ends a subcommand that the bookies' peers file does not permit.
 *
 * Call these functions before the first change, and not for a dry run. They
 * return only if the command may go on; see connect/rights.h.
 */
#ifndef LEDGER_RIGHTS_H
#define LEDGER_RIGHTS_H

#include "connect/runtime.h"

/* Require the rights to change each of n ledgers or named logs. */
void rights_for_operands(struct bk_runtime *s, enum bk_intent intent,
    char *const *operands, int n);
/* Require the rights for a change that concerns the whole cluster. */
void rights_for_cluster(struct bk_runtime *s, enum bk_intent intent);

#endif
