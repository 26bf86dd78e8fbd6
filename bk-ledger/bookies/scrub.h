/* scrub.h - makes a bookie read and verify all the data that it stores. */
#ifndef LEDGER_SCRUB_H
#define LEDGER_SCRUB_H

#include "tool/connect/session.h"

/* Run a scrub to completion. Return an exit status, which is 1 for
 * corruption. */
int scrub_bookie(struct bk_session *s, const char *bookie);

#endif
