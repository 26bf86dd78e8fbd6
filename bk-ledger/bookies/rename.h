/* rename.h - a bookie that gets another id and keeps all that it stores. */
#ifndef LEDGER_RENAME_H
#define LEDGER_RENAME_H

#include "tool/connect/session.h"

/* The bookie must be stopped, and be started as new afterwards. dry: print the
 * ledgers that name it. Safe to repeat after any failure. The exit status. */
int rename_bookie(struct bk_session *s, const char *old, const char *new,
    bool dry);

#endif
