/* under_lock.c - the lock of a ledger that is being repaired. */
#include "meta/underrep/under_impl.h"

#include <inttypes.h>
#include <stdlib.h>

static void
lock_path(const struct bk_tree *tree, int64_t ledger_id,
    char path[BK_PATH_MAX + 1])
{
	bk_tree_path(tree, path, "/underreplication/locks/" BK_UNDER_LEAF,
	    ledger_id);
}

struct asking {
	const struct bk_tree *tree;
	bk_done_cb *cb;
	bk_text_cb *text_cb;
	void *arg;
	int64_t ledger_id;
};

static struct asking *
asking_new(const struct bk_tree *tree, int64_t ledger_id, void *arg)
{
	struct asking *a = calloc(1, sizeof(*a));

	if (a != NULL)
		*a = (struct asking){.tree = tree,
		    .ledger_id = ledger_id,
		    .arg = arg};
	return (a);
}

static void
on_held(void *arg, enum bk_status status, const struct bk_meta_reply *reply)
{
	struct asking a = *(struct asking *)arg;

	free(arg);
	if (status == BK_OK &&
	    reply->stat.owner != bk_meta_session(a.tree->meta))
		status = BK_EHELD;
	a.cb(a.arg, status);
}

static void
look(struct asking *a)
{
	char path[BK_PATH_MAX + 1];

	lock_path(a->tree, a->ledger_id, path);
	bk_meta_exists(a->tree->meta, path, BK_NO_WATCH, on_held, a);
}

void
bk_under_held(const struct bk_tree *tree, int64_t ledger_id, bk_done_cb *cb,
    void *arg)
{
	struct asking *a = asking_new(tree, ledger_id, arg);

	if (a == NULL) {
		cb(arg, BK_ENOMEM);
		return;
	}
	a->cb = cb;
	look(a);
}

/* It may be our own, by a try whose answer was lost; and one that was there
 * may be gone when it is looked at, which is as good as held: try later. */
static void
on_looked(void *arg, enum bk_status status)
{
	struct asking a = *(struct asking *)arg;

	free(arg);
	a.cb(a.arg, status == BK_ENONODE ? BK_EHELD : status);
}

static void
on_locked(void *arg, enum bk_status status)
{
	struct asking *a = arg;
	struct asking done = *a;

	if (status == BK_EEXIST) {
		bk_under_held(a->tree, a->ledger_id, on_looked, a);
		return;
	}
	free(a);
	done.cb(done.arg, status);
}

void
bk_under_lock(const struct bk_tree *tree, int64_t ledger_id, const char *who,
    bk_done_cb *cb, void *arg)
{
	struct asking *a = asking_new(tree, ledger_id, arg);
	struct bk_under_write w = {.tree = tree};
	char path[BK_PATH_MAX + 1];
	struct bk_buf text;

	bk_buf_init(&text);
	if (a == NULL || bk_under_who_encode(who, &text) != 0) {
		free(a);
		bk_buf_fini(&text);
		cb(arg, BK_ENOMEM);
		return;
	}
	a->cb = cb;
	lock_path(tree, ledger_id, path);
	w.op = (struct bk_meta_op){.kind = BK_OP_CREATE,
	    .path = path,
	    .data = {bk_buf_head(&text), bk_buf_len(&text)},
	    .node = BK_NODE_EPHEMERAL,
	    .acl = BK_ACL_CONF};
	bk_under_do(&w, on_locked, a);
	bk_buf_fini(&text);
}

/* Only our own: a lock that was lost with its session may be another's now. */
static void
on_ours(void *arg, enum bk_status status)
{
	struct asking a = *(struct asking *)arg;
	struct bk_under_write w = {.tree = a.tree, .fine = BK_ENONODE};
	char path[BK_PATH_MAX + 1];

	free(arg);
	if (status != BK_OK) {
		a.cb(a.arg,
		    status == BK_EHELD || status == BK_ENONODE ? BK_OK :
								 status);
		return;
	}
	lock_path(a.tree, a.ledger_id, path);
	w.op = (struct bk_meta_op){.kind = BK_OP_DELETE,
	    .path = path,
	    .version = BK_ANY_VERSION};
	bk_under_do(&w, a.cb, a.arg);
}

void
bk_under_unlock(const struct bk_tree *tree, int64_t ledger_id, bk_done_cb *cb,
    void *arg)
{
	struct asking *a = asking_new(tree, ledger_id, arg);

	if (a == NULL) {
		cb(arg, BK_ENOMEM);
		return;
	}
	a->cb = cb;
	bk_under_held(tree, ledger_id, on_ours, a);
}

static void
on_holder(void *arg, enum bk_status status, const struct bk_meta_reply *reply)
{
	struct asking a = *(struct asking *)arg;
	char who[256] = "";

	free(arg);
	if (status == BK_OK &&
	    bk_under_who_decode(reply->data, who, sizeof(who)) != 0)
		who[0] = '\0';
	a.text_cb(a.arg, status, status == BK_OK ? who : NULL);
}

void
bk_under_holder(const struct bk_tree *tree, int64_t ledger_id, bk_text_cb *cb,
    void *arg)
{
	struct asking *a = asking_new(tree, ledger_id, arg);
	char path[BK_PATH_MAX + 1];

	if (a == NULL) {
		cb(arg, BK_ENOMEM, NULL);
		return;
	}
	a->text_cb = cb;
	lock_path(tree, ledger_id, path);
	bk_meta_get(tree->meta, path, BK_NO_WATCH, on_holder, a);
}
