/* moved.c - verifies a move to ZooKeeper, and retires the embedded store. */
#include "bk-ledger/cluster/moved.h"

#include "bk-ledger/cluster/moved_nodes.h"
#include "bk-ledger/common/ledger/ledger.h"
#include "bk-ledger/common/ledger/restored.h"

#include "base/log/log.h"
#include "base/xalloc.h"
#include "client/core/lost.h"
#include "client/name/named_log.h"
#include "config/opt/common.h"
#include "meta/ledger/tree.h"
#include "meta/lmdb/lmdb_moved.h"
#include "meta/lmdb/lmdb_store.h"

#include <errno.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <sysexits.h>

#define WHAT_SIZE (BK_NAME_MAX + 32)

struct bookie_records {
	struct bk_node generation, history;
};

struct move {
	struct bk_runtime *old, *new;
	/* The first object of `old` that `new` lacks, after a find_*() function has
	 * returned BK_ENONODE. */
	char what[WHAT_SIZE];
	/* The ids of the ledgers that only "load" has marked as restored from a backup. */
	int64_t *ids;
	size_t nids;
	/* The bookies that have a generation record in `old`, and their records. */
	struct bk_node bookies;
	struct bookie_records *records;
	/* The creation times of the nodes INSTANCEID, which identify the two stores. */
	int64_t old_ms, new_ms;
};

static enum bk_status
find_identity(struct move *m)
{
	char *ours, *theirs = NULL;
	enum bk_status status = bk_tree_instance(&m->old->tree, &ours);

	(void)snprintf(m->what, WHAT_SIZE, "the id of this cluster");
	if (status == BK_OK &&
	    (status = bk_tree_instance(&m->new->tree, &theirs)) == BK_OK &&
	    strcmp(ours, theirs) != 0)
		status = BK_ENONODE;
	free(ours);
	free(theirs);
	return (status);
}

static bool
is_marked(const struct bk_ledger_meta *ledger)
{
	return (bk_ledger_meta_custom(ledger, BK_RESTORED_KEY) != NULL);
}

/* A copy whose version is not 0 has been changed by the new cluster, and may differ. */
static enum bk_status
find_ledger(struct move *m, int64_t id)
{
	struct bk_ledger_meta ours, theirs = {0};
	int32_t version = 0;
	enum bk_status status =
	    bk_ledger_read(&m->new->tree, id, BK_NO_WATCH, &theirs, &version);
	enum bk_status old_status =
	    bk_ledger_read(&m->old->tree, id, BK_NO_WATCH, &ours, NULL);

	(void)snprintf(m->what, WHAT_SIZE, "%sledger %" PRId64,
	    status == BK_OK ? "the latest changes to " : "", id);
	if (old_status == BK_ENOLEDGER)
		status = BK_OK;
	else if (status != BK_OK || old_status != BK_OK)
		status = status != BK_OK ? status : old_status;
	else if (!bk_ledger_meta_same_ensembles(&ours, &theirs))
		status = version == 0 ? BK_ENONODE : BK_OK;
	else if (is_marked(&theirs) && !is_marked(&ours))
		m->ids[m->nids++] = id;
	bk_ledger_meta_fini(&ours);
	bk_ledger_meta_fini(&theirs);
	return (status == BK_ENOLEDGER ? BK_ENONODE : status);
}

static enum bk_status
find_ledgers(struct move *m)
{
	size_t n;
	enum bk_status status = ledger_list_all(m->old, &m->ids, &n);

	/* find_ledger() overwrites only the ids that have been visited. */
	for (size_t i = 0; status == BK_OK && i < n; i++)
		status = find_ledger(m, m->ids[i]);
	return (status);
}

static enum bk_status
read_log(struct bk_runtime *s, const char *name, struct bk_chain_snapshot *at)
{
	int64_t id;
	enum bk_status status = bk_named_log_lookup(&s->tree, name, &id);

	return (status == BK_OK ? bk_chain_read(&s->tree, id, BK_NO_WATCH, at) :
				  status);
}

/* A second "load" adds the ledgers that a log has gained, but does not append them. */
static enum bk_status
find_log(struct move *m, const char *name)
{
	struct bk_chain_snapshot ours, theirs;
	enum bk_status status = read_log(m->new, name, &theirs);
	bool is_stale;

	(void)snprintf(m->what, WHAT_SIZE, "%sthe log %s",
	    status == BK_OK ? "the latest changes to " : "", name);
	if (status != BK_OK ||
	    (status = read_log(m->old, name, &ours)) != BK_OK)
		return (status);
	is_stale = ours.chain.id == theirs.chain.id ?
	    ours.chain.count > theirs.chain.count :
	    ours.chain.id > theirs.chain.id;
	return (is_stale ? BK_ENONODE : BK_OK);
}

