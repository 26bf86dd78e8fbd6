/* cluster_nodes.c - copies the cluster-wide nodes to and from a manifest. */
#include "bk-ledger/backup/cluster_nodes.h"

#include "bk-ledger/backup/restore_impl.h"

#include "base/os/clock.h"
#include "client/clock/clock_codec.h"
#include "meta/underrep/underrep.h"

#define CLOCK_HISTORY "-bk/names"
#define FORCED_PREFIX BK_FORCED_PATH "/"

/* The end of a suspension precedes the suspension, which would otherwise be endless for a
 * moment. */
static const char *const single_nodes[] = {BK_UNDERREP_DELAY, BK_UNDERREP_UNTIL,
    BK_UNDERREP_DISABLE, CLOCK_HISTORY, NULL};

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

/* The recorded jumps keep the ages of the data right. The last readings are dropped, so that
 * the time since the backup counts, unless they reveal that the clock is now behind. */
static enum bk_status
restore_clock_history(struct restore *r, const char *path, struct bk_bytes data)
{
	struct bk_clock_history h;
	struct bk_buf text = {0};
	enum bk_status status;

	bk_clock_history_decode(data, &h);
	if (h.timeline.n == 0)
		return (BK_OK);
	if (h.nwitnesses > 0 &&
	    h.witnesses[h.nwitnesses - 1].store_ms <= bk_wall_ms())
		h.nwitnesses = 0;
	status = bk_clock_history_encode(&h, &text) == 0 ?
	    restore_put(r, path, bk_buf_content(&text)) :
	    BK_ENOMEM;
	bk_buf_fini(&text);
	return (status);
}

/* A ledger that was deleted after it had been copied is restored, so its mark is void. */
static bool
is_wanted(const struct restore *r, const struct manifest_record *record)
{
	int64_t id = cluster_nodes_forced_id(record);

	if (id >= 0)
		return (restore_find_ledger(r, id) == NULL);
	for (size_t i = 0; single_nodes[i] != NULL; i++)
		if (strcmp(record->key, single_nodes[i]) == 0)
			return (manifest_is(record, NODE_RECORD));
	return (false);
}

enum bk_status
cluster_nodes_restore(struct restore *r)
{
	enum bk_status status = BK_OK;
	char path[BK_PATH_MAX + 1];

	for (size_t i = 0; status == BK_OK && i < r->manifest.n; i++) {
		const struct manifest_record *record = r->manifest.records[i];

		if (!is_wanted(r, record))
			continue;
		bk_tree_path(&r->s->tree, path, "%s", record->key);
		status = strcmp(record->key, CLOCK_HISTORY) == 0 ?
		    restore_clock_history(r, path, record->data) :
		    restore_put(r, path, record->data);
	}
	return (status);
}
