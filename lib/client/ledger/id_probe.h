/* id_probe.h - checks with a new ledger's bookies that its id is unused. */
#ifndef BK_ID_PROBE_H
#define BK_ID_PROBE_H

#include "client/core/client.h"

/* Check that the bookies of a new ledger have no entries under its id. The
 * callback gets BK_OK, EEXIST if a bookie has such an entry, ECANCELED if the
 * metadata store was closed, or ENOMEM. Bookies that fail or respond late are
 * ignored. */
void bk_id_probe(struct bk_client *c, int64_t ledger_id,
    const struct bk_ledger_meta *m, bk_done_cb *cb, void *arg);

#endif
