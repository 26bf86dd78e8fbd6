/*
 * loss_rules.c - tests what a bookie concludes from the metadata after a loss: which
 * ledgers enter and leave limbo, which damaged entries it needs, and which ids were
 * reused.
 *
 * files: in memory
 */
#include "bk-bookied/cluster/collection/damage_review.h"
#include "bk-bookied/cluster/history/history_format.h"
#include "bk-bookied/cluster/history/id_check.h"
#include "bk-bookied/cluster/history/reused_ids.h"
#include "bk-bookied/cluster/limbo/limbo_repair.h"
#include "bk-bookied/cluster/limbo/limbo_search.h"
#include "client/name/named_log.h"
#include "meta/ledger/tree.h"
#include "t/lib/fixtures/gc_world.h"
#include "t/lib/tap.h"

#include <fcntl.h>
#include <unistd.h>

/* A time after the creation of the nodes of world_init(). */
#define DATES_FROM INT64_C(1000000000000)

enum { FIRST = 100, SECOND, THIRD };

static struct world w;
static int64_t store_ms; /* The metadata store's clock. */

static struct history_config
config(void)
{
	return ((struct history_config){.tree = &w.tree,
	    .store = w.f.store,
	    .bookie_id = THIS_BOOKIE});
}

static struct store_ledger
state_of(int64_t id)
{
	struct store_ledger l;

	store_ledger(w.f.store, id, &l);
	return (l);
}

static enum bk_update
close_as_empty(void *arg, struct bk_ledger_meta *m, enum bk_status *status)
{
	(void)arg, (void)status;
	m->state = BK_LEDGER_CLOSED;
	m->last_entry = -1;
	return (BK_UPDATE_WRITE);
}

static void
put_empty_ledger(int64_t id)
{
	struct bk_ledger_meta m;
	int32_t version = -1;

	put_open_ledger(&w.other, id, THIS_BOOKIE);
	bk_ledger_meta_init(&m);
	require(
	    bk_ledger_update(&w.other, id, close_as_empty, NULL, &m, &version));
	bk_ledger_meta_fini(&m);
}

static void
repair_limbo(void)
{
	int64_t deadline = bk_clock_now() + LIMIT;
	struct limbo_repair *repair;

	repair = limbo_repair_new(&(struct limbo_repair_config){.tree = &w.tree,
	    .store = w.f.store,
	    .bookie_id = THIS_BOOKIE});
	limbo_repair_wake(repair);
	while (limbo_repair_is_busy(repair) && bk_clock_now() < deadline)
		st_run_for(&w.f, BK_MS);
	limbo_repair_free(repair);
}

static void
test_unknown_loss(void)
{
	const bool is_outdated = false;
	struct history_config c;

	tap_case("an unknown loss affects every ledger that lists the bookie");
	world_init(&w);
	gc_stop(w.gc);
	st_close(&w.f);
	ok(st_remove(&w.f, ".index", 0) && st_damage(&w.f, ".log", 0, 150),
	    "a log is damaged and loses its index");
	st_reopen(&w.f);
	put_closed_ledger(&w.other, FIRST, THIS_BOOKIE, NULL);
	put_closed_ledger(&w.other, SECOND, OTHER_BOOKIE, NULL);
	repair_limbo();
	ok(state_of(FIRST).in_limbo, "a ledger without a trace stays in limbo");
	ok(!state_of(SECOND).in_limbo, "another bookie's ledger leaves it");
	c = config();
	require(damage_review(&c, gc_history(w.gc), &is_outdated));
	ok(store_has_preserved(w.f.store), "the damaged log stays preserved");
	world_fini(&w);
}

static void
test_id_counter(void)
{
	int64_t counter;

	tap_case(
	    "a bookie advances a restored id counter past its own ledgers");
	world_init(&w);
	require(st_add(&w.f, FIRST, 0));
	id_check(&w.tree, w.f.store);
	require(bk_id_counter_read(&w.other, &counter));
	ok(counter > FIRST, "the ledger's id is not issued again");
	world_fini(&w);
}

