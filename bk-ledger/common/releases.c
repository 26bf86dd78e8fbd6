/* releases.c - finds and raises the oldest release that can use the cluster. */
#include "bk-ledger/common/releases.h"

#include "bk-ledger/common/connection.h"

#include "base/log/log.h"
#include "client/ledger/reader/reader.h"
#include "config/opt/confirm.h"
#include "meta/chain/lag_permission.h"
#include "meta/hub/hub_tree.h"
#include "meta/ledger/tree.h"

#include <inttypes.h>
#include <stdio.h>
#include <sysexits.h>

/* The oldest release that reads the bookies' files, and its newest shard format. */
#define BASE_RELEASE "0.2.0"
#define BASE_SHARD_VERSION 3
/* The oldest release that reads all shard formats. */
#define SHARD_RELEASE "0.4.0"
#define SHARDS_TIMEOUT (2 * BK_SECOND)
#define SHARDS_WIDTH 64
#define SERVER_SIZE 320

struct shard_search {
	struct bk_runtime *s;
	struct bk_node names;
};

static bool
note_version(void *version, const struct bk_read_entry *e)
{
	if (e->payload.len > 0)
		*(int *)version = e->payload.data[0];
	return (true);
}

static enum bk_status
read_last_version(struct bk_client *c, int64_t ledger_id, int *version)
{
	const struct bk_read_options options = {.unconfirmed = true};
	struct bk_reader *r;
	enum bk_status status = bk_reader_open(c, ledger_id, NULL, &r);
	int64_t last = status == BK_OK ? bk_reader_last_stored(r) : -1;

	if (last >= 0)
		status = bk_reader_scan(r, last, last, &options, note_version,
		    version);
	bk_reader_free(r);
	return (status);
}

/* Only the entries show a shard's format, and a hub never lowers it again. */
static enum bk_status
check_shard(void *arg, size_t index)
{
	const struct shard_search *search = arg;
	int64_t number = bk_digits_value(search->names.children[index]);
	struct bk_shard shard;
	enum bk_status status =
	    bk_shard_read(&search->s->tree, (uint32_t)number, &shard, NULL);
	int version = 0;

	for (size_t i = shard.nledgers;
	     status == BK_OK && version == 0 && i-- > 0;)
		status = read_last_version(&search->s->client,
		    shard.ledgers[i].ledger_id, &version);
	bk_shard_fini(&shard);
	return (version > BASE_SHARD_VERSION ? BK_ENEWER : status);
}

enum bk_status
releases_oldest(struct bk_runtime *s, const char **release)
{
	struct shard_search search = {.s = s};
	bool allowed;
	enum bk_status status = bk_lag_permission_get(&s->tree, &allowed);
	int64_t outer;

	*release = allowed ? BK_LAG_RELEASE : BASE_RELEASE;
	if (status != BK_OK || allowed)
		return (status);
	status = bk_tree_list(&s->tree, "-bk/shards", &search.names);
	if (search.names.nchildren > 0)
		start_local_bookies(s);
	outer = bk_fiber_limit(s->env, SHARDS_TIMEOUT);
	if (bk_fiber_each(s->env, search.names.nchildren, SHARDS_WIDTH,
		check_shard, &search) != BK_OK)
		*release = SHARD_RELEASE;
	bk_fiber_unlimit(outer);
	bk_node_fini(&search.names);
	return (status);
}

/* Apache's bookies are exempt, because they never read named logs. Neither they nor the
 * bookies of release 0.1.0 announce a version, but only the latter have a generation node. */
static enum bk_status
each_older_bookie(struct bk_runtime *s, bool includes_unknown,
    releases_visitor *visit, void *arg)
{
	struct bk_node ours;
	char server[SERVER_SIZE];
	enum bk_status status =
	    bk_tree_list(&s->tree, "-bk/generations", &ours);

	for (size_t i = 0; i < bk_registry_count(s->registry); i++) {
		const struct bk_bookie_info *b = bk_registry_at(s->registry, i);
		bool is_ours =
		    b->service != NULL && *b->service->version != '\0';

		for (size_t k = 0; k < ours.nchildren; k++)
			is_ours |= strcmp(ours.children[k], b->id) == 0;
		if (!is_ours ||
		    (b->service != NULL ? b->service->knows_lag :
					  !includes_unknown))
			continue;
		(void)snprintf(server, sizeof(server), "bookie %s", b->id);
		visit(arg, server);
	}
	bk_node_fini(&ours);
	return (status);
}

enum bk_status
releases_each_older_server(struct bk_runtime *s, bool includes_unknown,
    releases_visitor *visit, void *arg)
{
	struct bk_hub_list *hubs;
	char server[SERVER_SIZE];
	enum bk_status status =
	    each_older_bookie(s, includes_unknown, visit, arg);

	if (status != BK_OK ||
	    (status = bk_hub_list_open(&s->tree, &hubs)) != BK_OK)
		return (status);
	for (size_t i = 0; i < bk_hub_list_count(hubs); i++) {
		const struct bk_hub_info *h = bk_hub_list_at(hubs, i);

		if (h->knows_lag)
			continue;
		(void)snprintf(server, sizeof(server),
		    "the hub on %s (process %" PRId64 ")", h->host, h->pid);
		visit(arg, server);
	}
	bk_hub_list_free(hubs);
	return (BK_OK);
}

static void
report_older_server(void *found, const char *server)
{
	bk_log(BK_LOG_ERROR, "%s runs an older release", server);
	*(bool *)found = true;
}

static int
refuse_older_servers(struct bk_runtime *s)
{
	bool found = false;
	enum bk_status status =
	    releases_each_older_server(s, true, report_older_server, &found);

	if (status != BK_OK)
		return (bk_runtime_fail(status, "cannot list the servers"));
	if (!found)
		return (EX_OK);
	bk_log(BK_LOG_ERROR,
	    "cannot allow logs with unsorted times; first restart these servers with release " BK_LAG_RELEASE
	    " or later; see bk-upgrade(7)");
	return (EX_NOPERM);
}

int
releases_upgrade(struct bk_runtime *s, bool yes, bool dry_run)
{
	bool allowed;
	enum bk_status status = bk_lag_permission_get(&s->tree, &allowed);
	int code;

	if (status != BK_OK)
		return (bk_runtime_fail(status, "cluster"));
	if (allowed) {
		bk_announce(
		    "the cluster already allows logs with unsorted times");
		return (EX_OK);
	}
	if ((code = refuse_older_servers(s)) != EX_OK)
		return (code);
	bk_log(BK_LOG_WARNING,
	    "upgrading the cluster allows logs with unsorted times, and cannot be undone; programs and libraries older than release " BK_LAG_RELEASE
	    " cannot read, write, export or expire those logs, or load the cluster's dumps");
	if (dry_run)
		return (EX_OK);
	bk_confirm(yes || !bk_is_interactive(), "upgrade the cluster");
	status = bk_lag_permission_set(&s->tree, true);
	return (status == BK_OK ? EX_OK : bk_runtime_fail(status, "cluster"));
}

int
releases_require_lag(struct bk_runtime *s, const char *input)
{
	bool allowed;
	enum bk_status status = bk_lag_permission_get(&s->tree, &allowed);

	if (status != BK_OK)
		return (bk_runtime_fail(status, "cluster"));
	if (allowed)
		return (EX_OK);
	bk_log(BK_LOG_ERROR,
	    "%s has a log with unsorted times, which this cluster does not allow yet; run 'bk-ledger cluster upgrade' first",
	    input);
	return (EX_CONFIG);
}
