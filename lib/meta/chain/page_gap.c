/* page_gap.c - finds the next page of a chain among the children of its node. */
#include "meta/chain/page_gap.h"

#include "meta/ledger/tree.h"

/* Trying this many pages in turn is cheap, and needs no right to list the chain's node. */
#define PAGES_TRIED 16

enum bk_status
bk_chain_skip_gap(const struct bk_tree *t, int64_t chain_id, uint64_t end,
    uint64_t *page)
{
	uint64_t next = (end + BK_CHAIN_PAGE - 1) / BK_CHAIN_PAGE;
	char path[BK_PATH_MAX + 1];
	enum bk_status status;
	struct bk_node node;

	if (next <= ++*page + PAGES_TRIED)
		return (BK_OK);
	(void)bk_chain_path(t, chain_id, path);
	status = bk_node_children(t->meta, path, BK_NO_WATCH, &node);
	for (size_t i = 0; status == BK_OK && i < node.nchildren; i++) {
		const char *name = node.children[i];
		int64_t n = name[0] == 'p' ? bk_digits_value(name + 1) : -1;

		if (n >= 0 && (uint64_t)n >= *page && (uint64_t)n < next)
			next = (uint64_t)n;
	}
	bk_node_fini(&node);
	if (status == BK_OK || status == BK_ENONODE)
		*page = next;
	return (status == BK_ENONODE || status == BK_EACCESS ? BK_OK : status);
}
