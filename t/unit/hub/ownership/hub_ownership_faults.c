/*
 * hub_ownership_faults.c - interrupts a hub's scan for orphaned ledgers, and its
 * reading of the metadata store's clock after it has claimed a shard.
 */
#include "hub-relay/ownership/ownership_impl.h"
#include "hub-relay/persistence/ledger.h"
#include "meta/ledger/tree.h"
#include "t/lib/fixtures/hub_world.h"

#define HOUR_MS 3600000

static struct world world;
static struct ownership *owner;
static char refused_path[BK_PATH_MAX + 1];
static enum bk_status clock_status;

static void
own_shard(void)
{
	owner = sim_checked(calloc(1, sizeof(*owner) + sizeof(struct slot)));
	owner->hub = &world.hub.hub;
	owner->tree = &world.hub.runtime->tree;
	owner->slots[0].state = SLOT_OURS;
	owner->slots[0].shard = world.hub.shard;
	owner->hub->counters.taken = 1;
}

static void
end(void)
{
	world_end(&world);
	free(owner);
}

static struct mem_plan
refuse_path(void *arg, const struct mem_call *call)
{
	const enum bk_status *status = arg;

	return ((struct mem_plan){.refuse = call->path != NULL &&
		    strcmp(call->path, refused_path) == 0 ?
		(status != NULL ? *status : BK_ESTORE) :
		BK_OK});
}

/* Create a ledger for the shard without listing it there. */
static int64_t
create_unlisted(void)
{
	static const struct bk_writer_events events;
	struct bk_writer *w;
	int64_t id;

	if (ledger_create(&world.hub.runtime->client,
		shard_claim(world.hub.shard), 0, &events, NULL, &w) != BK_OK)
		abort();
	id = bk_writer_ledger(w);
	bk_writer_free(w);
	return (id);
}

static bool
exists(int64_t ledger_id)
{
	struct bk_ledger_meta m;
	int32_t version;

	if (!sim_cluster_metadata(world.c, ledger_id, &m, &version))
		return (false);
	bk_ledger_meta_fini(&m);
	return (true);
}

static void
tick_for(int seconds)
{
	while (seconds-- > 0) {
		orphans_tick(owner);
		rig_advance(&world.hub, BK_SECOND);
	}
}

static void
test_orphan_scan(void)
{
	int64_t orphan, current;

	tap_case("a scan for orphans is repeated if a ledger cannot be read");
	world_begin(&world);
	orphan = create_unlisted();
	take_over(&world);
	current = create_unlisted();
	own_shard();
	(void)bk_ledger_path(owner->tree, orphan, refused_path);
	mem_store_plan(world.c->store, refuse_path, NULL);
	tick_for(60);
	ok(exists(orphan), "the unreadable ledger is kept");
	mem_store_plan(world.c->store, NULL, NULL);
	tick_for(660);
	ok(!exists(orphan), "the next scan deletes it");
	ok(exists(current), "the current owner's ledger is kept");
	end();
}

/* The clock before the claim differs from the claim's by an hour, so the hub must
 * read it again. */
static void
set_jumps(void *arg)
{
	struct claim *claim = (struct claim *)shard_claim(world.hub.shard);
	const struct bk_age_clock before = {.offset_ms =
						claim_clock_offset(claim) +
		HOUR_MS,
	    .timeline = {.offset_ms = HOUR_MS}};

	(void)arg;
	clock_status = store_clock_set_jumps(owner, &before, claim);
}

static void
test_clock_reading(void)
{
	struct bk_fiber *fiber = NULL;

	tap_case("a claim fails if its reading of the clock is cancelled");
	world_begin(&world);
	own_shard();
	if (bk_fiber_fork(world.hub.runtime->env, &fiber, set_jumps, NULL) !=
	    BK_OK)
		abort();
	ok(fiber != NULL, "the hub waits for the metadata store");
	bk_fiber_cancel(&fiber);
	is_int(clock_status, BK_ECANCELED, "the cancellation is reported");
	is_int(owner->hub->timeline.offset_ms, 0,
	    "the hub's jumps are unchanged");

	tap_case("a claim fails if its reading of the clock is lost");
	bk_tree_path(owner->tree, refused_path, "-bk/names");
	mem_store_plan(world.c->store, refuse_path, NULL);
	set_jumps(NULL);
	is_int(clock_status, BK_ESTORE, "the hub must claim the shard again");

	tap_case(
	    "a claim uses the earlier reading if the store refuses another");
	mem_store_plan(world.c->store, refuse_path,
	    &(enum bk_status){BK_EACCESS});
	set_jumps(NULL);
	is_int(clock_status, BK_OK, "the claim succeeds");
	is_int(owner->hub->timeline.offset_ms, HOUR_MS,
	    "the hub has the jump of the earlier reading");
	end();
}

int
main(void)
{
	test_orphan_scan();
	test_clock_reading();
	return (tap_done());
}
