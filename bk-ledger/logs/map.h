/* map.h - which bookie holds which stretch of a ledger or a name, and what is
 * missing, as a picture of 80 columns. */
#ifndef LEDGER_MAP_H
#define LEDGER_MAP_H

#include "bk-ledger/core/call.h"

/* Ask the bookies and print it. The exit status; what was wrong was reported. */
int map_show(struct bk_session *s, const struct target *t);

#endif
