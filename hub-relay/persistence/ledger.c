/* ledger.c - creates the ledgers of shards. */
#include "hub-relay/persistence/ledger.h"

#include "meta/hub/hub_tree.h"

#include <inttypes.h>
#include <stdio.h>

void
ledger_create(struct bk_client *c, uint32_t shard,
    const struct bk_writer_events *events, void *arg, bk_writer_cb *cb,
    void *cb_arg)
{
	char key[] = BK_SHARD_KEY, text[12];
	struct bk_custom custom = {key, (uint8_t *)text, 0};
	struct bk_ledger_params p = {
	    .ledger_id = -1,
	    .ensemble_size = c->ensemble_size,
	    .write_quorum = c->write_quorum,
	    .ack_quorum = c->ack_quorum,
	    .digest = BK_DIGEST_CRC32C,
	    .custom = &custom,
	    .ncustom = 1,
	};

	custom.len = (size_t)snprintf(text, sizeof(text), "%" PRIu32, shard);
	bk_writer_create(c, &p, events, arg, cb, cb_arg);
}
