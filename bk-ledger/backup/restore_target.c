/* restore_target.c - checks that nothing uses the cluster into which a backup is
 * restored. */
#include "bk-ledger/backup/restore_impl.h"

#include "base/xalloc.h"
#include "bk-ledger/common/ledger/ledger.h"

#include "client/ledger/writer/id_probe.h"
#include "meta/chain/shipper_record.h"
#include "meta/hub/hub_tree.h"

#include <inttypes.h>
#include <stdlib.h>
#include <sysexits.h>

#define PROBE_WIDTH 64

enum bk_status
restore_refuse_hubs(struct restore *r)
{
	struct bk_hub_list *hubs;
	enum bk_status status = bk_hub_list_open(&r->s->tree, &hubs);

	for (size_t i = 0; hubs != NULL && i < bk_hub_list_count(hubs); i++) {
		const struct bk_hub_info *hub = bk_hub_list_at(hubs, i);

		status = directory_fail(&r->dir, EX_CANTCREAT,
		    "cannot restore while a hub is running; stop hub-relay (process %" PRId64
		    " on %s) and its clients",
		    hub->pid, hub->host);
	}
	bk_hub_list_free(hubs);
	return (status);
}

static enum bk_status
refuse_shipper(struct restore *r, const char *id)
{
	const struct bk_tree *t = &r->s->tree;
	struct bk_shipper_record shipper;
	char path[BK_PATH_MAX + 1];
	enum bk_status status;
	struct bk_node node;

	bk_tree_path(t, path, BK_SHIPPER_RECORD, id);
	/* The record has a child while its shipper runs. */
	if ((status = bk_tree_get(t, path, &node)) == BK_OK &&
	    node.stat.nchildren > 0)
		status = directory_fail(&r->dir, EX_CANTCREAT,
		    "cannot restore while a shipper is running; stop the shipper %s",
		    bk_shipper_record_decode(node.data, &shipper) ?
			shipper.name :
			id);
	bk_node_fini(&node);
	return (status == BK_ENONODE ? BK_OK : status);
}

static enum bk_status
first_error(enum bk_status earlier, enum bk_status later)
{
	return (earlier != BK_OK ? earlier : later);
}

static enum bk_status
refuse_shippers(struct restore *r)
{
	struct bk_node ids;
	enum bk_status status = bk_tree_list(&r->s->tree, BK_SHIPPERS, &ids);

	for (size_t i = 0; i < ids.nchildren; i++)
		status =
		    first_error(status, refuse_shipper(r, ids.children[i]));
	bk_node_fini(&ids);
	return (status);
}

static enum bk_status
refuse_data(struct restore *r)
{
	struct bk_node names;
	enum bk_status status = bk_tree_list(&r->s->tree, "-bk/names", &names);
	int64_t *ids = NULL;
	size_t n = 0;

	if (status == BK_OK)
		status = ledger_list_all(r->s, &ids, &n);
	if (status == BK_OK && n + names.nchildren > 0)
		status = directory_fail(&r->dir, EX_CANTCREAT,
		    "cannot restore into a cluster that has data (%zu log(s), %zu ledger(s)); stop all hubs, shippers and other writers, and restore into a new cluster",
		    names.nchildren, n);
	free(ids);
	bk_node_fini(&names);
	return (status);
}

struct remains_search {
	struct restore *r;
	char *bookie;
};

static enum bk_status
probe_ledger(void *arg, size_t i)
{
	struct remains_search *search = arg;
	struct bk_client *c = &search->r->s->client;
	struct bk_fragment fragment = {0, &search->bookie};
	const struct bk_ledger_meta m = {.ensemble_size = 1,
	    .fragments = &fragment,
	    .nfragments = 1};

	return (bk_id_probe(c, search->r->ledgers[i].id, &m,
	    bk_client_sync_timeout(c), NULL, NULL));
}

/* A deleted ledger that a bookie has not collected yet may have an id of the backup. Its
 * entries would be mixed with the restored ones. */
static enum bk_status
refuse_remains(struct restore *r, const char *bookie)
{
	struct remains_search search = {r, xstrdup(bookie)};
	enum bk_status status;

	status = bk_fiber_each(r->s->env, r->nledgers, PROBE_WIDTH,
	    probe_ledger, &search);
	if (status == BK_EEXIST)
		status = directory_fail(&r->dir, EX_CANTCREAT,
		    "cannot restore, because bookie %s still has the entries of deleted ledgers; free them with 'bk-ledger compact'",
		    search.bookie);
	else if (status != BK_OK)
		status = directory_fail(&r->dir, bk_status_exit(status),
		    "cannot restore: bookie %s: %s", search.bookie,
		    bk_status_text(status));
	free(search.bookie);
	return (status);
}

enum bk_status
restore_refuse_used(struct restore *r)
{
	const struct bk_registry *bookies = r->s->registry;
	enum bk_status status = restore_refuse_hubs(r);

	/* Name everything that must be stopped in one run. */
	status = first_error(status, refuse_shippers(r));
	status = first_error(status, refuse_data(r));
	for (size_t i = 0; status == BK_OK && i < bk_registry_count(bookies);
	     i++)
		status = refuse_remains(r, bk_registry_at(bookies, i)->id);
	return (status);
}
