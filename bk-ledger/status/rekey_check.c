/* rekey_check.c - warns while "bk-server rekey" has left the old passwords valid. */
#include "bk-ledger/status/checks.h"

#include "config/opt/common.h"
#include "connect/protection.h"
#include "meta/ledger/tree.h"

enum bk_status
check_rekey(struct survey *v)
{
	struct bk_runtime *s = v->runtime;
	char path[BK_PATH_MAX + 1];
	enum bk_status status;
	struct bk_node node;

	if (bk_common.auth_file == NULL || s->meta->ops->get_acl == NULL)
		return (BK_OK);
	bk_tree_path(&s->tree, path, BK_DEDICATED_PATH);
	status = bk_node_get(s->meta, path, BK_NO_WATCH, &node);
	if (status == BK_OK && node.data.len > 0) {
		health_warning(v->health, HEALTH_METADATA,
		    "the replacement of the secrets is unfinished, so the old passwords still work");
		health_fix(v->health, "bk-server rekey --finish",
		    "once every machine uses the new secrets");
	}
	bk_node_fini(&node);
	/* check_access() reports a node that cannot be read. */
	return (status == BK_ENONODE || status == BK_EACCESS ? BK_OK : status);
}
