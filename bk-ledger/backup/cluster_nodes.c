/* cluster_nodes.c - saves the cluster-wide nodes, and recognizes their records. */
#include "bk-ledger/backup/cluster_nodes.h"

#include "meta/admission/admitted.h"
#include "meta/underrep/underrep.h"

#define FORCED_PREFIX BK_FORCED_PATH "/"

/* BK_UNDERREP_UNTIL precedes BK_UNDERREP_DISABLE, so that an interrupted restore cannot leave
 * repair disabled without an end time. */
static const char *const single_nodes[] = {BK_UNDERREP_DELAY, BK_UNDERREP_UNTIL,
    BK_UNDERREP_DISABLE, CLOCK_HISTORY, BK_ADMITTED_PATH, NULL};

static enum bk_status
save_node(const struct bk_tree *t, struct manifest_output *out, const char *key)
{
	char path[BK_PATH_MAX + 1];
	enum bk_status status;
	struct bk_node node;

	bk_tree_path(t, path, "%s", key);
	if ((status = bk_tree_get(t, path, &node)) == BK_OK)
		manifest_put(out,
		    &(struct manifest_record){NODE_RECORD, key, 0, node.data});
	bk_node_fini(&node);
	return (status == BK_ENONODE ? BK_OK : status);
}

enum bk_status
cluster_nodes_save(const struct bk_tree *t, struct manifest_output *out)
{
	struct bk_node forced;
	enum bk_status status = bk_tree_list(t, BK_FORCED_PATH, &forced);
	char key[64];

	/* These nodes have no data. */
	for (size_t i = 0; status == BK_OK && i < forced.nchildren; i++) {
		(void)snprintf(key, sizeof(key), FORCED_PREFIX "%s",
		    forced.children[i]);
		manifest_put(out,
		    &(struct manifest_record){.kind = NODE_RECORD, .key = key});
	}
	bk_node_fini(&forced);
	for (size_t i = 0; status == BK_OK && single_nodes[i] != NULL; i++)
		status = save_node(t, out, single_nodes[i]);
	return (status);
}

int64_t
cluster_nodes_forced_id(const struct manifest_record *record)
{
	if (!manifest_is(record, NODE_RECORD) ||
	    strncmp(record->key, FORCED_PREFIX, strlen(FORCED_PREFIX)) != 0)
		return (-1);
	return (bk_digits_value(record->key + strlen(FORCED_PREFIX)));
}

bool
cluster_nodes_is_known(const struct manifest_record *record)
{
	for (size_t i = 0; single_nodes[i] != NULL; i++)
		if (strcmp(record->key, single_nodes[i]) == 0)
			return (manifest_is(record, NODE_RECORD));
	return (cluster_nodes_forced_id(record) >= 0);
}
