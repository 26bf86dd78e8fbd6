/* acl_walk.c - visits the cluster's nodes breadth first, many at a time. */
#include "bk-ledger/common/health/acl_walk.h"

#include "base/xalloc.h"
#include "meta/store/node.h"

#include <assert.h>
#include <bsd/string.h>
#include <stdio.h>

#define BATCH 500 /* The number of nodes between two checks of the deadline. */
#define WIDTH 128

struct walk {
	struct bk_meta *meta;
	acl_visit_fn *visit;
	void *arg;
	struct bk_buf queue; /* The paths to visit, each followed by NUL. */
	size_t queued;
};

void
acl_tally_add(struct acl_tally *t, const struct acl_node *node)
{
	if (t->n++ == 0)
		(void)strlcpy(t->first, node->path, sizeof(t->first));
}

static void
enqueue(struct walk *w, const char *parent, const char *separator,
    const char *name)
{
	xbuf_printf(&w->queue, "%s%s%s", parent, separator, name);
	xbuf_put_u8(&w->queue, 0);
	w->queued++;
}

static enum bk_status
enqueue_children(struct walk *w, const char *path)
{
	struct bk_node node;
	enum bk_status status =
	    bk_node_children(w->meta, path, BK_NO_WATCH, &node);

	for (size_t i = 0; status == BK_OK && i < node.nchildren; i++)
		enqueue(w, path, "/", node.children[i]);
	bk_node_fini(&node);
	return (status);
}

/* Visit the first node of the queue. A node that has been deleted meanwhile is
 * not an error. */
static enum bk_status
visit_next(void *arg, size_t index)
{
	struct walk *w = arg;
	char
	    path[BK_PATH_MAX + 2]; /* The store refuses a path that fills it. */
	struct bk_buf acl = {0};
	enum bk_status status;
	struct bk_node node;

	assert(w->queued > 0);
	(void)index;
	bk_buf_consume(&w->queue,
	    strlcpy(path, (const char *)bk_buf_head(&w->queue), sizeof(path)) +
		1);
	w->queued--;
	status = bk_node_get_acl(w->meta, path, &node);
	if (status == BK_OK || status == BK_EACCESS || status == BK_EINVAL ||
	    status == BK_ETOOBIG)
		status = w->visit(w->arg,
		    &(struct acl_node){path, status == BK_OK,
			node.stat.owner != 0, node.data},
		    &acl);
	if (status == BK_OK && bk_buf_len(&acl) > 0)
		status = bk_node_set_acl(w->meta, path, bk_buf_content(&acl));
	/* A node without children may gain one until its ACL is replaced. */
	if (status == BK_OK &&
	    (bk_buf_len(&acl) > 0 || node.stat.nchildren > 0))
		status = enqueue_children(w, path);
	bk_buf_fini(&acl);
	bk_node_fini(&node);
	return (status == BK_ENONODE ? BK_OK : status);
}

enum bk_status
acl_walk(const struct bk_tree *tree, int64_t deadline, acl_visit_fn *visit,
    void *arg)
{
	struct walk w = {.meta = tree->meta, .visit = visit, .arg = arg};
	enum bk_status status = BK_OK;

	enqueue(&w, tree->root, "", "");
	enqueue(&w, tree->root, "-", "bk");
	while (status == BK_OK && w.queued > 0 && bk_clock_now() < deadline)
		status = bk_fiber_each(tree->meta->env,
		    w.queued < BATCH ? w.queued : BATCH, WIDTH, visit_next, &w);
	bk_buf_fini(&w.queue);
	return (status);
}
