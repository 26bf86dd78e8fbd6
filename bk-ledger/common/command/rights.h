/*
 * rights.h - ends a subcommand that the bookies' peers file does not permit.
 *
 * Call these functions before the first change, and not for a dry run. They
 * return only if the command may go on; see connect/rights.h.
 */
#ifndef LEDGER_RIGHTS_H
#define LEDGER_RIGHTS_H

#include "connect/runtime.h"

/* Refuse a key that may only append, whose rules at the gate permit no repair, index, import,
 * backup or restore. The refusal names all necessary rights: `admin`, `read`, and `add` if the
 * command `adds`. They are limited to the log `name`, unless that is NULL. */
void rights_beyond_appending(const struct bk_runtime *s, bool adds,
    const char *name);
/* Refuse such a key for a command that needs only `admin`, but without a pattern. */
void rights_to_administer(struct bk_runtime *s);
/* Require the rights to change each of n ledgers or named logs. */
void rights_for_operands(struct bk_runtime *s, enum bk_intent intent,
    char *const *operands, int n);
/* Require the rights for a change that concerns the whole cluster. */
void rights_for_cluster(struct bk_runtime *s, enum bk_intent intent);

#endif
