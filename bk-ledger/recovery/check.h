/* check.h - what is short of copies, for those who would mend it. */
#ifndef LEDGER_CHECK_H
#define LEDGER_CHECK_H

#include "tool/connect/session.h"
#include "tool/format/rows.h"

/* Print what is short of copies among these ledgers and names, or all if there
 * are none; the exit status, 1 if anything is. Standard output is closed. */
int check_operands(struct bk_session *s, char **operands, int n, bool deep,
    const struct bk_rows_style *style);

#endif
