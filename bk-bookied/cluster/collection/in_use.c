/*
 * in_use.c - finds the ledgers in use by reading the metadata of each named log
 * and then of each hub shard.
 */
#include "bk-bookied/cluster/collection/in_use.h"

#include "meta/chain/chain.h"
#include "meta/chain/page_gap.h"
#include "meta/hub/hub_tree.h"
#include "meta/ledger/tree.h"
#include "meta/store/undecodable.h"

#include <stdio.h>
#include <stdlib.h>

struct listing {
	const struct bk_tree *tree;
	void (*each)(void *arg, int64_t ledger_id);
	void *arg;
};

typedef enum bk_status node_fn(const struct listing *l, struct bk_bytes data);

static enum bk_status
skip_unreadable(enum bk_status status)
{
	return (status == BK_ENONODE || bk_is_undecodable(status) ||
		    status == BK_EINVAL ?
		BK_OK :
		status);
}

static enum bk_status
list_pages(const struct listing *l, const struct bk_chain *chain)
{
	uint64_t p = chain->first / BK_CHAIN_PAGE;
	enum bk_status status = BK_OK;
	struct bk_chain_page page;

	while (status == BK_OK && p * BK_CHAIN_PAGE < chain->count) {
		status = bk_chain_page_read(l->tree, chain->id, p, &page, NULL);
		if (status == BK_ENONODE) {
			status = bk_chain_skip_gap(l->tree, chain->id,
			    chain->count, &p);
			continue;
		}
		for (size_t i = 0; status == BK_OK && i < page.n; i++)
			if (p * BK_CHAIN_PAGE + i >= chain->first)
				l->each(l->arg, page.ledgers[i]);
		status = skip_unreadable(status);
		p++;
	}
	return (status);
}

/* List the ledgers of a named log. `data` is the id of its chain. */
static enum bk_status
list_log(const struct listing *l, struct bk_bytes data)
{
	char path[BK_PATH_MAX + 1], id[24];
	struct bk_chain chain;
	struct bk_node node;
	enum bk_status status;

	if (data.len == 0)
		return (BK_OK);
	(void)snprintf(id, sizeof(id), "%.*s", (int)data.len,
	    (const char *)data.data);
	(void)bk_chain_path(l->tree, strtoll(id, NULL, 10), path);
	status = bk_node_get(l->tree->meta, path, BK_NO_WATCH, &node);
	if (status == BK_OK)
		status = bk_chain_decode(node.data, &chain);
	bk_node_fini(&node);
	if (status == BK_OK && chain.state != BK_CHAIN_DELETED)
		status = list_pages(l, &chain);
	return (status);
}

static enum bk_status
list_shard(const struct listing *l, struct bk_bytes data)
{
	struct bk_shard shard;
	enum bk_status status = bk_shard_decode(data, &shard);

	if (status != BK_OK)
		return (status);
	for (size_t i = 0; i < shard.nledgers; i++)
		l->each(l->arg, shard.ledgers[i].ledger_id);
	bk_shard_fini(&shard);
	return (BK_OK);
}

/* Pass the data of each child of ROOT-bk/PARENT to fn. */
static enum bk_status
list_children(const struct listing *l, const char *parent, node_fn *fn)
{
	char path[BK_PATH_MAX + 1];
	struct bk_node names, node;
	enum bk_status status;

	bk_tree_path(l->tree, path, "-bk/%s", parent);
	status = skip_unreadable(
	    bk_node_children(l->tree->meta, path, BK_NO_WATCH, &names));
	for (size_t i = 0; i < names.nchildren && status == BK_OK; i++) {
		bk_tree_path(l->tree, path, "-bk/%s/%s", parent,
		    names.children[i]);
		status = bk_node_get(l->tree->meta, path, BK_NO_WATCH, &node);
		status = skip_unreadable(
		    status == BK_OK ? fn(l, node.data) : status);
		bk_node_fini(&node);
	}
	bk_node_fini(&names);
	return (status);
}

enum bk_status
in_use_list(const struct bk_tree *tree,
    void (*each)(void *arg, int64_t ledger_id), void *arg)
{
	const struct listing l = {tree, each, arg};
	enum bk_status status = list_children(&l, "names", list_log);

	return (
	    status == BK_OK ? list_children(&l, "shards", list_shard) : status);
}
