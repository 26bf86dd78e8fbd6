/* lock_probe.c - reads the writer lock of a named log without acquiring it. */
#include "client/name/lock/lock_probe.h"

#include "client/name/lock/writer_lock.h"

#include <assert.h>
#include <bsd/string.h>

/* The store reads the lock node after the chain's version, which must cover its owner. */
static enum bk_status
read_holder(const struct bk_tree *tree, struct bk_watch watch,
    struct bk_lock_probe *p, struct bk_lock_holder *holder)
{
	char path[BK_PATH_MAX + 1];
	enum bk_status status, lock_status;
	struct bk_node_call *call;
	struct bk_node_stat stat;

	(void)bk_chain_path(tree, p->chain_id, path);
	call = bk_node_begin_exists(tree->meta, path, BK_NO_WATCH, &stat);
	lock_status = bk_writer_lock_read(tree, p->chain_id, watch, holder);
	if ((status = bk_node_end(tree->meta, call)) != BK_OK) {
		*holder = (struct bk_lock_holder){};
		return (status);
	}
	p->chain_version = stat.version;
	(void)strlcpy(p->owner, holder->owner, sizeof(p->owner));
	return (lock_status);
}

enum bk_status
bk_lock_probe(const struct bk_tree *tree, const char *name,
    struct bk_watch watch, struct bk_lock_probe *p)
{
	struct bk_lock_holder holder = {0};
	enum bk_status status;
	int64_t id;

	*p = (struct bk_lock_probe){.chain_id = -1};
	/* Sync first, because our ZooKeeper server may lag and not yet show
	 * that another writer has taken the lock. If the sync fails, so does
	 * the read that follows it. */
	bk_meta_sync(tree->meta, tree->root, bk_meta_ignore, NULL);
	if ((status = bk_named_log_lookup(tree, name, &id)) == BK_OK) {
		p->chain_id = id;
		status = read_holder(tree, watch, p, &holder);
	}
	if (holder.exists && holder.session == bk_meta_session(tree->meta))
		p->lock = BK_LOCK_OURS;
	else if (status == BK_OK && holder.is_alive)
		p->lock = BK_LOCK_TAKEN;
	return (status == BK_ENONODE ? BK_OK : status);
}

enum bk_status
bk_lock_probe_release(const struct bk_tree *tree, const struct bk_lock_probe *p)
{
	char chain[BK_PATH_MAX + 1], lock[BK_PATH_MAX + 1];
	/* Every acquisition of the lock changes the version of the chain. */
	const struct bk_meta_op ops[] = {
	    {.kind = BK_OP_CHECK, .path = chain, .version = p->chain_version},
	    {.kind = BK_OP_DELETE, .path = lock, .version = BK_ANY_VERSION},
	};
	enum bk_status status;

	assert(p->lock == BK_LOCK_OURS);
	(void)bk_chain_path(tree, p->chain_id, chain);
	(void)bk_chain_lock_path(tree, p->chain_id, lock);
	status = bk_node_multi(tree->meta, ops, 2, NULL);
	return (status == BK_EVERSION || status == BK_ENONODE ? BK_OK : status);
}
