/*
 * wipe.c - deletes a region with all of its shards and ledgers.
 *
 * The region's node in the metadata store is deleted last, so an interrupted
 * wipe can be run again. The next hub creates a new region, which may have a
 * different name and number of shards. A wipe is refused while any hub is
 * running.
 */
#include "hub-relay/admin/wipe.h"

#include "base/log/log.h"
#include "base/text/printable.h"
#include "config/opt/common.h"
#include "config/opt/confirm.h"
#include "connect/rights.h"
#include "hub-relay/admin/region_guard.h"
#include "hub-relay/core/hub_peers.h"
#include "meta/store/node.h"

#include <inttypes.h>
#include <stdio.h>
#include <sysexits.h>

/* Return EX_OK if no hub is registered. If a hub is registered or the check
 * fails, log an error and return the exit status. */
static int
check_no_hubs(struct bk_runtime *s)
{
	struct bk_hub_list *hubs;
	enum bk_status listed = bk_hub_list_open(&s->tree, &hubs);
	const struct bk_hub_info *h;
	int status = EX_OK;

	if (listed != BK_OK) {
		status =
		    bk_runtime_fail(listed, "cannot read the list of hubs");
	} else if ((h = bk_hub_list_at(hubs, 0)) != NULL) {
		bk_log(BK_LOG_ERROR,
		    "cannot wipe the region while a hub is running; stop "
		    "process %" PRId64 " on %s first",
		    h->pid, h->host);
		status = EX_NOPERM;
	}
	bk_hub_list_free(hubs);
	return (status);
}

static enum bk_status
remove_node(struct bk_runtime *s, const char *path)
{
	enum bk_status status = bk_node_remove(s->meta, path, BK_ANY_VERSION);

	return (status == BK_ENONODE ? BK_OK : status);
}

static size_t
count_ledgers(struct bk_runtime *s, const struct bk_region *region)
{
	struct bk_shard shard;
	size_t n = 0;

	for (uint32_t i = 0; i < region->nshards; i++) {
		if (bk_shard_read(&s->tree, i, &shard, NULL) != BK_OK)
			continue;
		n += shard.nledgers;
		bk_shard_fini(&shard);
	}
	return (n);
}

/* Delete a shard's ledgers and then its metadata node. The node goes last
 * because it holds the only list of the ledgers. */
static enum bk_status
remove_shard(struct bk_runtime *s, uint32_t number)
{
	char path[BK_PATH_MAX + 1];
	struct bk_shard shard;
	enum bk_status status = bk_shard_read(&s->tree, number, &shard, NULL);

	(void)bk_shard_path(&s->tree, number, path);
	/* The node cannot be decoded, so its ledgers are unknown. Delete only
	 * the node, and leave the ledgers as orphans. */
	if (status == BK_EBADMETA)
		return (remove_node(s, path));
	if (status != BK_OK)
		return (status == BK_ENONODE ? BK_OK : status);
	for (size_t i = 0; status == BK_OK && i < shard.nledgers; i++)
		status = bk_ledger_remove(&s->tree, shard.ledgers[i].ledger_id);
	bk_shard_fini(&shard);
	return (status == BK_OK ? remove_node(s, path) : status);
}

static int
remove_region(struct bk_runtime *s, struct bk_region *region)
{
	char path[BK_PATH_MAX + 1], restored[BK_PATH_MAX + 1];
	enum bk_status status;

	/* A hub may start after an interrupted wipe. The deleted shards then assign
	 * their message ids again, which must not repeat any job key. */
	bk_region_mark_new(region);
	if ((status = bk_region_store(&s->tree, region)) != BK_OK)
		return (bk_runtime_fail(status, "cannot update region %s",
		    region->name));
	for (uint32_t i = 0; i < region->nshards; i++)
		if ((status = remove_shard(s, i)) != BK_OK)
			return (bk_runtime_fail(status,
			    "cannot delete shard %" PRIu32, i));
	(void)bk_region_path(&s->tree, path);
	(void)bk_restored_path(&s->tree, restored);
	if ((status = peer_node_clear(&s->tree)) != BK_OK ||
	    (status = remove_node(s, restored)) != BK_OK ||
	    (status = remove_node(s, path)) != BK_OK)
		return (bk_runtime_fail(status, "cannot delete region %s",
		    region->name));
	return (EX_OK);
}

static int
wipe_region(struct bk_runtime *s, const struct options *o)
{
	struct bk_region region;
	enum bk_status opened = bk_region_open(&s->tree, NULL, &region);
	size_t nledgers;
	int status;

	if (opened == BK_ENONODE) {
		bk_log(BK_LOG_ERROR,
		    "nothing to wipe: the cluster holds no hub data");
		return (EX_NOINPUT);
	}
	if (opened != BK_OK)
		return (bk_runtime_fail(opened,
		    "cannot read the region's metadata"));
	if ((status = region_guard(o, bk_text_bytes(region.name))) != EX_OK ||
	    (status = check_no_hubs(s)) != EX_OK)
		return (status);
	if (!o->dry_run &&
	    (status = bk_require_log(s, BK_INTENT_MANAGE, NULL)) != EX_OK)
		return (status);
	nledgers = count_ledgers(s, &region);
	bk_confirm(o->yes || o->dry_run,
	    "delete region %s with all topics, messages, delayed messages and "
	    "subscriptions (ledgers: %zu)",
	    region.name, nledgers);
	if (o->yes || o->dry_run)
		bk_announce("region %s: ledgers: %zu", region.name, nledgers);
	/* A hub may have started while the prompt was waiting. */
	if (!o->yes && (status = check_no_hubs(s)) != EX_OK)
		return (status);
	if (!o->dry_run && (status = remove_region(s, &region)) != EX_OK)
		return (status);
	bk_print_printable(stdout, region.name, "\n");
	return (EX_OK);
}

int
wipe(const struct options *o)
{
	struct bk_runtime_config config = {.cluster = bk_common.cluster,
	    .auth_file = bk_common.auth_file};
	enum bk_status opened;
	struct bk_runtime *s;
	int status, closed;

	opened = bk_runtime_open(&config, &s);
	if (opened == BK_ENONODE) {
		bk_log(BK_LOG_ERROR,
		    "nothing to wipe: the cluster holds no hub data");
		return (EX_NOINPUT);
	}
	if (opened != BK_OK)
		return (bk_status_exit(opened));
	status = wipe_region(s, o);
	bk_runtime_close(s);
	closed = bk_close_stdout();
	return (closed != 0 ? closed : status);
}