static enum bk_status
find_logs(struct move *m)
{
	struct bk_node names;
	enum bk_status status = bk_named_logs_list(&m->old->client, &names);

	for (size_t i = 0; status == BK_OK && i < names.nchildren; i++)
		status = find_log(m, names.children[i]);
	bk_node_fini(&names);
	return (status);
}

static int
check_copy(struct move *m, const char *uri)
{
	enum bk_status status;

	if ((status = find_identity(m)) == BK_OK &&
	    (status = find_ledgers(m)) == BK_OK &&
	    (status = find_logs(m)) == BK_OK)
		return (EX_OK);
	if (status != BK_ENONODE)
		return (bk_runtime_fail(status, "cannot compare the clusters"));
	bk_log(BK_LOG_ERROR,
	    "cluster %s lacks %s; stop all writers, and load a new dump into an "
	    "empty cluster",
	    uri, m->what);
	return (EX_NOPERM);
}

/* Return a number that changes whenever a writable bookie registers, or -1. */
static int32_t
registry_version(struct bk_runtime *s)
{
	char path[BK_PATH_MAX + 1];
	struct bk_node_stat stat;

	bk_tree_path(&s->tree, path, "/available");
	return (bk_node_exists(s->meta, path, BK_NO_WATCH, &stat) == BK_OK ?
		stat.cversion :
		-1);
}

/* Mark the store, unless a bookie has registered since the registry had `version`. Clients
 * start bookies on demand, and may have stored entries that the comparison has missed. */
static int
mark(struct bk_runtime *s, const char *uri, int32_t version)
{
	const char *why, *dir = bk_runtime_store_dir(s);
	struct bk_lmdb *store = NULL;
	enum bk_status status = bk_lmdb_open(dir, false, &store, &why);
	int code = bk_status_exit(status);

	if (status == BK_OK &&
	    !bk_lmdb_wait_lock(store, BK_LMDB_LOCK_TIMEOUT)) {
		why = "another process has locked it";
		code = EX_TEMPFAIL;
	} else if (status == BK_OK) {
		if (registry_version(s) != version) {
			why =
			    "a bookie has started; stop all writers, hubs and "
			    "bookies first";
			code = EX_NOPERM;
		} else if (bk_lmdb_mark_moved(dir, uri) == -1) {
			why = strerror(errno);
			code = EX_IOERR;
		}
		bk_lmdb_unlock(store);
	}
	if (code != EX_OK)
		bk_log(BK_LOG_ERROR, "%s: cannot retire the store: %s", dir,
		    why);
	if (store != NULL)
		bk_lmdb_close(store);
	return (code);
}

static enum bk_status
read_bookie(const struct bk_tree *old, const char *id, struct bookie_records *r)
{
	char path[BK_PATH_MAX + 1];
	enum bk_status status;

	bk_tree_path(old, path, BK_GENERATION_PATH, id);
	if ((status = bk_tree_get(old, path, &r->generation)) != BK_OK)
		return (status);
	bk_tree_path(old, path, BK_HISTORY_PATH, id);
	status = bk_tree_get(old, path, &r->history);
	return (status == BK_ENONODE ? BK_OK : status);
}

static enum bk_status
read_bookies(struct move *m)
{
	enum bk_status status =
	    bk_tree_list(&m->old->tree, "-bk/generations", &m->bookies);

	if (status != BK_OK)
		return (status);
	m->records = xcalloc(m->bookies.nchildren + 1, sizeof(*m->records));
	for (size_t i = 0; status == BK_OK && i < m->bookies.nchildren; i++)
		status = read_bookie(&m->old->tree, m->bookies.children[i],
		    &m->records[i]);
	return (status);
}

static enum bk_status
read_store_time(const struct bk_tree *tree, int64_t *created_ms)
{
	char path[BK_PATH_MAX + 1];
	enum bk_status status;
	struct bk_node node;

	bk_tree_path(tree, path, "/INSTANCEID");
	status = bk_tree_get(tree, path, &node);
	*created_ms = node.stat.created_ms;
	bk_node_fini(&node);
	return (status);
}

/* The second number of a history identifies its store. A history of any other store than
 * the old one shows a restore, which the bookie also infers if the node is missing. */
