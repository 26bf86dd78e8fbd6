/* old_store.c - notices that a local cluster has moved to ZooKeeper. */
#include "bk-bookied/cluster/session/old_store.h"

#include "base/log/log.h"
#include "connect/cluster.h"
#include "meta/lmdb/lmdb_moved.h"

#include <errno.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>

#define OPEN_LIMIT (5 * BK_SECOND)

/* Return the cluster id of the embedded store in `dir`, or NULL. */
static char *
read_id(struct bk_loop *loop, char *dir)
{
	char root[] = "/ledgers", *id = NULL;
	const struct bk_cluster_uri uri = {.kind = BK_CLUSTER_LOCAL,
	    .dir = dir,
	    .root = root};
	struct bk_cluster old = {.uri = &uri};
	int64_t outer = bk_fiber_limit(bk_loop_env(loop), OPEN_LIMIT);

	if (bk_cluster_open(&old, loop) == BK_OK)
		(void)bk_tree_instance(&old.tree, &id);
	bk_fiber_unlimit(outer);
	bk_cluster_close(&old);
	return (id);
}

void
old_store_retire(struct bk_loop *loop, const struct bk_tree *tree,
    const char *uri, const char *data_dir)
{
	char path[PATH_MAX], dir[PATH_MAX], *old_id, *id = NULL;

	(void)snprintf(path, sizeof(path), "%s/../store", data_dir);
	/* Behind a gate, the store may be the very one that is in use. */
	if (uri == NULL || tree->meta->serves_embedded ||
	    strncasecmp(uri, "local:", 6) == 0 || realpath(path, dir) == NULL ||
	    (old_id = read_id(loop, dir)) == NULL)
		return;
	if (bk_tree_instance(tree, &id) == BK_OK && strcmp(id, old_id) == 0) {
		if (bk_lmdb_mark_moved(dir, uri) == 0)
			bk_log(BK_LOG_INFO,
			    "%s: retired the embedded store, because the cluster has moved to %s",
			    dir, uri);
		else
			bk_log(BK_LOG_WARNING,
			    "%s: cannot retire the cluster's old embedded store: %s; remove it",
			    dir, strerror(errno));
	}
	free(id);
	free(old_id);
}
