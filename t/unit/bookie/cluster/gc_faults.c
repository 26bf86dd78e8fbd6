/*
 * gc_faults.c - disturbs each metadata request of the garbage collection in
 * turn.
 *
 * The bookie stores one ledger of each kind that the collector tells apart. No
 * fault may make it remove a ledger that is needed, and the next collection must
 * remove all the others.
 *
 * The test includes the source, to report a restore at an exact moment.
 *
 * suite: slow
 * files: in memory
 */
#include "bk-bookied/cluster/collection/gc.c"
#include "t/lib/disk_fault.h"
#include "t/lib/fixtures/gc_world.h"
#include "t/lib/fixtures/meta_fault.h"
#include "t/lib/tap.h"

#include <sys/statvfs.h>

static _Atomic unsigned free_gib = 500;

/* Every disk has 1000 GiB. */
int
statvfs(const char *path, struct statvfs *out)
{
	(void)path;
	*out = (struct statvfs){.f_bsize = 4096,
	    .f_frsize = 4096,
	    .f_blocks = 1000 << 18,
	    .f_bfree = free_gib << 18,
	    .f_bavail = free_gib << 18};
	return (0);
}

/* The backup is older than the ledger LISTED and the bookie's history node. */
static void
restore_backup(void *arg)
{
	char path[BK_PATH_MAX + 1];
	struct world *w = arg;

	(void)bk_ledger_path(&w->tree, LISTED, path);
	mem_remove(w->meta, path);
	mem_remove(w->meta, "/ledgers-bk/history/" THIS_BOOKIE);
	history_reconnected(gc_history(w->gc));
}

static bool
run_once(enum meta_fault_kind kind, int n)
{
	struct world w;
	struct meta_fault fault = {.kind = kind,
	    .skip = n,
	    .start_rival = restore_backup,
	    .arg = &w};

	world_init(&w);
	meta_fault_arm(&fault, w.meta, w.tree.meta);
	run_collection(&w);
	fault.client = NULL;
	if (meta_fault_was_hit(&fault))
		run_collection(&w);
	is_int(count_stored(&w, 1, LAST_NEEDED), LAST_NEEDED,
	    "request %d: the needed ledgers are kept", n);
	if (kind != META_RIVAL || !meta_fault_was_hit(&fault))
		is_int(count_stored(&w, LAST_NEEDED + 1, LEDGERS), 0,
		    "request %d: the other ledgers are removed", n);
	world_fini(&w);
	return (meta_fault_was_hit(&fault));
}

static void
test_fault(enum meta_fault_kind kind, const char *name)
{
	int n = 0;

	tap_case("garbage collection keeps the needed ledgers despite %s",
	    name);
	while (run_once(kind, n))
		n++;
	ok(n > 20, "the collection makes many requests");
}

static void
test_failed_journal(void)
{
	struct world w;

	tap_case("garbage collection removes nothing after a journal failure");
	world_init(&w);
	disk_fault_arm(&(struct disk_fault){.op = DISK_SYNC,
	    .times = 1,
	    .error = EIO,
	    .file = "journal.0000000000000001"});
	(void)st_add(&w.f, LISTED, 1);
	ok(w.f.has_failed, "the journal has failed");
	run_collection(&w);
	is_int(gc_found(w.gc)->removed, 0, "no removal is reported");
	is_int(count_stored(&w, 1, LEDGERS), LEDGERS, "all ledgers remain");
	disk_fault_disarm();
	world_fini(&w);
}

/* Restore the metadata of DELETED while the collector checks that ledger's lock. */
static struct mem_plan
restore_at_lock(void *arg, const struct mem_call *call)
{
	char path[BK_PATH_MAX + 1], lock[32];
	struct world *w = arg;

	(void)snprintf(lock, sizeof(lock), "/locks/urL%010d", DELETED);
	if (strstr(call->path, lock) != NULL) {
		(void)bk_ledger_path(&w->tree, DELETED, path);
		mem_put(w->meta, path, "corrupt");
		on_suspected(w->gc);
	}
	return ((struct mem_plan){0});
}

static void
test_late_restore(void)
{
	struct world w;

	tap_case(
	    "a restore during the last check before a removal prevents it");
	world_init(&w);
	mem_store_plan(w.meta, restore_at_lock, &w);
	run_collection(&w);
	is_int(count_stored(&w, DELETED, DELETED), 1, "the ledger is kept");
	world_fini(&w);
}

/* Hold back the first request. */
static struct mem_plan
stall(void *is_stalled, const struct mem_call *call)
{
	(void)call;
	*(bool *)is_stalled = true;
	return ((struct mem_plan){.request_delay = LIMIT});
}

static void
start_collector(void *gc)
{
	is_int(gc_start(gc), BK_ECANCELED, "a start is cancelled too");
}

static void
test_stop(void)
{
	bool is_stalled = false, done = false;
	struct bk_fiber *starter = NULL;
	struct world w;

	tap_case(
	    "a collector that stops during its first check removes nothing");
	world_init(&w);
	run_collection(&w);
	require(st_add(&w.f, LEDGERS + 1, 0));
	mem_store_plan(w.meta, stall, &is_stalled);
	gc_run(w.gc, on_collected, &done);
	ok(bk_loop_run_until(w.f.loop, &is_stalled, bk_clock_now() + LIMIT),
	    "a pass waits for the metadata store");
	bk_fiber_cancel(&w.gc->fiber);
	require(
	    bk_fiber_run(w.tree.meta->env, &starter, start_collector, w.gc));
	bk_fiber_cancel(&starter);
	ok(!done && w.gc->fiber == NULL, "no pass has ended or runs");
	is_int(count_stored(&w, LEDGERS + 1, LEDGERS + 1), 1,
	    "an unlisted ledger is kept");
	world_fini(&w);
}

static void
test_many_ledgers(void)
{
	struct world w;
	struct gc g;

	tap_case("very many ledgers delay a pass only while space is ample");
	world_init(&w);
	g = (struct gc){.config = w.gc->config,
	    .interval = GC_INTERVAL,
	    .may_hurry = true,
	    .nledgers = 1000000,
	    .nempty = 1000,
	    .ended = bk_clock_now() - GC_INTERVAL};
	g.began = g.ended - 60 * BK_SECOND;
	ok(time_left(&g) > 0, "a half-empty disk waits");
	free_gib = 100;
	is_int(time_left(&g), 0, "a nearly full disk does not");
	world_fini(&w);
}

int
main(void)
{
	disk_fault_watch();
	test_fault(META_REFUSE_ONE, meta_fault_name(META_REFUSE_ONE));
	test_fault(META_RIVAL, "a restore from a backup");
	test_failed_journal();
	test_late_restore();
	test_stop();
	test_many_ledgers();
	return (tap_done());
}
