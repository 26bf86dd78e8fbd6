/* counter.h - blocking calls for the ledger id counter. Both functions report
 * a failure and return an exit status. */
#ifndef LEDGER_COUNTER_H
#define LEDGER_COUNTER_H

#include "tool/connect/session.h"

int counter_read(struct bk_session *s, int64_t *counter);
/* Advance the counter well past id. */
int counter_advance(struct bk_session *s, int64_t id);

#endif