static void
test_limbo_end(void)
{
	static const int64_t ids[] = {LISTED, FIRST, SECOND, THIRD};

	tap_case("a ledger leaves limbo only if it is closed and complete");
	world_init(&w);
	put_closed_ledger(&w.other, FIRST, THIS_BOOKIE, NULL);
	require(st_add(&w.f, FIRST, 1));
	put_open_ledger(&w.other, SECOND, OTHER_BOOKIE);
	require(st_add(&w.f, SECOND, 0));
	put_empty_ledger(THIRD);
	require(store_discard(w.f.store, SURPLUS));
	is_int(store_limbo_begin(w.f.store, ids, 4), 0, "limbo begins");
	repair_limbo();
	ok(!state_of(LISTED).in_limbo, "a complete ledger leaves limbo");
	ok(state_of(FIRST).in_limbo, "a ledger that lacks an entry stays");
	ok(state_of(SECOND).in_limbo, "an open ledger stays");
	ok(state_of(SURPLUS).in_limbo, "a freed surplus copy stays");
	is_int(st_add(&w.f, THIRD, 0), BK_EFENCED, "an empty ledger is fenced");
	world_fini(&w);
}

static bool
is_marked(int64_t id)
{
	struct bk_mark mark;
	enum bk_status status = bk_underrep_read(&w.other, id, &mark);

	bk_mark_fini(&mark);
	return (status == BK_OK);
}

/* Make the bookie repeat its attempt to mark FIRST until that ledger has an entry. The bookie
 * checks its ledgers in no fixed order. */
static struct mem_plan
delay_marks(void *is_marking, const struct mem_call *call)
{
	char leaf[32];

	(void)snprintf(leaf, sizeof(leaf), BK_UNDERREP_LEAF, (int64_t)FIRST);
	if (strcmp(call->op, "create") != 0 ||
	    strstr(call->path, leaf) == NULL || state_of(FIRST).last_entry >= 0)
		return ((struct mem_plan){0});
	*(bool *)is_marking = true;
	return (
	    (struct mem_plan){.refuse = BK_EVERSION, .response_delay = BK_MS});
}

static void
test_stale_mark(void)
{
	static const int64_t ids[] = {FIRST, SECOND};
	int64_t deadline = bk_clock_now() + LIMIT;
	struct limbo_repair *repair;
	bool is_marking = false;

	tap_case(
	    "a bookie withdraws its mark only if a repair has overtaken it");
	world_init(&w);
	put_closed_ledger(&w.other, FIRST, THIS_BOOKIE, NULL);
	put_closed_ledger(&w.other, SECOND, THIS_BOOKIE, NULL);
	is_int(store_limbo_begin(w.f.store, ids, 2), 0, "limbo begins");
	mem_store_plan(w.meta, delay_marks, &is_marking);
	repair = limbo_repair_new(&(struct limbo_repair_config){.tree = &w.tree,
	    .store = w.f.store,
	    .bookie_id = THIS_BOOKIE});
	ok(bk_loop_run_until(w.f.loop, &is_marking, deadline),
	    "an entry is missing");
	require(st_recovery_add(&w.f, FIRST, 0));
	while (limbo_repair_is_busy(repair) && bk_clock_now() < deadline)
		st_run_for(&w.f, BK_MS);
	limbo_repair_free(repair);
	ok(!is_marked(FIRST), "the repaired ledger has no mark");
	ok(is_marked(SECOND), "the incomplete ledger keeps its mark");
	world_fini(&w);
}

static struct mem_plan
refuse_generation(void *arg, const struct mem_call *call)
{
	bool is_generation = strstr(call->path, "/generations/") != NULL;

	(void)arg;
	if (is_generation)
		is_int(state_of(SECOND).unsynced, 0,
		    "the limbo is synced before a new generation hides the loss");
	return ((struct mem_plan){.refuse = is_generation ? BK_ESYS : BK_OK});
}

