/* repair_rules.c - tests the conditions under which a repair commits, fences and gives up. */
#include "bk-ledger/repair/copy/copy_commit.h"
#include "bk-ledger/repair/copy/ledger_move.h"
#include "bk-ledger/repair/copy/ledger_repair.h"
#include "bk-ledger/repair/service/audit.h"
#include "client/core/lost.h"
#include "meta/ledger/tree.h"
#include "meta/store/node.h"
#include "meta/underrep/underrep.h"
#include "t/lib/fixtures/stored_ledger.h"

#define ENTRIES 20
#define OP_SIZE 16
#define WHO "test pid 1"

static struct world w;
static struct sim_process *repairer;
static struct sim_intercept *requests;
/* The indexes of the ledger's bookies, followed by those of the others. */
static int bookies[SIM_BOOKIES_MAX];
static bool uses_hmac;

static const char *
id(int position)
{
	return (sim_bookie_id(w.c->bookies[bookies[position]]));
}

static void
begin_open(int nbookies, int copies)
{
	int n = copies;

	begin(&w, nbookies, copies, copies, copies);
	w.a.entries = ENTRIES;
	if (uses_hmac)
		w.a.params.digest = BK_DIGEST_HMAC;
	sim_writer_start(&w.a);
	sim_cluster_advance(w.c, BK_SECOND);
	for (int i = 0; i < copies; i++)
		bookies[i] = sim_writer_member(&w.a, i);
	for (int i = 0; i < nbookies; i++)
		if (!bk_ledger_meta_has_bookie(stored(&w),
			sim_bookie_id(w.c->bookies[i])))
			bookies[n++] = i;
	repairer = sim_process_new(w.c, 3);
	bk_client_defaults(&repairer->client);
	requests = sim_intercept(repairer);
	is_int(bk_underrep_open(&repairer->tree), BK_OK, "marks can be stored");
}

static void
begin_closed(int nbookies, int copies)
{
	begin_open(nbookies, copies);
	is_int(bk_writer_finish(w.a.w), BK_OK, "the ledger closes");
}

static void
lose_bookie(int position)
{
	sim_cluster_kill(w.c, bookies[position], false, false);
	sim_cluster_advance(w.c, BK_SECOND);
}

static void
drop_entry(int position)
{
	ok(sim_bookie_drop(w.c->bookies[bookies[position]], w.a.ledger_id, 0),
	    "a copy is lost");
}

static enum bk_status
repair(bool may_lose)
{
	static const struct ledger_repair_events events;
	const struct ledger_repair_options options = {.grace = 5 * BK_SECOND,
	    .lose = may_lose,
	    .who = WHO};
	struct ledger_repair_result result;

	return (ledger_repair_run(&repairer->client, w.a.ledger_id, &options,
	    &events, NULL, &result));
}

static int
replace_first(struct bk_ledger_meta *m)
{
	return (bk_ledger_meta_replace(m, 0, 0, id(2)));
}

static int
replace_second(struct bk_ledger_meta *m)
{
	return (bk_ledger_meta_replace(m, 0, 1, id(3)));
}

static void
test_commit(void)
{
	struct bk_ledger_meta before, after;
	struct copy_commit k = {.before = &before, .after = &after};

	tap_case("a copy is not committed without the repair lock");
	begin_closed(4, 2);
	k.c = &repairer->client;
	k.ledger_id = w.a.ledger_id;
	k.session = bk_meta_session(repairer->tree.meta);
	ok(bk_ledger_meta_copy(&before, stored(&w)) == 0 &&
		bk_ledger_meta_copy(&after, &before) == 0 &&
		replace_first(&after) == 0,
	    "a change is prepared");
	sim_bookie_move(w.c->bookies[bookies[0]], w.c->bookies[bookies[2]],
	    k.ledger_id);
	is_int(copy_commit_run(&k), BK_ESESSION, "the commit fails");

	tap_case("a commit does not undo another change of its fragment");
	is_int(bk_underrep_lock(&repairer->tree, k.ledger_id, WHO), BK_OK,
	    "the lock is taken");
	edit_ledger(&w, replace_second);
	(void)copy_commit_run(&k);
	ok(bk_ledger_meta_has_bookie(stored(&w), id(3)),
	    "the other change is kept");
	bk_ledger_meta_fini(&before);
	bk_ledger_meta_fini(&after);
	end(&w, "commit");
}

/* Copy the missing entries of the first member back to it. */
static enum bk_status
refill_first(void)
{
	const char *targets[BK_ENSEMBLE_MAX] = {id(0)};
	const struct replica_check_options options = {.exhaustive = true};
	struct fragment_copy_result result = {0};
	struct check_result *found;
	struct bk_ledger_keys keys;
	enum bk_status status = replica_check_run(&repairer->client,
	    w.a.ledger_id, &options, &found);

	if (ok(status == BK_OK && found->nfragments == 1 &&
		    bk_ledger_keys_derive(&found->meta, NULL, &keys) == BK_OK,
		"the check finds the gap"))
		status = fragment_copy_run(
		    &(struct fragment_copy_config){.c = &repairer->client,
			.ledger_id = w.a.ledger_id,
			.ledger = &keys,
			.checked = found,
			.fragment = found->fragments,
			.targets = targets},
		    &result);
	bk_runs_fini(&result.lost);
	check_result_free(found);
	return (status);
}

