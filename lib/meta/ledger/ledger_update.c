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
#include "meta/codec/read_back.h"
#include "meta/ledger/closing_time.h"
#include "meta/ledger/tree.h"

static enum bk_status
apply(struct bk_meta *meta, const struct bk_meta_op *op,
    struct bk_joint_commit *joint, struct bk_node_stat *stat)
{
	if (joint != NULL && joint->run != NULL) {
		enum bk_status status = joint->run(joint->arg, op);

		joint->run = NULL;
		stat->version = op->version + 1;
		if (status == BK_OK || bk_response_lost(status))
			return (status);
	}
	return (bk_node_set(meta, op->path, op->data, op->version, stat));
}

/* Write the new metadata. Like Apache's client, reset the creation token
 * (ctoken) to 0 on every update. */
static enum bk_status
write_meta(const struct bk_tree *tree, int64_t id,
    struct bk_joint_commit *joint, struct bk_ledger_meta *m, int32_t *version)
{
	enum bk_status status;
	char path[BK_PATH_MAX + 1];
	struct bk_node_stat stat = {0};
	struct bk_buf out;

	m->ctoken = 0;
	(void)bk_ledger_path(tree, id, path);
	bk_buf_init(&out);
	if (bk_ledger_meta_encode(m, &out) == 0)
		status = apply(tree->meta,
		    &(struct bk_meta_op){.kind = BK_OP_SET,
			.path = path,
			.data = bk_buf_content(&out),
			.version = *version},
		    joint, &stat);
	else
		status = bk_encoder_error();
	bk_buf_fini(&out);
	if (status == BK_OK)
		*version = stat.version;
	return (status == BK_ENONODE ? BK_ENOLEDGER : status);
}

enum bk_status
bk_ledger_update(const struct bk_tree *tree, int64_t ledger_id,
    bk_update_fn *decide, void *arg, struct bk_ledger_meta *m, int32_t *version)
{
	return (bk_ledger_update_jointly(tree, ledger_id, decide, arg, NULL, m,
	    version));
}

enum bk_status
bk_ledger_update_jointly(const struct bk_tree *tree, int64_t ledger_id,
    bk_update_fn *decide, void *arg, struct bk_joint_commit *joint,
    struct bk_ledger_meta *m, int32_t *version)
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
		    (status = write_meta(tree, ledger_id, joint, &next,
			 version)) == BK_OK) {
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
