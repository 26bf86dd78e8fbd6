/* readable.h - leaves out the hubs' ledgers if this program's key may not read their entries. */
#ifndef LEDGER_READABLE_H
#define LEDGER_READABLE_H

#include "connect/runtime.h"

/* Return whether the ledger is a hub's, and the bookies would refuse to read it. */
bool readable_is_barred(struct bk_runtime *s, const struct bk_ledger_meta *m);
/* Like ledger_list_all(), but without such ledgers. */
enum bk_status readable_list_all(struct bk_runtime *s, int64_t **ids,
    size_t *n);

#endif
