/* cluster_nodes.c - saves the cluster-wide nodes, and recognizes their records. */
#include "bk-ledger/backup/cluster_nodes.h"

#include "bk-ledger/backup/server_retention.h"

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

/* The record also has the server's own settings, which the cluster's node lacks. */
static enum bk_status
save_retention(const struct bk_runtime *s, struct manifest_output *out)
{
	char text[BK_DEFAULT_RETENTION_TEXT];
	struct bk_default_retention d;
	enum bk_status status = server_retention_read(s, &d);
	struct bk_bytes data = bk_default_retention_encode(&d, text);

	if (status == BK_OK && data.len > 0)
		manifest_put(out,
		    &(struct manifest_record){NODE_RECORD,
			BK_DEFAULT_RETENTION_PATH, 0, data});
	return (status);
}

enum bk_status
cluster_nodes_save(const struct bk_runtime *s, struct manifest_output *out)
{
	const struct bk_tree *t = &s->tree;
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
	/* A restore stores the defaults before it admits the writers that need them. */
	if (status == BK_OK)
		status = save_retention(s, out);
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
	if (strcmp(record->key, BK_DEFAULT_RETENTION_PATH) == 0)
		return (manifest_is(record, NODE_RECORD));
	for (size_t i = 0; single_nodes[i] != NULL; i++)
		if (strcmp(record->key, single_nodes[i]) == 0)
			return (manifest_is(record, NODE_RECORD));
	return (cluster_nodes_forced_id(record) >= 0);
}