static void
test_copy(void)
{
	tap_case("a copy fails if its target refuses a write");
	begin_closed(2, 2);
	drop_entry(0);
	sim_fail_requests(SIM_ADDS, 3, BK_EIO);
	is_int(refill_first(), BK_EIO, "the copy fails");

	tap_case("a copy fails if it has skipped an unreadable entry");
	requests->kinds = 0;
	drop_entry(1);
	is_int(refill_first(), BK_ENOENTRY, "the copy fails");
	end(&w, "copy");
}

static void
expect_no_loss(void)
{
	ok(repair(true) != BK_OK &&
		bk_ledger_meta_custom(stored(&w), BK_LOST_KEY) == NULL,
	    "no entry is recorded as lost");
	end(&w, "loss");
}

static void
test_loss(void)
{
	char path[BK_PATH_MAX + 1];
	struct bk_node_stat stat;

	tap_case("an entry that a bookie refuses to return is not given up");
	begin_closed(3, 2);
	lose_bookie(0);
	sim_fail_requests(SIM_READS, 1u << bookies[1], BK_EACCESS);
	expect_no_loss();

	tap_case("no entry is given up while the repair lacks a spare");
	begin_closed(3, 3);
	lose_bookie(0);
	drop_entry(1);
	drop_entry(2);
	expect_no_loss();

	tap_case("giving up an entry voids the stamps of all indexes");
	begin_closed(2, 2);
	drop_entry(0);
	drop_entry(1);
	is_int(repair(true), BK_OK, "the repair succeeds");
	bk_tree_path(&repairer->tree, path, BK_FORCED_PATH);
	ok(bk_node_exists(repairer->tree.meta, path, BK_NO_WATCH, &stat) ==
		    BK_OK &&
		stat.version > 0,
	    "the epoch has changed");
	end(&w, "stamps");
}

static void
test_active_writer(void)
{
	tap_case("a repair does not fence an active writer for a missing copy");
	begin_open(3, 2);
	drop_entry(0);
	sim_fail_requests(SIM_ADDS, 1u << bookies[0], BK_EIO);
	w.a.pace = 500 * BK_MS;
	w.a.burst = 1;
	sim_writer_more(&w.a, 1000);
	(void)repair(false);
	is_int(stored(&w)->state, BK_LEDGER_OPEN, "the ledger stays open");
	end(&w, "active writer");
}

static void
test_raise(void)
{
	static const struct ledger_repair_events events;
	const struct ledger_repair_options options = {.copies = 3, .who = WHO};
	struct ledger_repair_result result;

	tap_case("the ledger of an unknown writer gains no copies");
	begin_open(3, 2);
	(void)ledger_repair_run(&repairer->client, w.a.ledger_id, &options,
	    &events, NULL, &result);
	is_int(stored(&w)->state, BK_LEDGER_OPEN, "the ledger stays open");
	is_int(stored(&w)->write_quorum, 2, "the write quorum is unchanged");
	end(&w, "raise");
}

static void
test_corrupt_source(bool has_batches)
{
	tap_case("a corrupt entry %s is not copied",
	    has_batches ? "in a batch" : "without a batch");
	begin_closed(2, 2);
	drop_entry(0);
	sim_bookie_faults(w.c->bookies[bookies[1]])->no_extensions =
	    !has_batches;
	ok(sim_bookie_corrupt(w.c->bookies[bookies[1]], w.a.ledger_id, 0),
	    "the other copy is damaged");
	(void)refill_first();
	is_int(replica_count(&w, 0), 1, "the entry gains no copy");
	end(&w, "corrupt source");
}

static void
test_forwarded_batch(void)
{
	const int64_t damaged = ENTRIES / 2;

	tap_case("a compressed batch with a corrupt entry is not forwarded");
	/* With a CRC, the bookie would return the corrupt entry in a batch of its own. */
	uses_hmac = true;
	begin_closed(2, 2);
	uses_hmac = false;
	for (int64_t entry = 0; entry < ENTRIES; entry++)
		ok(sim_bookie_drop(w.c->bookies[bookies[0]], w.a.ledger_id,
		       entry),
		    "a copy is lost");
	ok(sim_bookie_corrupt(w.c->bookies[bookies[1]], w.a.ledger_id, damaged),
	    "the other copy is damaged");
	ok(refill_first() != BK_OK, "the copy fails");
	is_int(replica_count(&w, damaged), 1, "the entry gains no copy");
	is_int(replica_count(&w, damaged - 1), 2, "its predecessor is copied");
	end(&w, "forwarded batch");
}

