/* index_stamp.c - computes and stores the stamps of indexes. */
#include "client/index/index_stamp.h"

#include "client/index/index_keys.h"
#include "meta/chain/chain.h"
#include "meta/ledger/tree.h"

#include <inttypes.h>
#include <stdio.h>

#define STAMP_KEY "bk.index.stamp"

static uint64_t
fold(uint64_t hash, int64_t a, int64_t b)
{
	return (bk_key_mix(bk_key_mix(hash ^ (uint64_t)a) ^ (uint64_t)b));
}

enum bk_status
bk_index_epoch(const struct bk_tree *tree, const char *name, uint64_t *epoch)
{
	struct bk_node_stat log = {0}, changes = {0};
	enum bk_status status, log_status;
	char path[BK_PATH_MAX + 1];
	struct bk_node_call *call;

	(void)bk_named_log_path(tree, name, path);
	call = bk_node_begin_exists(tree->meta, path, BK_NO_WATCH, &log);
	bk_tree_path(tree, path, BK_FORCED_PATH);
	status = bk_node_exists(tree->meta, path, BK_NO_WATCH, &changes);
	if ((log_status = bk_node_end(tree->meta, call)) != BK_OK)
		return (log_status == BK_ENONODE ? BK_ENONAME : log_status);
	*epoch = fold(fold(0, log.created_ms, log.version), changes.version,
	    changes.cversion);
	return (status == BK_ENONODE ? BK_OK : status);
}

int64_t
bk_index_stamp(const struct bk_index_table *t, uint64_t epoch)
{
	uint64_t hash = epoch;

	for (size_t i = 0; i < t->nparts; i++) {
		const struct bk_index_source *s = &t->parts[i].source;

		if (i > 0 && s->ledger_id <= t->parts[i - 1].source.ledger_id)
			return (BK_INDEX_NO_STAMP);
		hash = fold(fold(hash, s->ledger_id, s->ctime_ms), s->length,
		    s->last_entry);
	}
	return ((int64_t)(hash >> 8));
}

int64_t
bk_index_stamp_get(const struct bk_ledger_meta *m)
{
	return (bk_ledger_meta_number(m, STAMP_KEY));
}

static enum bk_update
replace_stamp(void *arg, struct bk_ledger_meta *m, enum bk_status *status)
{
	int64_t stamp = *(const int64_t *)arg;
	char text[24];

	if (bk_index_stamp_get(m) == stamp)
		return (BK_UPDATE_DONE);
	(void)snprintf(text, sizeof(text), "%" PRId64, stamp);
	bk_ledger_meta_remove_custom(m, STAMP_KEY);
	if (stamp == BK_INDEX_NO_STAMP ||
	    bk_ledger_meta_set_custom(m, STAMP_KEY, text, strlen(text)) == 0)
		return (BK_UPDATE_WRITE);
	*status = BK_ENOMEM;
	return (BK_UPDATE_STOP);
}

enum bk_status
bk_index_stamp_set(const struct bk_tree *tree, int64_t ledger_id, int64_t stamp)
{
	struct bk_ledger_meta m;
	enum bk_status status;
	int32_t version = -1;

	bk_ledger_meta_init(&m);
	status = bk_ledger_update(tree, ledger_id, replace_stamp, &stamp, &m,
	    &version);
	bk_ledger_meta_fini(&m);
	return (status == BK_ENOLEDGER ? BK_OK : status);
}

enum bk_status
bk_index_void_stamps(const struct bk_tree *tree)
{
	char path[BK_PATH_MAX + 1];
	const struct bk_meta_op touch = {.kind = BK_OP_SET,
	    .path = path,
	    .version = BK_ANY_VERSION};
	enum bk_status status;

	bk_tree_path(tree, path, BK_FORCED_PATH);
	status = bk_tree_ensure(tree, path, (struct bk_bytes){0});
	return (status == BK_OK ? bk_tree_write(tree, &touch, BK_OK) : status);
}
