/*
 * chain_name.c - look up and create named logs.
 *
 * A named log consists of a chain, which lists its ledgers, and a name node,
 * which holds the chain's id. That id comes from the ledger id generator, so it
 * is unique. One atomic request creates both nodes. If its response is lost,
 * the id in the name node shows whether the request succeeded.
 */
#include "meta/chain/chain.h"
#include "meta/codec/read_back.h"
#include "meta/ledger/tree.h"

#include <assert.h>
#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#define ID_SIZE 24

enum bk_status
bk_named_log_stat(const struct bk_tree *t, const char *name, int64_t *chain_id,
    struct bk_node_stat *stat)
{
	char path[BK_PATH_MAX + 1];
	enum bk_status status;
	struct bk_node node;

	(void)bk_named_log_path(t, name, path);
	status = bk_node_get(t->meta, path, BK_NO_WATCH, &node);
	*chain_id = bk_digits_parse(node.data);
	*stat = node.stat;
	bk_node_fini(&node);
	return (status == BK_OK && *chain_id < 0 ? BK_EBADMETA : status);
}

enum bk_status
bk_named_log_lookup(const struct bk_tree *t, const char *name,
    int64_t *chain_id)
{
	struct bk_node_stat stat;

	return (bk_named_log_stat(t, name, chain_id, &stat));
}

/* Create the parent nodes "names" and "chains", which are missing until the
 * cluster's first named log is created. */
static enum bk_status
create_parents(const struct bk_tree *t)
{
	char path[BK_PATH_MAX + 1];
	enum bk_status status;

	bk_tree_path(t, path, "-bk/names");
	if ((status = bk_tree_ensure(t, path, (struct bk_bytes){0})) != BK_OK)
		return (status);
	bk_tree_path(t, path, "-bk/chains");
	return (bk_tree_ensure(t, path, (struct bk_bytes){0}));
}

/* Create the chain's node and the name node. *failed is 0 if the store refused
 * the former. */
static enum bk_status
create_nodes(const struct bk_tree *t, const char *name,
    const struct bk_chain *chain, size_t *failed)
{
	char chain_path[BK_PATH_MAX + 1], name_path[BK_PATH_MAX + 1];
	struct bk_meta_op ops[2] = {
	    {.kind = BK_OP_CREATE, .path = chain_path},
	    {.kind = BK_OP_CREATE, .path = name_path},
	};
	enum bk_status status;
	struct bk_buf record;
	char id[ID_SIZE];

	assert(chain->id >= 0 && chain->count == 0);
	(void)bk_chain_path(t, chain->id, chain_path);
	(void)bk_named_log_path(t, name, name_path);
	(void)snprintf(id, sizeof(id), "%" PRId64, chain->id);
	ops[1].data = (struct bk_bytes){(const uint8_t *)id, strlen(id)};
	bk_buf_init(&record);
	if (bk_chain_encode(chain, &record) == 0) {
		ops[0].data = bk_buf_content(&record);
		status = bk_node_multi(t->meta, ops, 2, failed);
	} else {
		status = bk_encoder_error();
	}
	bk_buf_fini(&record);
	return (status);
}

enum bk_status
bk_named_log_create_in_range(const struct bk_tree *t, const char *name,
    const struct bk_chain *settings, int64_t id_range, int64_t *chain_id)
{
	struct bk_chain chain = *settings;
	struct bk_retry retry = {0};
	enum bk_status status;
	size_t failed = 0;
	int64_t found;

	chain.epoch = chain.first = chain.count = 0;
	chain.lock_owner[0] = '\0';
	chain.deleted_ms = 0;
	if (chain.state == 0)
		chain.state = BK_CHAIN_WRITING;
	status = id_range < 0 ? bk_ledger_new_id(t, &chain.id) :
				bk_ledger_next_id(t, id_range, &chain.id);
	while (status == BK_OK &&
	    (status = create_nodes(t, name, &chain, &failed)) != BK_OK) {
		if (status == BK_ENONODE) {
			status = create_parents(t);
		} else if (status == BK_EEXIST && failed == 0) {
			/* A chain with this id already exists, which can happen
			 * after the id counter was reset. Try another id. */
			status = bk_ledger_new_id(t, &chain.id);
		} else if (bk_tree_retry(t, &retry, &status)) {
			status = bk_named_log_lookup(t, name, &found);
			if (status == BK_OK && found == chain.id)
				break;
			if (status == BK_OK || status == BK_EBADMETA)
				status = BK_EEXIST;
			else if (status == BK_ENONODE)
				status = BK_OK;
		}
	}
	*chain_id = status == BK_OK ? chain.id : -1;
	return (status);
}

enum bk_status
bk_named_log_create(const struct bk_tree *t, const char *name,
    const struct bk_chain *settings, int64_t *chain_id)
{
	return (bk_named_log_create_in_range(t, name, settings, -1, chain_id));
}
