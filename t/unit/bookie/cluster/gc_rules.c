/*
 * gc_rules.c - tests each condition under which garbage collection keeps a
 * ledger. The test includes the source, to run one pass at a time.
 *
 * files: in memory
 */
#include "bk-bookied/cluster/collection/gc.c"
#include "bk-bookied/cluster/history/history_format.h"
#include "client/core/lost.h"
#include "t/lib/fixtures/gc_world.h"
#include "t/lib/tap.h"

#define MAX_WAIT_MS 60000
#define HISTORY_NODE "/ledgers-bk/history/" THIS_BOOKIE
#define REGISTRATION "/ledgers/available/" OTHER_BOOKIE

static struct world w;

/* Something that happens just before the first request that matches. */
static struct {
	const char *op, *path;
	void (*happen)(void);
	enum bk_status refusal;
	const char *previous_op,
	    *op_before; /* The latter precedes the match. */
} trigger;

static bool
ends_with(const char *text, const char *end)
{
	size_t n = strlen(text), m = strlen(end);

	return (n >= m && strcmp(text + n - m, end) == 0);
}

static struct mem_plan
plan(void *arg, const struct mem_call *call)
{
	bool matches = trigger.op != NULL && call->client == w.tree.meta &&
	    strcmp(call->op, trigger.op) == 0 &&
	    ends_with(call->path, trigger.path);

	(void)arg;
	if (!matches) {
		trigger.previous_op =
		    strcmp(call->path, "/ledgers") == 0 ? call->op : "other";
		return ((struct mem_plan){0});
	}
	trigger.op = NULL;
	trigger.op_before = trigger.previous_op;
	if (trigger.happen != NULL)
		trigger.happen();
	return ((struct mem_plan){.refuse = trigger.refusal});
}

static void
on_request(const char *op, const char *path, void (*happen)(void))
{
	trigger.op = op;
	trigger.path = path;
	trigger.happen = happen;
	trigger.refusal = BK_OK;
	trigger.op_before = NULL;
	mem_store_plan(w.meta, plan, NULL);
}

static const char *
path_of(int64_t id)
{
	static char path[BK_PATH_MAX + 1];

	(void)bk_ledger_path(&w.tree, id, path);
	return (path);
}

static const char *
lock_of(int64_t id)
{
	static char path[32];

	(void)snprintf(path, sizeof(path), "/locks/urL%010d", (int)id);
	return (path);
}

static void
run_passes(int n)
{
	while (n-- > 0)
		(void)run_pass(w.gc);
}

static bool
read_node(const char *path, struct bk_bytes *data)
{
	struct bk_node_stat stat;

	return (mem_get(w.meta, path, data, &stat));
}

static bool
is_history_current(void)
{
	struct history_node node;
	struct bk_bytes data;

	return (read_node(HISTORY_NODE, &data) &&
	    history_node_decode(data, &node) && node.highest == LEDGERS &&
	    node.sequence > 1);
}

static void
begin(const char *name)
{
	tap_case("%s", name);
	world_init(&w);
	bk_fiber_cancel(&w.gc->fiber);
	for (int i = 0; i < MAX_WAIT_MS && !is_history_current(); i++) {
		history_touch(w.gc->history);
		st_run_for(&w.f, BK_MS);
	}
	ok(is_history_current(), "the history is recorded");
	require(history_check(w.gc->history));
}

static bool
is_kept(int64_t id)
{
	return (count_stored(&w, id, id) == 1);
}

static void
end_kept(int64_t id)
{
	run_passes(3);
	ok(is_kept(id), "the ledger is kept");
	world_fini(&w);
}

static void
test_kinds(void)
{
	begin("garbage collection removes only what two passes find unneeded");
	run_passes(1);
	ok(is_kept(DELETED), "one pass keeps a deleted ledger");
	ok(is_kept(SURPLUS), "one pass keeps a surplus copy");
	run_passes(2);
	ok(is_kept(LISTED), "a listed ledger is kept");
	ok(is_kept(CORRUPT), "a ledger with corrupt metadata is kept");
	ok(is_kept(MARKED), "an under-replicated ledger is kept");
	ok(is_kept(LOCKED), "a locked ledger is kept");
	ok(is_kept(IN_SHARD), "a hub's ledger is kept");
	ok(is_kept(IN_LOG), "a named log's ledger is kept");
	is_int(count_stored(&w, LAST_NEEDED + 1, LEDGERS), 0,
	    "the other ledgers are removed");
	world_fini(&w);
}

