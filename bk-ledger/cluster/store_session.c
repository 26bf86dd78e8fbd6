/* store_session.c - runs an action on a bare connection to the metadata store. */
#include "bk-ledger/cluster/store_session.h"

#include "base/log/log.h"
#include "config/keys/trust_config.h"
#include "config/opt/common.h"
#include "connect/runtime.h"
#include "meta/store/node.h"

#include <bsd/string.h>
#include <sysexits.h>

static void
state_changed(void *connected, enum bk_meta_state state, enum bk_status status,
    const char *reason)
{
	if (state == BK_META_FAILED) {
		bk_log(BK_LOG_ERROR, "cluster: %s", reason);
		bk_event_complete(connected, status);
	} else if (state == BK_META_NEW_SESSION || state == BK_META_CONNECTED) {
		bk_event_complete(connected, BK_OK);
	}
}

int
store_session_run(bool create, char *const *logins, store_action *action,
    void *arg)
{
	struct bk_meta_config config = {.create = create,
	    .session_timeout = 10 * BK_SECOND,
	    .connect_timeout = 10 * BK_SECOND,
	    .auth_file = bk_common.auth_file,
	    .more_auth_files = logins};
	struct bk_event connected = {0};
	struct bk_tree tree = {0};
	struct bk_cluster_uri uri;
	struct bk_loop *loop;
	enum bk_status status;
	const char *why;
	int code;

	if (bk_common.cluster == NULL)
		bk_usage("no cluster specified; use --cluster or set "
			 "BK_CLUSTER");
	if (bk_cluster_uri_parse(bk_common.cluster, &uri, &why) != 0)
		bk_usage("cluster '%s': %s", bk_common.cluster, why);
	if (uri.layout != NULL &&
	    bk_layout_by_name(uri.layout, &tree.layout) != 0)
		bk_usage("unknown ledger layout '%s'", uri.layout);
	if (uri.kind == BK_CLUSTER_GATE &&
	    bk_trust_config_open(&config.trust) == -1) {
		bk_cluster_uri_fini(&uri);
		return (EX_CONFIG);
	}
	(void)strlcpy(tree.root, uri.root, sizeof(tree.root));
	if ((loop = bk_loop_new()) == NULL)
		return (bk_runtime_fail(BK_ESYS, "cluster"));
	tree.meta = bk_meta_open(loop, &uri, &config, state_changed, &connected,
	    &status, &why);
	if (tree.meta == NULL && status == BK_ENONODE && !create) {
		code = EX_OK;
	} else if (tree.meta == NULL) {
		bk_log(BK_LOG_ERROR, "cluster: %s", why);
		code = bk_status_exit(status);
	} else {
		status = bk_event_wait(tree.meta->env, &connected, BK_FOREVER);
		code = status == BK_OK ? action(&tree, arg) :
					 bk_status_exit(status);
	}
	bk_meta_close(tree.meta);
	bk_loop_free(loop);
	bk_cluster_uri_fini(&uri);
	return (code);
}
