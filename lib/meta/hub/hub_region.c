/*
 * hub_region.c - reading the region's record, and making it: whoever creates
 * the node first decides, all others take what is there. So an answer that was
 * lost needs no more than another look.
 */
#include "meta/hub/hub_tree.h"
#include "meta/ledger/tree_call.h"

#include <stdlib.h>

struct opening {
	const struct bk_tree *tree;
	struct bk_retry retry;
	struct bk_buf record; /* to be made; empty: nothing is */
	bool made;            /* it was there, or has been made */
	char path[BK_PATH_MAX + 1];
	bk_region_cb *cb;
	void *arg;
};

static void look(struct opening *op);

static void
finish(struct opening *op, enum bk_status status, const struct bk_region *r)
{
	op->cb(op->arg, status, r);
	bk_buf_fini(&op->record);
	free(op);
}

static void
on_paused(void *arg, enum bk_status status, const struct bk_meta_reply *reply)
{
	(void)reply;
	if (status == BK_OK)
		look(arg);
	else
		finish(arg, status, NULL);
}

static void
on_made(void *arg, enum bk_status status, const struct bk_meta_reply *reply)
{
	struct opening *op = arg;

	(void)reply;
	if (bk_answer_lost(status) &&
	    bk_retry_later(op->tree, &op->retry, on_paused, op))
		return;
	op->made = status == BK_OK || status == BK_EEXIST;
	if (op->made)
		look(op);
	else
		finish(op, status, NULL);
}

static void
on_record(void *arg, enum bk_status status, const struct bk_meta_reply *reply)
{
	struct opening *op = arg;
	struct bk_bytes record = {bk_buf_head(&op->record),
	    bk_buf_len(&op->record)};
	struct bk_region r;

	if (status == BK_ENONODE && record.len > 0 && !op->made) {
		bk_meta_create_path(op->tree->meta, op->path, record,
		    BK_NODE_PERSISTENT, BK_ACL_CONF, on_made, op);
		return;
	}
	if (status == BK_OK)
		status = bk_region_decode(reply->data, &r);
	finish(op, status, status == BK_OK ? &r : NULL);
}

static void
look(struct opening *op)
{
	bk_meta_get(op->tree->meta, op->path, BK_NO_WATCH, on_record, op);
}

void
bk_region_open(const struct bk_tree *t, const struct bk_region *make,
    bk_region_cb *cb, void *arg)
{
	struct opening *op = calloc(1, sizeof(*op));

	if (op == NULL) {
		cb(arg, BK_ENOMEM, NULL);
		return;
	}
	op->tree = t;
	op->cb = cb;
	op->arg = arg;
	bk_buf_init(&op->record);
	if (make != NULL && bk_region_encode(make, &op->record) != 0) {
		finish(op, BK_EINVAL, NULL);
		return;
	}
	(void)bk_region_path(t, op->path); /* "" is refused */
	look(op);
}