static void
test_syncs(void)
{
	begin(
	    "garbage collection syncs with the metadata store before it reads");
	on_request("get", "/INSTANCEID", NULL);
	run_passes(1);
	is_str(trigger.op_before, "sync", "the check for a restore syncs");
	world_fini(&w);
	world_init(&w);
	on_request("get", path_of(LISTED), NULL);
	run_collection(&w);
	is_str(trigger.op_before, "sync", "the pass syncs");
	world_fini(&w);

	begin(
	    "garbage collection removes nothing if the metadata store is damaged");
	run_passes(1);
	on_request("sync", "/", NULL);
	trigger.refusal = BK_EBADMETA;
	run_passes(1);
	ok(is_kept(DELETED), "the ledger is kept");
	world_fini(&w);
}

static void
test_errors(void)
{
	char forced[32];

	begin("a ledger is kept if its metadata cannot be fetched");
	for (int i = 0; i < 3; i++) {
		on_request("get", path_of(LISTED), NULL);
		trigger.refusal = BK_ESYS;
		run_passes(1);
	}
	ok(is_kept(LISTED), "the ledger is kept");
	world_fini(&w);

	begin("a ledger is kept if the named logs cannot be listed");
	run_passes(1);
	on_request("children", "/names", NULL);
	trigger.refusal = BK_ESYS;
	end_kept(IN_LOG);

	begin("a ledger is kept if its lock cannot be read");
	run_passes(1);
	on_request("exists", lock_of(LOCKED), NULL);
	trigger.refusal = BK_ESYS;
	end_kept(LOCKED);

	begin("a used ledger is kept if its forced deletion cannot be read");
	run_passes(1);
	(void)snprintf(forced, sizeof(forced), "/forced/%d", IN_LOG);
	on_request("exists", forced, NULL);
	trigger.refusal = BK_ESYS;
	end_kept(IN_LOG);
}

static int64_t
later_date(void *arg)
{
	(void)arg;
	return (INT64_C(1) << 50);
}

static void
restart_collector(void)
{
	struct history_config config = w.gc->config;

	require(history_check(w.gc->history));
	gc_free(w.gc);
	if ((w.gc = gc_open(&config)) == NULL)
		err(1, "gc");
}

static void
lose_history(void)
{
	mem_remove(w.meta, HISTORY_NODE);
}

static void
report_restore(void)
{
	on_suspected(w.gc);
}

static void
test_restores(void)
{
	struct history_node old = {0};
	char text[HISTORY_TEXT_SIZE];
	struct bk_bytes data;

	begin("a missing history node stops the removal of ledgers");
	lose_history();
	run_passes(3);
	ok(is_kept(DELETED), "the ledger is kept");
	ok(is_kept(SURPLUS), "a surplus copy is kept");
	restart_collector();
	run_passes(3);
	ok(is_kept(DELETED), "a restart does not forget the restore");
	world_fini(&w);

	begin("a confirmation applies only to the passes that it requests");
	lose_history();
	run_passes(1);
	gc_confirm(w.gc);
	end_kept(DELETED);

	begin("a reloaded dump stops the removal of ledgers");
	mem_store_clock(w.meta, later_date, NULL);
	mem_remove(w.meta, "/ledgers/INSTANCEID");
	require(bk_node_create_path(w.other.meta, "/ledgers/INSTANCEID",
	    bk_text_bytes(w.instance_id), BK_NODE_PERSISTENT, NULL));
	end_kept(DELETED);

	begin("an older history node stops the removal of ledgers");
	ok(read_node(HISTORY_NODE, &data) && history_node_decode(data, &old),
	    "the node exists");
	old.sequence--;
	history_node_encode(&old, text);
	mem_put(w.meta, HISTORY_NODE, text);
	end_kept(DELETED);

	begin("an update of the history node does not hide a restore");
	mem_put(w.meta, HISTORY_NODE, text);
	history_touch(w.gc->history);
	on_request("set", HISTORY_NODE, NULL);
	for (int i = 0; i < MAX_WAIT_MS && trigger.op != NULL; i++)
		st_run_for(&w.f, BK_MS);
	ok(trigger.op == NULL, "the bookie tries to update the node");
	end_kept(DELETED);

	begin("another cluster's metadata store stops the removal of ledgers");
	mem_put(w.meta, "/ledgers/INSTANCEID", "another");
	end_kept(DELETED);

	begin("a restore during a pass stops the removal of ledgers");
	run_passes(1);
	on_request("get", path_of(LISTED), lose_history);
	end_kept(DELETED);

	begin("a restore during the last check stops the removal of a ledger");
	run_passes(1);
	on_request("exists", lock_of(DELETED), report_restore);
	run_passes(1);
	ok(is_kept(DELETED), "the ledger is kept");
	world_fini(&w);
}

