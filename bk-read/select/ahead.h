/* ahead.h - opens logs and ledgers before their turn. */
#ifndef READ_AHEAD_H
#define READ_AHEAD_H

#include "bk-read/select/selection.h"

/* Opens the log, and calls ahead_of_log(). */
enum bk_status ahead_open(struct selection *s);
/* Begins to open the ledgers that the walk needs before its start is known. */
void ahead_of_log(struct selection *s, const struct bk_log_ranges *p);
/* Begins to open the ledgers that the walk reads from `b` on. */
void ahead_of_reading(struct selection *s, const struct bk_log_ranges *p,
    const struct start *b);

#endif