/* The search cannot start a generation, so it needs no lock on the bookie's id. */
static void
test_new_disk(void)
{
	struct limbo_search *search;

	tap_case(
	    "new directories put the ledgers that list the bookie in limbo");
	world_init(&w);
	put_closed_ledger(&w.other, FIRST, THIS_BOOKIE, NULL);
	put_open_ledger(&w.other, SECOND, THIS_BOOKIE);
	put_closed_ledger(&w.other, THIRD, OTHER_BOOKIE, NULL);
	mem_store_plan(w.meta, refuse_generation, NULL);
	require(
	    limbo_search_start(&(struct limbo_search_config){.tree = &w.tree,
				   .store = w.f.store,
				   .bookie_id = THIS_BOOKIE,
				   .is_resumed = true},
		&search));
	ok(state_of(FIRST).in_limbo && state_of(SECOND).in_limbo,
	    "its ledgers are in limbo");
	ok(!state_of(THIRD).in_limbo, "another bookie's ledger is not");
	limbo_search_free(search);
	world_fini(&w);
}

static int64_t
read_clock(void *arg)
{
	(void)arg;
	return (store_ms);
}

/* Create or change a node, and return the transaction's number. */
static uint64_t
change_node(const char *path)
{
	struct bk_node_stat stat;

	require(bk_tree_ensure(&w.other, path, (struct bk_bytes){0}));
	require(bk_node_set(w.other.meta, path, (struct bk_bytes){0},
	    BK_ANY_VERSION, &stat));
	return (stat.modified_zxid);
}

static void
test_reused_ids(void)
{
	const struct history_file lost = {.latest_ms = 2000, .newer = {0, -1}};
	const bool is_stopped = false;
	struct history_config c;
	uint64_t kept_zxid;

	tap_case("entries under a reused id are discarded only with consent");
	world_init(&w);
	c = config();
	for (int64_t id = 1; id <= LEDGERS; id++)
		require(store_remove(w.f.store, id));
	mem_store_clock(w.meta, read_clock, NULL);
	store_ms = 9000;
	put_closed_ledger(&w.other, THIRD, THIS_BOOKIE, NULL);
	require(st_add(&w.f, THIRD, 0));
	kept_zxid = change_node("/ledgers-bk/history/other");
	store_ms = 1000;
	put_closed_ledger(&w.other, FIRST, THIS_BOOKIE, NULL);
	store_ms = 3000;
	put_closed_ledger(&w.other, SECOND, THIS_BOOKIE, NULL);
	require(st_add(&w.f, FIRST, 0));
	require(st_add(&w.f, SECOND, 0));
	is_int(reused_ids_check(&c, &lost, kept_zxid, false, &is_stopped),
	    BK_EDAMAGE, "the bookie refuses to serve");
	is_int(count_stored(&w, FIRST, SECOND), 2, "it discards nothing");
	is_int(reused_ids_check(&c, &lost, kept_zxid, true, &is_stopped), BK_OK,
	    "the operator accepts the damage");
	is_int(state_of(SECOND).unsynced, 0,
	    "the check has waited for the sync");
	is_int(st_check(&w.f, SECOND, 0), BK_EUNKNOWNSTATE,
	    "the entry is gone");
	is_int(st_check(&w.f, FIRST, 0), BK_OK, "an older ledger is kept");
	is_int(st_check(&w.f, THIRD, 0), BK_OK,
	    "a ledger from a fast clock is kept");

	tap_case("a load is recognized although the store's clock was behind");
	store_ms = 500;
	(void)change_node("/ledgers" BK_FORCED_PATH);
	store_ms = 3000;
	put_closed_ledger(&w.other, THIRD + 1, THIS_BOOKIE, NULL);
	require(st_add(&w.f, THIRD + 1, 0));
	is_int(reused_ids_check(&c, &lost, kept_zxid, false, &is_stopped),
	    BK_OK, "a loaded ledger is not refused");
	world_fini(&w);
}

/* Let the bookie update its history node, and return the latest time that it records. */
static int64_t
recorded_time(void)
{
	struct history_file file = {0};
	int dir = open(w.f.ledger_dirs[0], O_PATH | O_CLOEXEC);

	history_reconnected(gc_history(w.gc));
	/* The first update may be in progress already, and the third follows the second. */
	for (int i = 0; i < 3; i++) {
		int64_t deadline = bk_clock_now() + LIMIT, before;

		history_file_read(dir, &file);
		before = file.sequence;
		history_touch(gc_history(w.gc));
		while (file.sequence == before) {
			if (bk_clock_now() > deadline)
				errx(1, "the history node is not updated");
			st_run_for(&w.f, BK_MS);
			history_file_read(dir, &file);
		}
	}
	(void)close(dir);
	return (file.latest_ms - DATES_FROM);
}

