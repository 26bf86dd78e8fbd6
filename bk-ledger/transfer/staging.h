/*
 * staging.h - builds a named log that stays invisible until it is complete.
 *
 * The node ROOT-bk/importing/NAME holds the chain id of the unfinished log. One
 * transaction replaces that node with the log's name. A later import of the same
 * name changes the node's version, so that the earlier one can no longer finish,
 * and deletes what the earlier one stored. All functions block.
 */
#ifndef LEDGER_STAGING_H
#define LEDGER_STAGING_H

#include "meta/chain/chain.h"

/* The key in a ledger's custom metadata that holds the id of the ledger from
 * which it was imported. */
#define IMPORT_KEY "bk.import"

/* Set `tree` and `name`, and zero the other members. */
struct staging {
	const struct bk_tree *tree;
	const char *name;
	int64_t chain_id; /* The value of BK_CHAIN_KEY for the log's ledgers. */
	int32_t version;
	int64_t *ledgers;
	size_t n;
};

/* Delete the remains of an earlier import, and start a new one. */
enum bk_status staging_begin(struct staging *st);
void staging_append(struct staging *st, int64_t ledger_id);
/* Give the log its settings and its name. Return BK_EEXIST if a log has taken
 * the name meanwhile, and BK_EVERSION if another import has taken over. */
enum bk_status staging_publish(struct staging *st,
    const struct bk_chain *settings);
/* Delete the unfinished log, unless it has been published after all. */
enum bk_status staging_discard(struct staging *st);
/* Delete the remains of an earlier import, if any, without starting a new one. */
enum bk_status staging_abandon(struct staging *st);
void staging_fini(struct staging *st);

#endif
