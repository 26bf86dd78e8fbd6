/* dedicate.c - "bk-ledger cluster dedicate": protects ZooKeeper's built-in nodes. */
#include "bk-ledger/cluster/dedicate.h"

#include "bk-ledger/cluster/protect.h"
#include "bk-ledger/cluster/store_session.h"

#include "base/log/log.h"
#include "base/xalloc.h"
#include "config/opt/common.h"
#include "connect/protection.h"
#include "connect/runtime.h"
#include "meta/ledger/tree.h"
#include "meta/store/acl.h"

#include <sysexits.h>

const char *const dedicate_nodes[] = {"/", "/zookeeper", "/zookeeper/quota",
    NULL};

enum bk_status
dedicate_mark(const struct bk_tree *tree)
{
	char path[BK_PATH_MAX + 1];

	bk_tree_path(tree, path, BK_DEDICATED_PATH);
	return (bk_tree_ensure(tree, path, (struct bk_bytes){0}));
}

enum bk_status
dedicate_apply(const struct bk_tree *tree, struct bk_bytes acl)
{
	enum bk_status result = BK_OK;
	struct bk_buf own = {0};

	xcheck(bk_acl_inherit(&own, acl, false));
	if (bk_acl_add(&own, BK_ACL_READ, "world", "anyone") != 0)
		result = BK_ENOMEM;
	for (const char *const *path = dedicate_nodes;
	     *path != NULL && (result == BK_OK || result == BK_EACCESS);
	     path++) {
		enum bk_status status =
		    bk_node_set_acl(tree->meta, *path, bk_buf_content(&own));

		if (status != BK_OK && status != BK_ENONODE)
			result = status;
	}
	bk_buf_fini(&own);
	return (result);
}

static int
dedicate(const struct bk_tree *tree, void *dry_run)
{
	struct bk_node root;
	enum bk_status status = bk_node_get_acl(tree->meta, tree->root, &root);
	int code = EX_OK;

	if (status == BK_OK && bk_acl_is_masked(root.data))
		status = BK_EACCESS;
	if (status == BK_OK && bk_acl_is_open(root.data)) {
		bk_log(BK_LOG_ERROR,
		    "anybody can change the cluster; first run 'bk-ledger cluster protect'");
		code = EX_CONFIG;
	} else if (status == BK_OK && !*(bool *)dry_run &&
	    (status = dedicate_mark(tree)) == BK_OK) {
		status = dedicate_apply(tree, root.data);
	}
	bk_node_fini(&root);
	if (status != BK_OK)
		code = bk_runtime_fail(status,
		    "cannot dedicate ZooKeeper to the cluster %s", tree->root);
	return (code);
}

int
dedicate_cluster(bool dry_run)
{
	protect_require_credentials("dedicate");
	return (store_session_run(false, NULL, dedicate, &dry_run));
}
