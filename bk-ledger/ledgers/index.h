/* index.h - the part of "bk-ledger index" that "bk-ledger compact" also runs. */
#ifndef LEDGER_INDEX_H
#define LEDGER_INDEX_H

#include "connect/runtime.h"

/* Delete the leftover indexes of all logs. Report an error, and return an exit status. */
int index_remove_leftovers(struct bk_runtime *s);

#endif
