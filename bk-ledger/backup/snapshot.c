/*
 * snapshot.c - takes and copies snapshots of named logs and hub shards.
 *
 * A snapshot is an owner's list of ledgers with the end of each. The list is read first,
 * because a hub stores a checkpoint before it records the checkpoint's position. The ends
 * are then measured from the newest ledger to the oldest. A ledger is complete before its
 * successor gets an entry, so this order leaves no hole.
 *
 * Bookies keep a deleted ledger for a while, which is normally enough to copy it. If it is
 * not, the next round takes a new snapshot and pins its ledgers with their repair locks,
 * which keep bookies from collecting them.
 * The rate of deletions then no longer matters, unless a lock is refused or lost.
 */
#include "bk-ledger/backup/snapshot.h"

#include "bk-ledger/backup/owner.h"

#include "base/log/log.h"
#include "base/xalloc.h"
#include "meta/hub/hub_tree.h"
#include "meta/store/undecodable.h"

#include <inttypes.h>
#include <stdlib.h>
#include <sysexits.h>

#define ROUNDS 5
/* The maximum number of attempts at a snapshot. An attempt fails if a ledger is
 * deleted. */
#define READ_TRIES 50
#define SNAPSHOT_WIDTH 64
#define LOAD_WIDTH 8
/* The time within which the snapshots of all shards should be taken. */
#define WINDOW (5 * BK_SECOND)

struct snapshot {
	struct group *group;
	struct ledger_owner owner;
	/* Why the owner's nodes cannot be decoded, or BK_OK. */
	enum bk_status fault;
};

/* The owners whose snapshots are taken together: all shards, or one log. */
struct group {
	struct catalog *c;
	struct snapshot *snapshots;
	size_t n;
	bool pins;
};

static const char *
kind_of(const struct ledger_owner *o)
{
	return (o->is_shard ? "hub shard" : "log");
}

/* Record that the backup lacks the nodes of `what`. */
static void
put_undecodable(struct catalog *c, const char *what, enum bk_status fault)
{
	manifest_put_gap(&c->manifest, what,
	    bk_text_bytes(fault == BK_ENEWER ?
		    "its metadata has a newer format, and is left out" :
		    "its metadata is invalid, and is left out"));
}

/* The functions below take a snapshot. */

static enum bk_status
load_ledger(void *arg, size_t i)
{
	const struct snapshot *s = arg;
	struct catalog *c = s->group->c;
	int64_t id = s->owner.ledgers[i];
	struct catalog_item *item = catalog_find(c, id);
	enum bk_status status;

	/* An owner drops a ledger before deleting it. If the ledger was missing before the list
	 * was read, a user has forced its deletion, and reading again would not help. */
	if (item != NULL && item->state == ITEM_DELETED)
		return (BK_OK);
	if ((status = catalog_load(c, id)) == BK_OK && s->group->pins)
		catalog_pin(c, catalog_find(c, id));
	return (catalog_report(c, id, status));
}

static enum bk_status
try_snapshot(struct snapshot *s)
{
	struct catalog *c = s->group->c;
	struct ledger_owner *o = &s->owner;
	enum bk_status status = ledger_owner_read(o, &c->s->tree);

	s->fault = bk_is_undecodable(status) ? status : BK_OK;
	if (s->fault != BK_OK) {
		ledger_owner_fini(o);
		return (BK_OK);
	}
	if (status == BK_OK)
		status = bk_fiber_each(c->s->env, o->nledgers, LOAD_WIDTH,
		    load_ledger, s);
	for (size_t i = o->nledgers; status == BK_OK && i-- > 0;)
		status = catalog_report(c, o->ledgers[i],
		    catalog_measure(c, catalog_find(c, o->ledgers[i])));
	return (status == BK_EVERSION ? BK_ENOLEDGER : status);
}

static void
unpin_all(const struct snapshot *s)
{
	for (size_t i = 0; i < s->owner.nledgers; i++)
		catalog_unpin(s->group->c, s->owner.ledgers[i]);
}

static enum bk_status
take_snapshot(void *arg, size_t i)
{
	struct group *g = arg;
	struct snapshot *s = &g->snapshots[i];
	enum bk_status status = BK_ENOLEDGER;

	for (int tries = 0; status == BK_ENOLEDGER && tries < READ_TRIES;
	     tries++) {
		unpin_all(s);
		status = try_snapshot(s);
	}
	if (status == BK_OK || status == BK_ENOLEDGER || status == BK_ECANCELED)
		return (status);
	return (directory_fail(g->c->dir, bk_status_exit(status),
	    "no backup was made, because %s %s cannot be read: %s",
	    kind_of(&s->owner), s->owner.name, bk_status_text(status)));
}

/* A job that moves to another shard between two snapshots can be in neither, so slow
 * snapshots are taken again. */
