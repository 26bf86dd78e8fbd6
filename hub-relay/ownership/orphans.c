/*
 * orphans.c - deletes the ledgers that earlier owners of this hub's shards left
 * behind.
 *
 * An owner creates a ledger before it lists the ledger in the shard's metadata,
 * and deletes a ledger after removing it from that list. If the owner stops
 * between two such steps, it leaves an orphan: a ledger that no shard lists.
 * After acquiring shards, a hub therefore checks all ledgers of the cluster,
 * one at a time.
 */
#include "hub-relay/ownership/ownership_impl.h"
#include "hub-relay/persistence/ledger.h"
#include "meta/ledger/all_ledgers.h"

#include <stdlib.h>

/* Seconds to wait after acquiring a shard before scanning for orphaned ledgers.
 * The delay lets one scan cover all shards that are taken over together. */
#define SETTLE_TICKS 10
#define REPEAT_TICKS 600 /* minimum seconds between two scans */

static bool
is_orphan(const struct ownership *o, int64_t id, const struct bk_ledger_meta *m)
{
	int64_t shard = ledger_shard(m);
	const struct claim *claim;

	if (shard < 0 || shard >= o->hub->region.nshards ||
	    o->slots[shard].state != SLOT_OURS)
		return (false);
	claim = shard_claim(o->slots[shard].shard);
	return (claim != NULL && ledger_is_orphan(claim, id, m));
}

static enum bk_status
delete_if_orphan(struct ownership *o, int64_t id)
{
	struct bk_ledger_meta m;
	enum bk_status status =
	    bk_ledger_read(o->tree, id, BK_NO_WATCH, &m, NULL);
	bool orphan = status == BK_OK && is_orphan(o, id, &m);

	bk_ledger_meta_fini(&m);
	if (orphan)
		return (bk_ledger_remove(o->tree, id));
	if (bk_response_lost(status) || status == BK_ENOMEM ||
	    status == BK_ECANCELED)
		return (status);
	return (BK_OK);
}

static void
scan(void *arg)
{
	struct ownership *o = arg;
	int64_t *ids;
	size_t n;
	enum bk_status status = bk_all_ledgers(o->tree, &ids, &n);

	while (status == BK_OK && n > 0)
		status = delete_if_orphan(o, ids[--n]);
	free(ids);
	o->orphans.wait = REPEAT_TICKS;
	if (status != BK_OK)
		/* Forget that any scan took place, so that orphans_tick() starts
		 * another. */
		o->orphans.scanned = 0;
}

void
orphans_scan(struct ownership *o)
{
	struct orphan_scan *q = &o->orphans;

	if (q->fiber == NULL && q->scanned != o->hub->counters.taken &&
	    bk_fiber_start(o->hub->runtime->env, &q->fiber, scan, o) == BK_OK)
		q->scanned = o->hub->counters.taken;
}

void
orphans_tick(struct ownership *o)
{
	struct orphan_scan *q = &o->orphans;

	if (q->taken != o->hub->counters.taken && q->wait < SETTLE_TICKS)
		q->wait = SETTLE_TICKS;
	q->taken = o->hub->counters.taken;
	if (q->wait > 0)
		q->wait--;
	else
		orphans_scan(o);
}
