/* index_stamp.c - computes and stores the stamps of indexes. */
#include "client/index/index_stamp.h"

#include "client/index/index_keys.h"
#include "meta/chain/chain.h"
#include "meta/ledger/tree.h"

#define STAMP_KEY "bk.index.stamp"
#define TIME_KEY "bk.index.compared"
#define DAY_MS (INT64_C(24) * 3600 * 1000)

struct dated_stamp {
	int64_t stamp, compared_ms;
};

static uint64_t
fold(uint64_t hash, int64_t a, int64_t b)
{
	return (bk_key_mix(bk_key_mix(hash ^ (uint64_t)a) ^ (uint64_t)b));
}

uint64_t
bk_index_epoch_of(const struct bk_node_stat *log,
    const struct bk_node_stat *forced)
{
	return (fold(fold(0, log->created_ms, log->version), forced->version,
	    forced->cversion));
}

enum bk_status
bk_index_epoch(const struct bk_tree *tree, const char *name, uint64_t *epoch)
{
	struct bk_node_stat log = {0}, forced = {0};
	enum bk_status status, log_status;
	char path[BK_PATH_MAX + 1];
	struct bk_node_call *call;

	(void)bk_named_log_path(tree, name, path);
	call = bk_node_begin_exists(tree->meta, path, BK_NO_WATCH, &log);
	bk_tree_path(tree, path, BK_FORCED_PATH);
	status = bk_node_exists(tree->meta, path, BK_NO_WATCH, &forced);
	if ((log_status = bk_node_end(tree->meta, call)) != BK_OK)
		return (log_status == BK_ENONODE ? BK_ENONAME : log_status);
	*epoch = bk_index_epoch_of(&log, &forced);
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

/* A time far in the future comes from a wrong clock, and must not delay the comparison. */
bool
bk_index_stamp_is_recent(const struct bk_ledger_meta *m, int64_t now_ms)
{
	int64_t ms = bk_ledger_meta_number(m, TIME_KEY);

	return (ms >= 0 && ms > now_ms - DAY_MS && ms < now_ms + DAY_MS);
}

static enum bk_update
replace_stamp(void *arg, struct bk_ledger_meta *m, enum bk_status *status)
{
	const struct dated_stamp *d = arg;

	if (bk_index_stamp_get(m) == d->stamp &&
	    (d->stamp == BK_INDEX_NO_STAMP ||
		bk_ledger_meta_number(m, TIME_KEY) == d->compared_ms))
		return (BK_UPDATE_DONE);
	bk_ledger_meta_remove_custom(m, STAMP_KEY);
	bk_ledger_meta_remove_custom(m, TIME_KEY);
	if (d->stamp == BK_INDEX_NO_STAMP ||
	    (bk_ledger_meta_set_number(m, STAMP_KEY, d->stamp) == 0 &&
		bk_ledger_meta_set_number(m, TIME_KEY, d->compared_ms) == 0))
		return (BK_UPDATE_WRITE);
	*status = BK_ENOMEM;
	return (BK_UPDATE_STOP);
}

enum bk_status
bk_index_stamp_set(const struct bk_tree *tree, int64_t ledger_id, int64_t stamp,
    int64_t compared_ms)
{
	struct dated_stamp d = {stamp, compared_ms};
	struct bk_ledger_meta m;
	enum bk_status status;
	int32_t version = -1;

	bk_ledger_meta_init(&m);
	status =
	    bk_ledger_update(tree, ledger_id, replace_stamp, &d, &m, &version);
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
