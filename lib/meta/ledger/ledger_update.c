/*
 * ledger_update.c - the compare-and-set loop for all changes to ledger
 * metadata.
 *
 * The caller supplies a function that computes the change from the stored
 * metadata alone. A version conflict and a lost response can therefore be
 * handled alike: read the metadata and call that function again. Conflicts are
 * retried without limit. Lost responses are retried until the tree's retry
 * timeout expires.
 */
#include "meta/ledger/closing_time.h"
#include "meta/ledger/tree.h"

/* Write the new metadata. Like Apache's client, reset the creation token
 * (ctoken) to 0 on every update. */
static enum bk_status
write_meta(const struct bk_tree *tree, int64_t id, struct bk_ledger_meta *m,
    int32_t *version)
{
	enum bk_status status = BK_ENOMEM;
	char path[BK_PATH_MAX + 1];
	struct bk_node_stat stat = {0};
	struct bk_buf out;

	m->ctoken = 0;
	(void)bk_ledger_path(tree, id, path);
	bk_buf_init(&out);
	if (bk_ledger_meta_encode(m, &out) == 0)
		status = bk_node_set(tree->meta, path, bk_buf_content(&out),
		    *version, &stat);
	bk_buf_fini(&out);
	if (status == BK_OK)
		*version = stat.version;
	return (status == BK_ENONODE ? BK_ENOLEDGER : status);
}

enum bk_status
bk_ledger_update(const struct bk_tree *tree, int64_t ledger_id,
    bk_update_fn *decide, void *arg, struct bk_ledger_meta *m, int32_t *version)
{
	struct bk_node_stat stat = {0};
	struct bk_retry retry = {0};
	struct bk_ledger_meta next;
	enum bk_status status;
	enum bk_update what;

	for (bool stale = *version == -1 || bk_closing_time_matters(m);;
	     stale = true) {
		if (stale) {
			status = bk_ledger_stat(tree, ledger_id, BK_NO_WATCH,
			    &next, &stat);
			if (status != BK_OK) {
				bk_ledger_meta_fini(&next);
				return (status);
			}
			bk_ledger_meta_fini(m);
			*m = next;
			*version = stat.version;
		}
		if (bk_ledger_meta_copy(&next, m) != 0)
			return (BK_ENOMEM);
		status = BK_ECANCELED;
		if ((what = decide(arg, &next, &status)) == BK_UPDATE_WRITE)
			bk_closing_time_save(m, &stat, &next);
		if (what == BK_UPDATE_WRITE &&
		    (status = write_meta(tree, ledger_id, &next, version)) ==
			BK_OK) {
			bk_ledger_meta_fini(m);
			*m = next;
			return (BK_OK);
		}
		bk_ledger_meta_fini(&next);
		if (what != BK_UPDATE_WRITE)
			return (what == BK_UPDATE_DONE ? BK_OK : status);
		if (status != BK_EVERSION &&
		    !bk_tree_retry(tree, &retry, &status))
			return (status);
	}
}