static void
put_ledger_at(int64_t id, int64_t ms)
{
	store_ms = DATES_FROM + ms;
	put_closed_ledger(&w.other, id, THIS_BOOKIE, NULL);
	require(st_add(&w.f, id, 0));
	store_ms = DATES_FROM + 1000;
}

static void
test_recorded_time(void)
{
	tap_case("the recorded time covers every ledger from a fast clock");
	world_init(&w);
	mem_store_clock(w.meta, read_clock, NULL);
	(void)recorded_time(); /* No update may run while the clock is ahead. */
	put_ledger_at(FIRST, 8000);
	put_ledger_at(SECOND, 1000);
	history_ledger_added(gc_history(w.gc), FIRST);
	history_ledger_added(gc_history(w.gc), SECOND);
	is_int(recorded_time(), 8000, "a ledger below the highest is covered");

	put_ledger_at(THIRD, 9000);
	require(bk_tree_delete(&w.other, "/ledgers-bk/history/" THIS_BOOKIE,
	    BK_ANY_VERSION));
	(void)recorded_time();
	history_ledger_added(gc_history(w.gc), THIRD);
	is_int(recorded_time(), 8000,
	    "a ledger that precedes the history node is left out");

	put_ledger_at(THIRD + 1, 7000);
	put_ledger_at(THIRD + 2, 1000);
	require(
	    bk_tree_delete(&w.other, "/ledgers/INSTANCEID", BK_ANY_VERSION));
	require(bk_tree_ensure(&w.other, "/ledgers/INSTANCEID",
	    bk_text_bytes(w.instance_id)));
	is_int(recorded_time(), 7000,
	    "the ledgers of a loaded store are covered");
	world_fini(&w);
}

/* Damage the first ledger of an entry log, review it, and compact the log. */
static enum bk_status
compact_damaged(void (*put_ledger)(void))
{
	const bool is_outdated = false;
	struct history_config c;
	enum bk_status status;

	world_init(&w);
	gc_stop(w.gc);
	st_reopen(&w.f);
	put_ledger();
	require(st_add(&w.f, FIRST, 0));
	st_add_run(&w.f, SECOND, 0, 200);
	st_close(&w.f);
	ok(st_damage(&w.f, ".log", 1, 150), "an entry is damaged");
	st_reopen(&w.f);
	is_int(st_check(&w.f, FIRST, 0), BK_EIO, "a read finds the damage");
	c = config();
	require(damage_review(&c, gc_history(w.gc), &is_outdated));
	require(store_remove(w.f.store, SECOND));
	ok(st_wait(&w.f, state_of(SECOND).unsynced) && st_compact(&w.f),
	    "the compaction ends");
	status = st_check(&w.f, FIRST, 0);
	world_fini(&w);
	return (status);
}

static void
put_own(void)
{
	put_closed_ledger(&w.other, FIRST, THIS_BOOKIE, NULL);
}

static void
put_open(void)
{
	put_open_ledger(&w.other, FIRST, OTHER_BOOKIE);
}

static void
put_foreign(void)
{
	put_closed_ledger(&w.other, FIRST, OTHER_BOOKIE, NULL);
}

static void
put_unavailable(void)
{
	put_closed_ledger(&w.other, FIRST, "127.0.0.1:3", NULL);
}

static void
test_damage_review(void)
{
	tap_case("compaction drops a damaged entry only if no ledger needs it");
	is_int(compact_damaged(put_own), BK_EIO, "an assigned entry is kept");
	is_int(compact_damaged(put_open), BK_EIO,
	    "an open ledger's entry is kept");
	is_int(compact_damaged(put_unavailable), BK_EIO,
	    "a surplus entry is kept while its bookie is down");
	is_int(compact_damaged(put_foreign), BK_EUNKNOWNSTATE,
	    "a surplus entry is dropped");
}

int
main(void)
{
	test_limbo_end();
	test_stale_mark();
	test_unknown_loss();
	test_new_disk();
	test_id_counter();
	test_reused_ids();
	test_recorded_time();
	test_damage_review();
	return (tap_done());
}
