/* scrub.h - a bookie ordered to read and check all that it has. */
#ifndef LEDGER_SCRUB_H
#define LEDGER_SCRUB_H

#include "tool/connect/session.h"

/* Wait until it is done: exit status, 1 when something is damaged. */
int scrub_bookie(struct bk_session *s, const char *bookie);

#endif
