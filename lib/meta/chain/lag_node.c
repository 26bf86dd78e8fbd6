/* lag_node.c - creates the node that allows lagged ledgers. */
#include "meta/chain/lag_node.h"

#include "meta/ledger/tree.h"

enum bk_status
bk_lag_node_ensure(const struct bk_tree *tree)
{
	char path[BK_PATH_MAX + 1];

	bk_tree_path(tree, path, "-bk/allows-lag");
	return (bk_tree_ensure(tree, path, bk_text_bytes(BK_LAG_NODE_DATA)));
}
