/*
 * writer_verify.c - confirms that the ledger is still open before the
 * acknowledgements on a new connection count.
 *
 * Fencing relies on bookies remembering the fence. A new connection may lead to
 * an empty bookie that took the address of a retired one, and that bookie
 * accepts entries past the end of a closed ledger. The writer therefore reads
 * the metadata after connecting. If the ledger is still open, no recovery has
 * begun yet, and any later recovery will fence the bookie that is now
 * connected. The same holds for a bookie that has restarted with a new disk, so
 * the writer may ask it to accept adds for a ledger in limbo (BK_REQ_VERIFIES).
 *
 * A read that fails is repeated at the next tick, until the add times out.
 */
#include "client/ledger/writer/writer_impl.h"

#include "meta/store/node.h"

#define CONNECT_DELAY (100 * BK_MS)

static bool
must_verify(const struct bk_writer *w)
{
	return (w->pipeline.unverified != 0 && w->status == BK_OK &&
	    !w->close_running && !w->closed);
}

/* Return whether the ledger is still open and belongs to this writer. */
static bool
confirm_open(struct bk_writer *w)
{
	const struct bk_tree *tree = w->c->tree;
	struct bk_ledger_meta m;
	enum bk_status status;
	int32_t known = w->version, version = 0;
	bool open;

	/* Sync before reading the ledger's metadata, because a ZooKeeper
	 * follower may otherwise return an outdated version. */
	if (bk_node_sync(tree->meta, tree->root) != BK_OK)
		return (false);
	status = bk_ledger_read(tree, w->ledger_id, BK_NO_WATCH, &m, &version);
	/* After the sync, a lower version is not outdated. A load has replaced the node. */
	if (version < known)
		version = known;
	if (status == BK_OK || status == BK_ENOLEDGER || status == BK_EBADMETA)
		bk_writer_check_meta(w, status, &m, version);
	open = status == BK_OK && w->status == BK_OK &&
	    bk_writer_check_owned(w, &m) == BK_OK;
	bk_ledger_meta_fini(&m);
	return (open);
}

static void
verify_connections(void *arg)
{
	struct bk_writer *w = arg;

	while (must_verify(w)) {
		/* Only connections that were established before the read began
		 * are confirmed by it. */
		int64_t began = bk_now(w->c->env);

		if (!confirm_open(w))
			return;
		bk_pipeline_verified(&w->pipeline, began);
	}
}

void
bk_writer_verify(void *arg)
{
	struct bk_writer *w = arg;

	if (w->verifier == NULL && must_verify(w))
		(void)bk_fiber_start(w->c->env, &w->verifier,
		    verify_connections, w);
}

/* Connect to the bookies before the first add. Responses on a new connection
 * count towards an ack quorum only after a metadata read confirms that the
 * ledger is still open. Connecting early means that the first add need not wait
 * for that read. */
static void
connect_early(void *arg)
{
	struct bk_writer *w = arg;

	if (!w->closing)
		bk_pipeline_connect(&w->pipeline);
}

int
bk_writer_verify_init(struct bk_writer *w)
{
	struct bk_env *env = w->c->env;

	if ((w->connect = env->ops->timer_new(env, connect_early, w)) == NULL)
		return (-1);
	env->ops->timer_set(w->connect, CONNECT_DELAY);
	return (0);
}