static enum bk_status
copy_history(const struct move *m, const char *id, struct bk_bytes history)
{
	char path[BK_PATH_MAX + 1], old[32];
	size_t len =
	    (size_t)snprintf(old, sizeof(old), " %" PRId64 " ", m->old_ms);
	const uint8_t *at =
	    history.len > 0 ? memchr(history.data, ' ', history.len) : NULL;
	size_t head = at != NULL ? (size_t)(at - history.data) : 0;
	enum bk_status status;
	struct bk_buf text = {0};

	if (at == NULL || history.len - head < len || memcmp(at, old, len) != 0)
		return (BK_OK);
	bk_tree_path(&m->new->tree, path, BK_HISTORY_PATH, id);
	xbuf_put(&text, history.data, head);
	xbuf_printf(&text, " %" PRId64 " ", m->new_ms);
	xbuf_put(&text, at + len, history.len - head - len);
	status = bk_tree_ensure(&m->new->tree, path, bk_buf_content(&text));
	bk_buf_fini(&text);
	return (status);
}

/* Show that the copy is no backup. The old store can no longer delete a ledger, so an
 * empty one has lost nothing if its bookies have their current files. The generations
 * prove that, and without them the bookies would put unmarked ledgers in limbo. The
 * histories prove that a ledger without metadata was deleted. */
static enum bk_status
confirm_copy(struct move *m)
{
	char path[BK_PATH_MAX + 1];
	enum bk_status status = BK_OK;

	for (size_t i = 0; status == BK_OK && i < m->bookies.nchildren; i++) {
		const char *id = m->bookies.children[i];

		bk_tree_path(&m->new->tree, path, BK_GENERATION_PATH, id);
		status = bk_tree_ensure(&m->new->tree, path,
		    m->records[i].generation.data);
		if (status == BK_OK)
			status =
			    copy_history(m, id, m->records[i].history.data);
	}
	for (size_t i = 0; status == BK_OK && i < m->nids; i++)
		status = restored_unmark(m->new, m->ids[i]);
	return (status);
}

/* Retire the old store, and add the records that a dump omits but a move must keep. */
static int
finish(struct move *m, const char *uri, int32_t version)
{
	enum bk_status status;
	int code;

	if ((status = read_bookies(m)) != BK_OK ||
	    (status = read_store_time(&m->old->tree, &m->old_ms)) != BK_OK ||
	    (status = read_store_time(&m->new->tree, &m->new_ms)) != BK_OK ||
	    (status = moved_nodes_copy(&m->old->tree, &m->new->tree)) != BK_OK)
		return (bk_runtime_fail(status,
		    "cannot copy the records that a dump omits"));
	if ((code = mark(m->old, uri, version)) == EX_OK &&
	    (status = confirm_copy(m)) != BK_OK)
		bk_log(BK_LOG_WARNING,
		    "cluster %s: cannot record that this is a move: %s; the move is "
		    "complete, but empty or recently deleted ledgers may be reported as lost",
		    uri, bk_status_brief(status));
	return (code);
}

static void
move_fini(struct move *m)
{
	for (size_t i = 0; m->records != NULL && i < m->bookies.nchildren;
	     i++) {
		bk_node_fini(&m->records[i].generation);
		bk_node_fini(&m->records[i].history);
	}
	free(m->records);
	bk_node_fini(&m->bookies);
	free(m->ids);
	bk_runtime_close(m->new);
}

int
moved_retire_store(struct bk_runtime *s, const char *uri, bool dry_run)
{
	const struct bk_runtime_config config = {.cluster = uri,
	    .auth_file = bk_common.auth_file};
	struct move m = {.old = s};
	int32_t version;
	int code;

	if (!s->local || strncasecmp(uri, "local:", 6) == 0 ||
	    strncasecmp(uri, "bk:", 3) == 0)
		bk_usage(
		    "moved applies to an embedded store, and its operand is "
		    "the new cluster in ZooKeeper");
	version = registry_version(s);
	if (bk_registry_count(s->registry) > 0) {
		bk_log(BK_LOG_ERROR,
		    "bookie %s still uses the embedded store; stop all writers, "
		    "hubs and bookies first",
		    bk_registry_at(s->registry, 0)->id);
		return (EX_NOPERM);
	}
	if ((code = bk_status_exit(bk_runtime_open(&config, &m.new))) ==
		EX_OK &&
	    (code = check_copy(&m, uri)) == EX_OK && !dry_run)
		code = finish(&m, uri, version);
	move_fini(&m);
	return (code);
}