static void
mark_for(const char *bookie)
{
	is_int(bk_underrep_mark(&w.p->tree, w.a.ledger_id, &bookie, 1, 1),
	    BK_OK, "the ledger is marked");
}

static void
mark_soon(void *arg)
{
	(void)arg;
	(void)bk_sleep(w.p->env, 200 * BK_MS);
	mark_for(id(1));
}

static bool
is_marked(void)
{
	struct bk_mark mark;
	enum bk_status status =
	    bk_underrep_read(&w.p->tree, w.a.ledger_id, &mark);

	bk_mark_fini(&mark);
	return (status == BK_OK);
}

/* Mark the ledger at the repair's second sync, which follows the copying. */
static struct mem_plan
mark_after_copying(void *nsyncs, const struct mem_call *call)
{
	char path[BK_PATH_MAX + 1];

	if (strcmp(call->op, "sync") == 0 && ++*(int *)nsyncs == 2) {
		bk_mark_path(&repairer->tree, w.a.ledger_id, BK_MARK_LEVELS + 1,
		    path);
		mem_put(w.c->store, path, "");
	}
	return ((struct mem_plan){0});
}

static void
test_stale_mark(void)
{
	int nsyncs = 0;

	tap_case("a repair removes a mark that was set while it copied");
	begin_closed(2, 2);
	drop_entry(0);
	mem_store_plan(w.c->store, mark_after_copying, &nsyncs);
	is_int(repair(false), BK_OK, "the repair succeeds");
	ok(!is_marked(), "the mark is gone");
	ok(nsyncs > 2, "a further check has followed the mark");
	end(&w, "stale mark");
}

static void
test_new_mark(void)
{
	struct bk_fiber *fiber = NULL;

	tap_case(
	    "a ledger that is marked again during its repair stays marked");
	begin_closed(2, 2);
	mark_for(id(0));
	sim_bookie_pause(w.c->bookies[0], sim_now(w.c->sim) + 400 * BK_MS);
	sim_process_run(w.p, &fiber, mark_soon, NULL);
	is_int(repair(false), BK_OK, "the repair succeeds");
	ok(is_marked(), "the mark stays");
	bk_fiber_cancel(&fiber);
	end(&w, "mark");
}

static enum bk_status
move_first(int to, int32_t versions_behind)
{
	struct ledger_move move = {.ledger_id = w.a.ledger_id,
	    .from = id(0),
	    .to = id(to),
	    .who = WHO};
	struct bk_ledger_meta m;

	(void)bk_ledger_read(&w.p->tree, move.ledger_id, BK_NO_WATCH, &m,
	    &move.version);
	bk_ledger_meta_fini(&m);
	move.version -= versions_behind;
	return (ledger_move_run(&repairer->client, &move));
}

static void
test_move(void)
{
	tap_case("an open ledger is not moved");
	begin_open(3, 2);
	is_int(move_first(2, 0), BK_EVERSION, "the move fails");
	end(&w, "open");

	tap_case("a ledger is not moved to one of its own bookies");
	begin_closed(3, 2);
	is_int(move_first(1, 0), BK_EVERSION, "the move fails");
	end(&w, "own bookie");

	tap_case("a ledger that has changed since its survey is not moved");
	begin_closed(3, 2);
	is_int(move_first(2, 1), BK_EVERSION, "the move fails");
	end(&w, "changed");
}

static struct mem_plan
refuse_next_sync(void *arg, const struct mem_call *call)
{
	bool *is_armed = arg;

	if (!*is_armed || strcmp(call->op, "sync") != 0)
		return ((struct mem_plan){0});
	*is_armed = false;
	return ((struct mem_plan){.refuse = BK_ESYS});
}

static struct mem_plan
note_first_op(void *arg, const struct mem_call *call)
{
	char *op = arg;

	if (*op == '\0')
		(void)snprintf(op, OP_SIZE, "%s", call->op);
	return ((struct mem_plan){0});
}

static void
test_sync(void)
{
	struct audit_result audit;
	bool is_armed = true;
	char first_op[OP_SIZE] = "";

	tap_case("neither a repair nor a move trusts metadata without a sync");
	begin_closed(3, 2);
	mem_store_plan(w.c->store, refuse_next_sync, &is_armed);
	is_int(repair(false), BK_ESYS, "the repair fails");
	is_armed = true;
	is_int(move_first(2, 0), BK_ESYS, "the move fails");

	tap_case("an audit syncs before it reads any metadata");
	mem_store_plan(w.c->store, note_first_op, first_op);
	(void)audit_run(&repairer->client,
	    &(struct audit_options){.only = id(0)}, &audit);
	is_str(first_op, "sync", "the first request is a sync");
	end(&w, "sync");
}

int
main(void)
{
	test_commit();
	test_copy();
	test_loss();
	test_active_writer();
	test_raise();
	test_corrupt_source(false);
	test_corrupt_source(true);
	test_forwarded_batch();
	test_new_mark();
	test_stale_mark();
	test_move();
	test_sync();
	return (tap_done());
}
