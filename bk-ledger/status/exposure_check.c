/*
 * exposure_check.c - warns while a cluster that bk-server has secured still has clients'
 * shared keys, and ZooKeeper traffic in clear text. The cluster works, and the conversion
 * may take days, so the warning must not set off the alarms that rely on --strict.
 */
#include "bk-ledger/status/checks.h"

#include "config/opt/common.h"
#include "meta/ledger/conversion.h"
#include "meta/ledger/tree.h"
#include "meta/store/node.h"

#include <unistd.h>

/* "bk-ledger cluster credentials" also makes client keys, but no quorum password. */
static bool
is_unconverted_server(void)
{
	return (bk_common.auth_file != NULL &&
	    access(QUORUM_PASSWORD, F_OK) == 0 &&
	    access("/etc/bk/client-keys", F_OK) == 0);
}

enum bk_status
check_exposure(struct survey *v)
{
	struct bk_runtime *s = v->runtime;
	char path[BK_PATH_MAX + 1];
	enum bk_status status;

	if (s->local || s->meta->serves_embedded)
		return (BK_OK);
	bk_tree_path(&s->tree, path, BK_CONVERSION_PATH);
	status = is_unconverted_server() ?
	    BK_OK :
	    bk_node_exists(s->meta, path, BK_NO_WATCH, NULL);
	if (status == BK_OK)
		health_reminder(v->health, HEALTH_METADATA,
		    "the cluster is exposed: ZooKeeper's passwords and the names of logs "
		    "cross the network in clear text",
		    "man bk-upgrade", "see Converting a cluster to gates");
	return (status == BK_ENONODE || status == BK_EACCESS ? BK_OK : status);
}
