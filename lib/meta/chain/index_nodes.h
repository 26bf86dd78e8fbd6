/*
 * index_nodes.h - the list of a named log's word indexes in the metadata store.
 *
 * Each index is a ledger outside the log, and covers one segment of the log. The
 * name of its node says everything that a search needs in order to open it:
 *
 *   indexes/CHAIN/POSITION.ENTRY-POSITION.ENTRY-LEDGER
 *
 * The functions that return an enum bk_status block.
 */
#ifndef BK_INDEX_NODES_H
#define BK_INDEX_NODES_H

#include "meta/chain/chain.h"

#define BK_INDEXES_PATH "-bk/indexes"
/* The custom metadata key that marks an index. Its value is the log's chain id. */
#define BK_INDEX_KEY "bk.index"

/* An entry of the ledger at `position` in a named log. */
struct bk_index_bound {
	uint64_t position;
	int64_t entry;
};

struct bk_index_node {
	/* The first and the last entry of the segment. */
	struct bk_index_bound first, last;
	int64_t ledger_id;
};

struct bk_index_nodes {
	struct bk_index_node *node;
	size_t n;
};

/* Return the chain id of the log that this ledger indexes, or -1. */
int64_t bk_index_chain_id(const struct bk_ledger_meta *m);
int bk_index_bound_compare(struct bk_index_bound a, struct bk_index_bound b);

/* List the indexes in the order of their first entries. The caller frees list->node.
 * The list is empty after a failure. */
enum bk_status bk_index_nodes_list(const struct bk_tree *tree, int64_t chain_id,
    struct bk_index_nodes *list);
enum bk_status bk_index_node_create(const struct bk_tree *tree,
    int64_t chain_id, const struct bk_index_node *node);
/* Delete an index with its node and its mark for repair. Any of them may be missing. */
enum bk_status bk_index_remove(const struct bk_tree *tree, int64_t chain_id,
    const struct bk_index_node *node);
/* Delete the indexes that cover only ledgers before `position`. */
enum bk_status bk_index_remove_before(const struct bk_tree *tree,
    int64_t chain_id, uint64_t position);
/* Delete the parent of the log's index nodes if it is empty. */
void bk_index_nodes_prune(const struct bk_tree *tree, int64_t chain_id);

#endif
