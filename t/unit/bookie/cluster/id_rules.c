/* id_rules.c - tests that two processes never serve under one bookie id. */
#include "base/log/log.h"
#include "bk-bookied/cluster/identity/id_lock.h"
#include "bk-bookied/cluster/identity/predecessor.h"
#include "meta/bookie/registry.h"
#include "meta/ledger/tree.h"
#include "meta/store/node.h"
#include "t/lib/fixtures/mem_fixture.h"
#include "t/lib/tap.h"

#include <err.h>

static struct fixture f;
static char record[BK_PATH_MAX + 1];
static struct id_lock_config config;
static const char
    *rival_op; /* Another process takes the id before this request. */
static const char *first_op;

static void
drop_line(void *arg, enum bk_severity severity, const char *line)
{
	(void)arg, (void)severity, (void)line;
}

static struct mem_plan
plan(void *arg, const struct mem_call *call)
{
	(void)arg;
	if (first_op == NULL)
		first_op = call->op;
	if (rival_op != NULL && strcmp(call->op, rival_op) == 0) {
		rival_op = NULL;
		mem_put(f.store, record, "9 0 rival");
	}
	return ((struct mem_plan){0});
}

static void
begin(const char *name)
{
	tap_case("%s", name);
	fixture_init(&f);
	config = (struct id_lock_config){.tree = &f.tree,
	    .bookie_id = "b1",
	    .owner = "self",
	    .lost = fixture_on_done,
	    .arg = &f};
	generation_path(&f.tree, "b1", record);
	mem_put(f.store, record, "5 0 earlier");
	mem_store_plan(f.store, plan, NULL);
	first_op = NULL;
	is_int(generation_read(&f.tree, "b1", &config.found), BK_OK,
	    "the record is read");
}

static void
test_lock(void)
{
	struct generation g;
	struct id_lock *lock;

	begin("a bookie records its position, and stops if its id is taken");
	is_str(first_op, "sync", "the read of the record follows a sync");
	if ((lock = id_lock_new(&config)) == NULL)
		err(1, "lock");
	id_lock_synced(lock, 7);
	is_int(id_lock_flush(lock), BK_OK, "the bookie has the id");
	is_int(generation_read(&f.tree, "b1", &g), BK_OK, "the record is read");
	is_int(g.position, 7, "it has the synced position");
	ok(!f.done, "the bookie serves");
	rival_op = "set";
	id_lock_synced(lock, 8);
	is_int(id_lock_flush(lock), BK_OK,
	    "an update races with another process");
	ok(f.done && f.status == BK_ECONFIG, "the bookie stops");
	is_int(generation_read(&f.tree, "b1", &g), BK_OK, "the record is read");
	ok(g.number > 9,
	    "the other process is outdated by the unrecorded batch");
	id_lock_free(lock);
	fixture_fini(&f);
}

static void
await_predecessor(void *arg)
{
	fixture_on_done(arg, predecessor_await(&config, "/", 5));
}

static void
test_predecessor(const char *response, enum bk_status want)
{
	char running[BK_PATH_MAX + 1];
	struct bk_fiber *fiber = NULL;
	struct bk_tree earlier = fixture_tree(&f);

	bk_tree_path(&f.tree, running, BK_RUNNING_PATH, "b1");
	is_int(bk_node_create_path(earlier.meta, running, (struct bk_bytes){0},
		   BK_NODE_EPHEMERAL, NULL),
	    BK_OK, "the earlier process has a session");
	is_int(bk_fiber_start(f.tree.meta->env, &fiber, await_predecessor, &f),
	    BK_OK, "another process starts");
	mem_store_run_for(f.store, BK_SECOND);
	ok(!f.done, "it waits while that session lasts");
	if (response != NULL)
		mem_put(f.store, record, response);
	else
		mem_client_time_out(earlier.meta);
	mem_store_run_for(f.store, BK_SECOND);
	ok(f.done && f.status == want, "it then %s",
	    want == BK_OK ? "takes the id" : "gives up");
	bk_fiber_cancel(&fiber);
	bk_meta_close(earlier.meta);
	fixture_fini(&f);
}

int
main(void)
{
	bk_log_to(drop_line, NULL);
	test_lock();
	begin("a bookie takes its id when the earlier session ends");
	test_predecessor(NULL, BK_OK);
	begin("a bookie leaves its id to a process that responds");
	test_predecessor("5 0 earlier", BK_ECONFIG);
	begin("a bookie leaves its id to a process that writes");
	test_predecessor("5 1 earlier ?", BK_ECONFIG);
	return (tap_done());
}