static struct bk_bytes listed; /* Metadata that lists this bookie. */

static void
list_this_bookie(void)
{
	bk_meta_set(w.other.meta, path_of(SURPLUS), listed, BK_ANY_VERSION,
	    bk_meta_ignore, NULL);
}

static void
add_by_repair(void)
{
	uint8_t entry[132];
	struct store_add add = {.master_key = st_key,
	    .recovery = true,
	    .entry = {entry, st_entry(entry, SURPLUS, 1, 0, 100, 0)}};
	uint64_t position;

	is_int(store_add(w.f.store, &add, &position), BK_OK, "a repair adds");
}

/* Call surplus_free() as the second pass does, and check that the copy is kept. */
static void
end_surplus_kept(void)
{
	bool freed;

	(void)surplus_free(&w.gc->config, SURPLUS, bk_clock_now(),
	    &w.gc->is_outdated, &freed);
	ok(!freed && is_kept(SURPLUS), "the copy is kept");
	world_fini(&w);
}

static void
replace_surplus(const char *key)
{
	mem_remove(w.meta, path_of(SURPLUS));
	put_closed_ledger(&w.other, SURPLUS, OTHER_BOOKIE,
	    (const char *const[]){key, NULL});
}

static void
test_surplus(void)
{
	begin("a surplus copy is kept while its ledger's bookie is down");
	mem_remove(w.meta, REGISTRATION);
	end_surplus_kept();

	begin("a surplus copy is kept if entries were given up");
	replace_surplus(BK_LOST_KEY);
	end_surplus_kept();

	begin("a surplus copy is kept if its ledger's end was given up");
	replace_surplus(BK_LOST_END_KEY);
	end_surplus_kept();

	begin("a surplus copy of an open ledger is kept");
	mem_remove(w.meta, path_of(SURPLUS));
	put_open_ledger(&w.other, SURPLUS, OTHER_BOOKIE);
	end_surplus_kept();

	begin("a surplus copy is kept while a repair has its lock");
	require(bk_underrep_lock(&w.other, SURPLUS, "repair"));
	end_surplus_kept();

	begin("a surplus copy is kept if a sync shows that it is listed again");
	ok(read_node(path_of(LISTED), &listed), "a ledger is listed");
	mem_put(w.meta, "/ledgers/available/" THIS_BOOKIE, "");
	on_request("sync", "/ledgers", list_this_bookie);
	end_surplus_kept();

	begin("a surplus copy is kept if a repair adds to it");
	on_request("create", lock_of(SURPLUS), add_by_repair);
	end_surplus_kept();

	begin("a surplus copy is kept after a restore during the last check");
	on_request("create", lock_of(SURPLUS), report_restore);
	end_surplus_kept();
}

int
main(void)
{
	test_kinds();
	test_syncs();
	test_errors();
	test_restores();
	test_surplus();
	return (tap_done());
}