static enum bk_status
take_snapshots(struct group *g)
{
	struct bk_env *env = g->c->s->env;
	int64_t took = 0;

	for (int tries = 0; tries < 2; tries++) {
		int64_t began = bk_now(env);
		enum bk_status status =
		    bk_fiber_each(env, g->n, SNAPSHOT_WIDTH, take_snapshot, g);

		took = bk_now(env) - began;
		if (status != BK_OK || g->n == 1 || took <= WINDOW)
			return (status);
	}
	bk_log(BK_LOG_WARNING,
	    "%s: the cluster is slow, so the topics were saved up to %" PRId64
	    " seconds apart; a job that moved between topics in that time can be missing",
	    g->c->dir->path, took / BK_SECOND + 1);
	return (BK_OK);
}

/* The functions below copy the snapshots. */

static enum bk_status
copy_snapshot(void *arg, size_t index)
{
	const struct group *g = arg;
	const struct ledger_owner *o = &g->snapshots[index].owner;
	enum bk_status status = BK_OK;

	for (size_t i = 0; status == BK_OK && i < o->nledgers; i++) {
		int64_t id = o->ledgers[i];

		status = catalog_report(g->c, id,
		    catalog_copy(g->c, catalog_find(g->c, id)));
		catalog_unpin(g->c, id);
	}
	return (status);
}

static void
put_owner(struct catalog *c, const struct snapshot *s)
{
	const struct ledger_owner *o = &s->owner;
	char what[OWNER_SIZE];

	if (s->fault != BK_OK) {
		(void)snprintf(what, sizeof(what), "%s %s", kind_of(o),
		    o->name);
		put_undecodable(c, what, s->fault);
		c->lacks_shard |= o->is_shard;
	}
	for (size_t i = 0; i < o->nodes.n; i++)
		manifest_put(&c->manifest, o->nodes.records[i]);
	for (size_t i = 0; i < o->nledgers; i++) {
		struct catalog_item *item = catalog_find(c, o->ledgers[i]);

		if (item->state == ITEM_DELETED)
			bk_log(BK_LOG_WARNING,
			    "%s %s lists ledger %" PRId64
			    ", which was deleted; the backup has the same gap",
			    kind_of(o), o->name, item->id);
		catalog_put(c, item);
	}
}

static enum bk_status
run_rounds(struct group *g)
{
	struct catalog *c = g->c;

	for (int round = 0; round < ROUNDS; round++) {
		enum bk_status status = take_snapshots(g);

		if (status == BK_OK)
			status = bk_fiber_each(c->s->env, g->n, COPY_WIDTH,
			    copy_snapshot, g);
		if (status != BK_ENOLEDGER)
			return (status);
		bk_log(BK_LOG_INFO,
		    "a ledger was deleted before it was copied; taking a new snapshot");
		g->pins = true;
	}
	return (directory_fail(c->dir, EX_TEMPFAIL,
	    "no backup was made, because the ledgers of %s kept being deleted before they were copied; run the command again",
	    g->snapshots->owner.is_shard ? "the hubs" :
					   g->snapshots->owner.name));
}

static enum bk_status
save_group(struct catalog *c, const char *const *names, size_t n,
    bool are_shards)
{
	struct group g = {c, xcalloc(n + 1, sizeof(struct snapshot)), n, false};
	enum bk_status status;

	for (size_t i = 0; i < n; i++)
		g.snapshots[i] = (struct snapshot){.group = &g,
		    .owner = {.name = names[i], .is_shard = are_shards}};
	status = run_rounds(&g);
	for (size_t i = 0; i < n; i++) {
		if (status == BK_OK)
			put_owner(c, &g.snapshots[i]);
		ledger_owner_fini(&g.snapshots[i].owner);
	}
	free(g.snapshots);
	return (status);
}

enum bk_status
snapshot_save_shards(struct catalog *c)
{
	const struct bk_tree *t = &c->s->tree;
	struct bk_node region, shards = {0};
	char path[BK_PATH_MAX + 1];
	enum bk_status status;

	(void)bk_region_path(t, path);
	if ((status = bk_tree_get(t, path, &region)) == BK_OK)
		status = bk_region_decode(region.data, &(struct bk_region){0});
	if (status == BK_OK)
		manifest_put(&c->manifest,
		    &(struct manifest_record){"region", "-", 0, region.data});
	else if (bk_is_undecodable(status))
		put_undecodable(c, "the hubs' region", status);
	if (status == BK_OK || status == BK_ENONODE ||
	    bk_is_undecodable(status))
		status = bk_tree_list(t, "-bk/shards", &shards);
	if (status == BK_OK)
		status = save_group(c, shards.children, shards.nchildren, true);
	bk_node_fini(&region);
	bk_node_fini(&shards);
	return (status);
}

struct log_list {
	struct catalog *c;
	struct bk_node names;
};

static enum bk_status
save_log(void *arg, size_t i)
{
	const struct log_list *logs = arg;

	return (save_group(logs->c, &logs->names.children[i], 1, false));
}

enum bk_status
snapshot_save_logs(struct catalog *c)
{
	struct log_list logs = {.c = c};
	enum bk_status status =
	    bk_tree_list(&c->s->tree, "-bk/names", &logs.names);

	if (status == BK_OK)
		status = bk_fiber_each(c->s->env, logs.names.nchildren,
		    COPY_WIDTH, save_log, &logs);
	bk_node_fini(&logs.names);
	return (status);
}
