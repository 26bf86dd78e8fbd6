/* protection.c - report credentials that do not protect the cluster. */
#include "connect/protection.h"

#include "base/log/log.h"
#include "config/opt/common.h"
#include "meta/ledger/tree.h"
#include "meta/store/acl.h"

#include <bsd/string.h>
#include <sysexits.h>

#define TEST_TIMEOUT (3 * BK_SECOND)

static void
warn_embedded(void)
{
	bk_log(BK_LOG_WARNING,
	    "auth-file has no effect, because this program does not use "
	    "ZooKeeper");
}

void
bk_protection_warn_open(const char *path)
{
	bk_log(BK_LOG_WARNING,
	    "auth-file does not protect the cluster: anybody can change the "
	    "ZooKeeper node %s; once all programs have the credentials, run "
	    "'bk-ledger cluster protect'",
	    path);
}

/* Read the access control list of the node that is protected last, and warn if
 * it is open. */
static enum bk_status
check(const struct bk_tree *tree)
{
	char path[BK_PATH_MAX + 1];
	struct bk_node acl;
	enum bk_status status;

	bk_tree_path(tree, path, BK_PROTECTED_LAST);
	status = bk_node_get_acl(tree->meta, path, &acl);
	if (status == BK_OK && bk_acl_is_open(acl.data))
		bk_protection_warn_open(path);
	bk_node_fini(&acl);
	return (status);
}

static void
check_in_background(void *tree)
{
	(void)check(tree);
}

void
bk_protection_warn(const struct bk_tree *tree)
{
	if (bk_common.auth_file == NULL)
		return;
	if (tree->meta->ops->get_acl == NULL)
		warn_embedded();
	else
		(void)bk_fiber_detach(tree->meta->env, check_in_background,
		    (void *)tree);
}

static int
fail(const char *cluster, const char *why)
{
	bk_log(BK_LOG_ERROR, "cluster %s: %s", cluster, why);
	return (EX_CONFIG);
}

static int
test_zookeeper(const char *cluster, const struct bk_cluster_uri *uri)
{
	const struct bk_meta_config config = {.connect_timeout = TEST_TIMEOUT,
	    .auth_file = bk_common.auth_file};
	struct bk_loop *loop = bk_loop_new();
	enum bk_status status = BK_ESYS;
	const char *why = bk_status_text(status);
	struct bk_tree tree = {0};

	(void)strlcpy(tree.root, uri->root, sizeof(tree.root));
	if (loop == NULL)
		return (fail(cluster, why));
	tree.meta = bk_meta_open(loop, uri, &config, NULL, NULL, &status, &why);
	if (tree.meta == NULL) {
		bk_loop_free(loop);
		return (fail(cluster, why));
	}
	status = check(&tree);
	bk_meta_close(tree.meta);
	bk_loop_free(loop);
	if (status == BK_EACCESS)
		return (fail(cluster,
		    "ZooKeeper denies access with the credentials in "
		    "auth-file"));
	if (status != BK_OK && status != BK_ENONODE)
		bk_log(BK_LOG_WARNING,
		    "cannot check whether auth-file protects the cluster: %s",
		    bk_status_brief(status));
	return (EX_OK);
}

int
bk_protection_test(const char *cluster)
{
	struct bk_cluster_uri uri = {.kind = BK_CLUSTER_LOCAL};
	const char *why = "";
	int status = EX_OK;

	if (cluster != NULL && bk_cluster_uri_parse(cluster, &uri, &why) == -1)
		return (fail(cluster, why));
	if (bk_common.auth_file != NULL && uri.kind == BK_CLUSTER_LOCAL)
		warn_embedded();
	else if (bk_common.auth_file != NULL && uri.kind == BK_CLUSTER_ZK)
		status = test_zookeeper(cluster, &uri);
	bk_cluster_uri_fini(&uri);
	return (status);
}
