/* conversion.h - "bk-ledger cluster conversion", a step of "bk-server convert". */
#ifndef LEDGER_CONVERSION_H
#define LEDGER_CONVERSION_H

/* Without operands, print the names of the conversion's records. With NAME and VALUE, add a
 * record, or exit 73 if it has another value. With "end", delete all records. `operands`
 * ends with NULL. Return the exit status. */
int conversion_run(char *const *operands, bool dry_run);

#endif
