/* index_writer.h - stores the index of a segment as a ledger, and registers it. */
#ifndef INDEXER_WRITER_H
#define INDEXER_WRITER_H

#include "bk-ledger/index/index_builder.h"
#include "client/ledger/writer/writer.h"
#include "meta/chain/index_nodes.h"

struct indexer_target {
	struct bk_client *client;
	const char *name;
	const struct bk_chain *chain;
	/* The segment's last ledger, whose quorums, password and encryption the index
	 * gets. */
	const struct bk_ledger_meta *model;
	struct bk_keyring *keyring;
	int64_t parked_mark; /* See bk_index_parked_mark(), or -1. */
};

/* Finish the builder and store its entries, blocking. The caller sets the bounds of
 * `node`, and gets the id of the new ledger there. After a failure, that ledger is
 * deleted if possible. */
enum bk_status indexer_write(const struct indexer_target *target,
    struct indexer_builder *builder, struct bk_index_node *node);

#endif
