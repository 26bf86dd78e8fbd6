/* operand.h - checks the operands of a subcommand before it connects. */
#ifndef LEDGER_OPERAND_H
#define LEDGER_OPERAND_H

#include "connect/operand.h"

/* Exit with a usage error unless all n operands are ledger ids or log names. */
void operand_require_all(char **operands, int n);

/* Exit with a usage error unless all n operands are log names. */
void operand_require_names(char **operands, int n);

/* Prompt with the action, its n operands and `amount`, which may be NULL; see
 * bk_confirm(). */
void operand_confirm(const char *action, char **operands, int n,
    const char *amount);

#endif
