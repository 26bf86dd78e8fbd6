/* ledger.h - creates ledgers with the parameters that all shards use. */
#ifndef HUB_LEDGER_H
#define HUB_LEDGER_H

#include "client/ledger/writer.h"

/* Create a ledger with the client's quorum sizes and with the shard's number in
 * its custom metadata. The other arguments are those of bk_writer_create(). */
void ledger_create(struct bk_client *c, uint32_t shard,
    const struct bk_writer_events *events, void *arg, bk_writer_cb *cb,
    void *cb_arg);

#endif
