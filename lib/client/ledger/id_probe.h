/* id_probe.h - checks with a new ledger's bookies that its id is unused. */
#ifndef BK_ID_PROBE_H
#define BK_ID_PROBE_H

#include "client/core/client.h"

/* The callback gets EEXIST if a bookie of the first ensemble has an entry of
 * the ledger, ECANCELED if the metadata store was closed, ENOMEM, or BK_OK.
 * Bookies that fail or respond late are ignored. */
void bk_id_probe(struct bk_client *c, int64_t ledger_id,
    const struct bk_ledger_meta *m, bk_done_cb *cb, void *arg);

#endif
