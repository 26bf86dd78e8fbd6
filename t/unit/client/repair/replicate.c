/* replicate.c - tests the repair of a single ledger in a simulated cluster. */
#include "bk-ledger/repair/copy/ledger_move.h"
#include "bk-ledger/repair/copy/ledger_repair.h"
#include "client/core/lost.h"
#include "client/ledger/ledger_times.h"
#include "client/name/shipper_state.h"
#include "t/lib/tap.h"
#include "t/sim/sim_oracle.h"

#include <bsd/string.h>
#include <stdlib.h>

#define MINUTE (60 * BK_SECOND)
#define KEY 7
#define SIZE 300
/* A repair rate limit in bytes per second, at which copying 3000 entries takes
 * about 100 ms. */
#define SLOW_RATE 5000000
#define MARK \
	"/ledgers/underreplication/ledgers/0000/0000/0000/0000/" \
	"urL0000000000"
#define LOCK "/ledgers/underreplication/locks/urL0000000000"

struct repair {
	struct sim_process *process;
	struct bk_fiber *fiber;
	int64_t ledger_id;
	struct ledger_repair_options options;
	bool ended;
	enum bk_status status;
	struct ledger_repair_result result;
	int fragment_repaired, waiting;
	struct bk_runs lost;
};

struct world {
	struct sim_cluster *c;
	struct sim_oracle oracle;
	struct sim_writer a;
	struct repair one, two;
	struct ledger_repair_options options;
};

static void
fragment_repaired(void *arg, int64_t first, int64_t last, const char *from,
    const char *to)
{
	struct repair *r = arg;

	(void)first;
	(void)last;
	(void)from;
	(void)to;
	r->fragment_repaired++;
}

static void
lost(void *arg, int64_t first, int64_t last)
{
	struct repair *r = arg;

	(void)bk_runs_add(&r->lost, first, last);
}

static void
waiting(void *arg, enum bk_status why)
{
	struct repair *r = arg;

	(void)why;
	r->waiting++;
}

static const struct ledger_repair_events events = {
    .fragment_repaired = fragment_repaired,
    .lost = lost,
    .waiting = waiting,
};

static void
repair(void *arg)
{
	struct repair *r = arg;

	r->status = ledger_repair_run(&r->process->client, r->ledger_id,
	    &r->options, &events, r, &r->result);
	r->ended = !bk_fiber_cancelled();
}

static void
setup(struct world *w, int nbookies, int e, int qw, int qa, int64_t entries,
    bool close)
{
	memset(w, 0, sizeof(*w));
	w->c = sim_cluster_new(5, nbookies);
	sim_oracle_init(&w->oracle, w->c);
	w->oracle.repairs = true;
	w->a = (struct sim_writer){
	    .process = sim_process_new(w->c, 3),
	    .params = {.ledger_id = -1,
		.ensemble_size = e,
		.write_quorum = qw,
		.ack_quorum = qa,
		.digest = BK_DIGEST_CRC32C,
		.password = {(const uint8_t *)"secret", 6}},
	    .key = KEY,
	    .size_max = SIZE,
	    .entries = entries,
	    .close = close,
	};
	sim_writer_start(&w->a);
	sim_cluster_advance(w->c, 2 * BK_SECOND);
	w->one.process = sim_process_new(w->c, 3);
	w->two.process = sim_process_new(w->c, 2);
	w->options = (struct ledger_repair_options){
	    .grace = 5 * BK_SECOND,
	    .lock_wait = MINUTE,
	    .who = "test pid 1",
	};
}

static void
start(struct world *w, struct repair *r)
{
	r->ended = false;
	r->fragment_repaired = 0;
	r->ledger_id = w->a.ledger_id;
	r->options = w->options;
	sim_process_run(r->process, &r->fiber, repair, r);
}

static enum bk_status
run(struct world *w, struct repair *r)
{
	start(w, r);
	return (sim_cluster_run(w->c, &r->ended, 5 * MINUTE) ? r->status :
							       BK_ETIMEOUT);
}

static void
teardown(struct world *w, const char *what)
{
	struct bk_node_stat stat;
	struct bk_bytes data;

	ok(!mem_get(w->c->store, LOCK, &data, &stat), "%s: no lock is left",
	    what);
	bk_fiber_cancel(&w->one.fiber);
	bk_fiber_cancel(&w->two.fiber);
	bk_runs_fini(&w->one.lost);
	bk_runs_fini(&w->two.lost);
	is_str(w->c->fault, "", "%s: the simulator found no protocol violation",
	    what);
	sim_writer_stop(&w->a);
	sim_oracle_fini(&w->oracle);
	sim_cluster_free(w->c);
}

static void
read_metadata(const struct world *w, struct bk_ledger_meta *m)
{
	int32_t version;

	if (!sim_cluster_metadata(w->c, w->a.ledger_id, m, &version))
		abort();
}

static bool
is_member(const struct world *w, int bookie)
{
	struct bk_ledger_meta m;
	bool named;

	read_metadata(w, &m);
	named =
	    bk_ledger_meta_has_bookie(&m, sim_bookie_id(w->c->bookies[bookie]));
	bk_ledger_meta_fini(&m);
	return (named);
}

/* Count the entries with fewer intact replicas on running bookies than the
 * write quorum. */
static int
count_underreplicated(const struct world *w)
{
	struct bk_ledger_meta m;
	struct bk_digester d;
	int wrong = 0, i;
	int64_t e;

	read_metadata(w, &m);
	(void)bk_digester_init(&d, m.digest, m.password, m.password_len);
	for (e = 0; e <= m.last_entry; e++) {
		struct bk_quorum q = {m.ensemble_size, m.write_quorum,
		    m.ack_quorum};
		const struct bk_fragment *s =
		    &m.fragments[bk_ledger_meta_find_fragment(&m, e)];
		struct bk_bytes entry, payload;
		struct bk_entry_header h;
		int n = 0;

		for (i = 0; i < q.write_quorum; i++) {
			const struct sim_bookie *b =
			    w->c->bookies[sim_cluster_find(w->c,
				s->bookies[bk_quorum_position(&q, e, i)])];

			n += sim_bookie_running(b) &&
			    sim_bookie_holds(b, w->a.ledger_id, e, &entry) &&
			    bk_entry_verify(&d, entry, w->a.ledger_id, e, &h,
				&payload) == BK_OK;
		}
		wrong += n < q.write_quorum;
	}
	bk_ledger_meta_fini(&m);
	return (wrong);
}

static void
mark(struct world *w)
{
	mem_put(w->c->store, MARK, "replica: \"x\"\nctime: 1\n");
}

static bool
is_marked(const struct world *w)
{
	struct bk_node_stat stat;
	struct bk_bytes data;

	return (mem_get(w->c->store, MARK, &data, &stat));
}

static void
test_lost_bookie(int e, int qw, int qa)
{
	struct world w;
	int dead;

	tap_case("a spare replaces a lost bookie with quorum %d/%d/%d", e, qw,
	    qa);
	setup(&w, e + 2, e, qw, qa, 700, true);
	is_int(run(&w, &w.one), BK_OK,
	    "%d/%d/%d: repairing a healthy ledger succeeds", e, qw, qa);
	is_int(w.one.result.copied, 0, "nothing is copied");
	dead = sim_writer_member(&w.a, 1);
	sim_cluster_kill(w.c, dead, false, true);
	sim_cluster_advance(w.c, BK_SECOND);
	mark(&w);
	is_int(run(&w, &w.one), BK_OK,
	    "the repair succeeds after a bookie is lost");
	is_int(w.one.fragment_repaired, 1, "one ensemble position is repaired");
	is_int(w.one.result.copied, (700 * qw + e - 1) / e,
	    "exactly the entries striped to that position are copied");
	ok(!is_member(&w, dead), "the lost bookie is in no ensemble");
	is_int(count_underreplicated(&w), 0, "every entry is fully replicated");
	ok(!is_marked(&w), "the mark is gone");
	sim_oracle_check_final(&w.oracle, &w.a);
	teardown(&w, "a lost bookie");
}

static void
test_retiring_bookie(void)
{
	const char *avoid[1];
	struct world w;
	int which;

	tap_case("a retiring bookie is read from and then replaced");
	setup(&w, 4, 2, 2, 2, 300, true);
	which = sim_writer_member(&w.a, 0);
	sim_bookie_faults(w.c->bookies[which])->readonly = true;
	sim_cluster_kill(w.c, sim_writer_member(&w.a, 1), false, false);
	sim_cluster_advance(w.c, BK_SECOND);
	avoid[0] = sim_bookie_id(w.c->bookies[which]);
	w.options.check.avoid = avoid;
	w.options.check.navoid = 1;
	is_int(run(&w, &w.one), BK_OK,
	    "the repair reads from the retiring bookie, which has the "
	    "only replicas");
	ok(!is_member(&w, which), "the retiring bookie is in no ensemble");
	is_int(count_underreplicated(&w), 0, "every entry is fully replicated");
	teardown(&w, "a retiring bookie");
}

static void
test_missing_entries(void)
{
	struct world w;
	int which;
	size_t i;

	tap_case("entries that one member lacks are copied back to it");
	setup(&w, 5, 3, 3, 2, 900, true);
	which = sim_writer_member(&w.a, 2);
	for (i = 0; i < 5; i++)
		ok(sim_bookie_drop(w.c->bookies[which], w.a.ledger_id,
		       100 + (int64_t)i),
		    "an entry is removed from one member");
	is_int(run(&w, &w.one), BK_OK, "the repair succeeds");
	is_int(w.one.result.copied, 5, "only the missing entries are copied");
	ok(is_member(&w, which), "the member stays in the ensemble");
	is_int(count_underreplicated(&w), 0, "every entry is fully replicated");
	teardown(&w, "holes");
}

/* Make `copies` of the 3 bookies keep the last entry of a dead writer. No bookie
 * knows whether that entry was confirmed. */
static void
test_unconfirmed_entry(int copies)
{
	struct world w;
	bool acknowledged = copies >= 2;

	tap_case("an entry after the LAC is %s",
	    acknowledged ? "copied if it may have been acknowledged" :
			   "ignored if it cannot have been acknowledged");
	setup(&w, 3, 3, 3, 2, 10, false);
	sim_writer_stop(&w.a);
	for (int i = 0; i < 3; i++) {
		sim_cluster_kill(w.c, i, false, false);
		sim_cluster_start(w.c, i);
		if (i >= copies)
			(void)sim_bookie_drop(w.c->bookies[i], w.a.ledger_id,
			    9);
	}
	sim_cluster_advance(w.c, MINUTE);
	is_int(run(&w, &w.one), BK_OK, "the repair succeeds");
	is_int(w.one.result.copied, acknowledged,
	    "the entry is copied only if it is on an ack quorum");
	is_int(w.one.result.recovered, 0, "the ledger stays open");
	teardown(&w, "unconfirmed");
}

static void
test_corrupt_entry(void)
{
	struct world w;
	int which;

	tap_case("only a deep repair finds a corrupt entry in mid-ledger");
	setup(&w, 4, 3, 3, 2, 500, true);
	which = sim_writer_member(&w.a, 0);
	(void)sim_bookie_corrupt(w.c->bookies[which], w.a.ledger_id, 77);
	is_int(run(&w, &w.one), BK_OK, "the default repair succeeds");
	is_int(w.one.result.copied, 0,
	    "the default repair does not notice the corrupt entry");
	w.options.check.deep = true;
	is_int(run(&w, &w.one), BK_OK, "the deep repair succeeds");
	/* The simulated bookie keeps its old copy when an entry is written
	 * again, as a Java bookie may. The repair must therefore replace the
	 * bookie. */
	ok(!is_member(&w, which),
	    "the bookie that keeps the corrupt replica is replaced");
	is_int(count_underreplicated(&w), 0, "every entry is fully replicated");
	teardown(&w, "damage");
}

static void
test_open_ledger(bool alive)
{
	struct bk_ledger_meta m;
	struct world w;
	int dead;

	tap_case("an open ledger with a lost member is %s",
	    alive ? "left to its running writer" :
		    "recovered if its writer is dead");
	setup(&w, 6, 3, 3, 2, 200, false);
	if (!alive)
		sim_writer_stop(&w.a);
	dead = sim_writer_member(&w.a, 0);
	sim_cluster_kill(w.c, dead, false, false);
	sim_cluster_advance(w.c, BK_SECOND);
	start(&w, &w.one);
	sim_cluster_advance(w.c, BK_SECOND);
	ok(!w.one.ended && w.one.waiting == 1,
	    "the repair waits for the writer");
	if (alive)
		sim_writer_more(&w.a, 400);
	ok(sim_cluster_run(w.c, &w.one.ended, MINUTE) && w.one.status == BK_OK,
	    "the repair then succeeds: %s", bk_status_name(w.one.status));
	read_metadata(&w, &m);
	if (alive) {
		is_int(m.state, BK_LEDGER_OPEN, "the ledger stays open");
		ok(m.nfragments == 2, "the writer has started a new fragment");
		ok(!w.a.failed, "the writer has not failed");
		is_int(w.one.result.recovered, 0,
		    "the repair did not recover the ledger");
		sim_writer_more(&w.a, 600);
		sim_cluster_advance(w.c, BK_SECOND);
		is_int(w.a.acked, 599, "all later entries are acknowledged");
	} else {
		is_int(m.state, BK_LEDGER_CLOSED, "the ledger is closed");
		is_int(m.last_entry, 199, "no entry is lost");
		is_int(w.one.result.recovered, 1,
		    "the repair recovered the ledger");
		is_int(count_underreplicated(&w), 0,
		    "every entry is fully replicated");
	}
	bk_ledger_meta_fini(&m);
	ok(!is_member(&w, dead), "the lost bookie is in no ensemble");
	teardown(&w, "an open ledger");
}

static void
test_concurrent_repairs(void)
{
	struct world w;

	tap_case("the repair lock keeps concurrent repairs apart");
	setup(&w, 6, 4, 3, 2, 2000, true);
	sim_cluster_kill(w.c, sim_writer_member(&w.a, 3), false, true);
	sim_cluster_kill(w.c, sim_writer_member(&w.a, 0), false, false);
	sim_cluster_advance(w.c, BK_SECOND);
	start(&w, &w.one);
	start(&w, &w.two);
	(void)sim_cluster_run(w.c, &w.one.ended, 5 * MINUTE);
	(void)sim_cluster_run(w.c, &w.two.ended, 5 * MINUTE);
	ok(w.one.ended && w.one.status == BK_OK, "the first repair succeeds");
	ok(w.two.ended && w.two.status == BK_OK, "the second repair succeeds");
	ok(w.one.fragment_repaired == 0 || w.two.fragment_repaired == 0,
	    "only one of them copies entries");
	is_int(count_underreplicated(&w), 0, "every entry is fully replicated");
	teardown(&w, "two at once");
}

static void
drop_entries(struct world *w, int bookie, int64_t first, int64_t last)
{
	for (int64_t e = first; e <= last; e++)
		(void)sim_bookie_drop(w->c->bookies[bookie], w->a.ledger_id, e);
}

static void
test_apache_lock(void)
{
	struct world w;
	int dead;

	tap_case("Apache's repair lock prevents a replacement, but no refill");
	setup(&w, 4, 3, 3, 2, 200, true);
	is_int(run(&w, &w.one), BK_OK, "the ledger is healthy");
	w.options.lock_wait = 0;
	drop_entries(&w, sim_writer_member(&w.a, 0), 50, 149);
	mark(&w);
	mem_put(w.c->store, LOCK, "bookieId: \"other pid 2\"\n");
	is_int(run(&w, &w.one), BK_EHELD,
	    "another bk-ledger is left to refill");
	mem_remove(w.c->store, LOCK);
	mem_put(w.c->store, LOCK, "bookieId: \"java\"\n");
	is_int(run(&w, &w.one), BK_OK, "the refill does not wait for Apache");
	is_int(count_underreplicated(&w), 0, "every entry is fully replicated");
	ok(!is_marked(&w), "the mark is gone");

	dead = sim_writer_member(&w.a, 1);
	sim_cluster_kill(w.c, dead, false, true);
	sim_cluster_advance(w.c, BK_SECOND);
	is_int(run(&w, &w.one), BK_EHELD, "a replacement needs the lock");
	ok(is_member(&w, dead) && w.one.result.copied == 0,
	    "nothing is copied to a spare bookie without the lock");
	w.options.lock_wait = MINUTE;
	start(&w, &w.one);
	sim_cluster_advance(w.c, 5 * BK_SECOND);
	mem_remove(w.c->store, LOCK);
	(void)sim_cluster_run(w.c, &w.one.ended, MINUTE);
	ok(w.one.ended && w.one.status == BK_OK && !is_member(&w, dead),
	    "the bookie is replaced once the lock is free");
	teardown(&w, "Apache's lock");
}

static void
test_gap_without_list(enum bk_status list_error, int e, int64_t first,
    int64_t last)
{
	struct sim_bookie *b;
	struct world w;

	tap_case("entries %d to %d of %d bookies are found missing after %s",
	    (int)first, (int)last, e, bk_status_name(list_error));
	setup(&w, e, e, 3, 2, 4000, true);
	b = w.c->bookies[sim_writer_member(&w.a, 0)];
	sim_bookie_faults(b)->list_error = list_error;
	drop_entries(&w, sim_writer_member(&w.a, 0), first, last);
	is_int(run(&w, &w.one), BK_OK, "the repair succeeds");
	is_int(count_underreplicated(&w), 0, "every entry is fully replicated");
	is_int(w.one.result.copied, (last - first + 1) * 3 / e,
	    "only the missing entries are copied");
	ok(sim_bookie_requests(b, BK_OP_READ) < 300,
	    "the bookie gets few reads: %zu",
	    sim_bookie_requests(b, BK_OP_READ));
	teardown(&w, "no entry list");
}

static void
test_killed_repair(void)
{
	struct world w;
	int dead;
	int64_t i;

	tap_case("a second repair completes one that was killed");
	for (i = 1; i < 6; i++) {
		setup(&w, 5, 3, 3, 2, 3000, true);
		dead = sim_writer_member(&w.a, 0);
		sim_cluster_kill(w.c, dead, false, true);
		sim_cluster_advance(w.c, BK_SECOND);
		mark(&w);
		w.options.rate = SLOW_RATE;
		start(&w, &w.one);
		sim_cluster_advance(w.c, i * 15 * BK_MS);
		bk_fiber_cancel(&w.one.fiber);
		mem_client_expire(w.one.process->tree.meta);
		sim_cluster_advance(w.c, BK_SECOND);
		ok(is_marked(&w) || !is_member(&w, dead),
		    "killed after %d ms: the mark stays unless the "
		    "repair was complete",
		    (int)i * 15);
		is_int(run(&w, &w.two), BK_OK, "a second repair succeeds");
		ok(!is_member(&w, dead) && !is_marked(&w),
		    "the lost bookie is replaced and the mark is removed");
		is_int(count_underreplicated(&w), 0,
		    "every entry is fully replicated");
		sim_oracle_check_final(&w.oracle, &w.a);
		teardown(&w, "killed halfway");
	}
}

/* The repair's lock ends with its metadata session. After the session expires,
 * another process may hold the lock, so the repair must stop. */
static void
test_lost_lock(void)
{
	struct bk_ledger_meta m;
	struct world w;
	int dead;

	tap_case("a repair that loses its lock does not change the metadata");
	setup(&w, 5, 3, 3, 2, 3000, true);
	dead = sim_writer_member(&w.a, 0);
	sim_cluster_kill(w.c, dead, false, false);
	sim_cluster_advance(w.c, BK_SECOND);
	w.options.rate = SLOW_RATE;
	start(&w, &w.one);
	sim_cluster_advance(w.c, 30 * BK_MS);
	mem_client_expire(w.one.process->tree.meta);
	(void)sim_cluster_run(w.c, &w.one.ended, MINUTE);
	is_int(w.one.status, BK_ESESSION,
	    "the repair fails when its session expires");
	ok(is_member(&w, dead), "the ledger metadata is unchanged");
	is_int(run(&w, &w.one), BK_OK, "the next repair succeeds");
	read_metadata(&w, &m);
	is_int((int64_t)m.nfragments, 1, "no fragment is added");
	bk_ledger_meta_fini(&m);
	teardown(&w, "lock lost");
}

static struct mem_plan
lose_first_update(void *arg, const struct mem_call *call)
{
	bool *has_lost = arg;

	if (*has_lost || strcmp(call->op, "set") != 0)
		return ((struct mem_plan){.fate = MEM_DO});
	*has_lost = true;
	return ((struct mem_plan){.fate = MEM_LOSE_REQUEST});
}

/* Without the lock, the spare may free its copy before the metadata lists it. */
static void
test_lock_lost_in_update(void)
{
	bool has_lost = false;
	struct world w;
	int dead;

	tap_case("a repair does not retry its update in a new session");
	setup(&w, 5, 3, 3, 2, 100, true);
	dead = sim_writer_member(&w.a, 0);
	sim_cluster_kill(w.c, dead, false, false);
	sim_cluster_advance(w.c, BK_SECOND);
	mem_store_plan(w.c->store, lose_first_update, &has_lost);
	start(&w, &w.one);
	ok(sim_cluster_run(w.c, &has_lost, MINUTE), "the update is sent");
	mem_client_expire(w.one.process->tree.meta);
	(void)sim_cluster_run(w.c, &w.one.ended, MINUTE);
	ok(w.one.status != BK_OK, "the repair fails");
	ok(is_member(&w, dead), "the ledger metadata is unchanged");
	is_int(run(&w, &w.one), BK_OK, "the next repair succeeds");
	teardown(&w, "lock lost in the update");
}

/* Move the ledger from its first member to the only other bookie. */
static void
move_ledger(void *arg)
{
	struct world *w = arg;
	struct ledger_move move = {.ledger_id = w->a.ledger_id, .who = "test"};
	struct bk_ledger_meta m;
	int spare = 0;

	if (!sim_cluster_metadata(w->c, move.ledger_id, &m, &move.version))
		abort();
	while (is_member(w, spare))
		spare++;
	move.from = m.fragments[0].bookies[0];
	move.to = sim_bookie_id(w->c->bookies[spare]);
	w->one.status = ledger_move_run(&w->one.process->client, &move);
	w->one.ended = true;
	bk_ledger_meta_fini(&m);
}

static void
test_lock_lost_in_move(void)
{
	bool has_lost = false;
	struct world w;
	int source;

	tap_case("a move does not retry its update in a new session");
	setup(&w, 4, 3, 3, 2, 100, true);
	source = sim_writer_member(&w.a, 0);
	mem_store_plan(w.c->store, lose_first_update, &has_lost);
	sim_process_run(w.one.process, &w.one.fiber, move_ledger, &w);
	ok(sim_cluster_run(w.c, &has_lost, MINUTE), "the update is sent");
	mem_client_expire(w.one.process->tree.meta);
	(void)sim_cluster_run(w.c, &w.one.ended, MINUTE);
	is_int(w.one.status, BK_ESESSION, "the move fails");
	ok(is_member(&w, source), "the ledger metadata is unchanged");
	teardown(&w, "lock lost in a move");
}

/* Remove an entry from the first bookie that receives a new copy, and run until the task
 * ends. Return whether the metadata ever listed the incomplete copy. */
static bool
lists_incomplete_copy(struct world *w)
{
	bool was_listed = false;
	struct bk_bytes entry;
	int target = -1;

	while (!sim_cluster_run(w->c, &w->one.ended, BK_MS / 50)) {
		for (int i = 0; target < 0 && i < w->c->nbookies; i++)
			if (!is_member(w, i) &&
			    sim_bookie_drop(w->c->bookies[i], w->a.ledger_id,
				5))
				target = i;
		was_listed |= target >= 0 && is_member(w, target) &&
		    !sim_bookie_holds(w->c->bookies[target], w->a.ledger_id, 5,
			&entry);
	}
	ok(target >= 0, "the new bookie loses an entry");
	return (was_listed);
}

enum task { REPAIR, RAISE, MOVE };

static void
test_incomplete_copy(enum task task, const char *name, int spares,
    enum bk_status expected)
{
	struct world w;

	tap_case("%s with %d spare(s) lists no incomplete copy", name, spares);
	setup(&w, 2 + spares, 2, 2, 2, 1000, true);
	if (task == REPAIR)
		sim_cluster_kill(w.c, sim_writer_member(&w.a, 0), false, false);
	sim_cluster_advance(w.c, BK_SECOND);
	w.options.copies = task == RAISE ? 3 : 0;
	if (task == MOVE)
		sim_process_run(w.one.process, &w.one.fiber, move_ledger, &w);
	else
		start(&w, &w.one);
	ok(!lists_incomplete_copy(&w), "that copy is never listed");
	is_int(w.one.status, expected,
	    "the task fails unless it can choose another bookie");
	is_int(count_underreplicated(&w), 0, "every entry is fully replicated");
	teardown(&w, name);
}

static void
test_no_spare(void)
{
	struct world w;
	int dead;

	tap_case("without a spare, a repair fails or waits for the bookie");
	setup(&w, 3, 3, 3, 2, 300, true);
	dead = sim_writer_member(&w.a, 0);
	sim_cluster_kill(w.c, dead, false, false);
	sim_cluster_advance(w.c, BK_SECOND);
	mark(&w);
	is_int(run(&w, &w.one), BK_ENOTENOUGH,
	    "the repair reports that there is no spare");
	ok(is_marked(&w), "the mark stays");
	start(&w, &w.one);
	sim_cluster_advance(w.c, 2 * BK_SECOND);
	sim_cluster_start(w.c, dead);
	(void)sim_cluster_run(w.c, &w.one.ended, MINUTE);
	is_int(w.one.status, BK_OK,
	    "the repair succeeds when the bookie returns");
	ok(is_member(&w, dead) && !is_marked(&w),
	    "the bookie stays in the ensemble and the mark is removed");
	teardown(&w, "no spare");
}

static void
test_samples_once(void)
{
	struct world w;
	struct sim_bookie *b;
	size_t before;

	tap_case("a repair reads the sample of an intact replica only once");
	setup(&w, 3, 3, 3, 2, 1, true);
	b = w.c->bookies[sim_writer_member(&w.a, 2)];
	before = sim_bookie_requests(b, BK_OP_READ);
	sim_cluster_kill(w.c, sim_writer_member(&w.a, 0), false, true);
	ok(run(&w, &w.one) == BK_ENOTENOUGH && w.one.waiting > 0,
	    "the repair checks repeatedly while it waits for a spare");
	is_int(sim_bookie_requests(b, BK_OP_READ) - before, 1,
	    "the bookie gets one read");
	teardown(&w, "samples");
}

static void
test_unanswered_list(void)
{
	struct world w;
	struct sim_bookie *b;

	tap_case(
	    "an unanswered request for the entry list hides no missing entry");
	setup(&w, 4, 3, 3, 2, 300, true);
	b = w.c->bookies[sim_writer_member(&w.a, 0)];
	(void)sim_bookie_drop(b, w.a.ledger_id, 150);
	sim_bookie_faults(b)->drop_response = 1000;
	start(&w, &w.one);
	sim_cluster_advance(w.c, BK_SECOND);
	sim_bookie_faults(b)->drop_response = 0;
	(void)sim_cluster_run(w.c, &w.one.ended, MINUTE);
	is_int(count_underreplicated(&w), 0, "the entry is restored");
	teardown(&w, "an unanswered list");
}

/* The bookie serves reads, but is too busy for its entry list for `duration`. */
static void
test_refused_list(int64_t duration)
{
	struct world w;
	struct sim_bookie *b;

	tap_case("a list that is refused for %d s hides no missing entry",
	    (int)(duration / BK_SECOND));
	setup(&w, 4, 3, 3, 2, 300, true);
	b = w.c->bookies[sim_writer_member(&w.a, 0)];
	(void)sim_bookie_drop(b, w.a.ledger_id, 150);
	sim_bookie_faults(b)->list_error = BK_ETOOMANY;
	start(&w, &w.one);
	sim_cluster_advance(w.c, duration);
	sim_bookie_faults(b)->list_error = BK_OK;
	(void)sim_cluster_run(w.c, &w.one.ended, MINUTE);
	is_int(count_underreplicated(&w), 0, "the entry is restored");
	teardown(&w, "a refused list");
}

static void
test_pause_after_long_copy(void)
{
	struct world w;
	int which;

	tap_case(
	    "a long copy does not use up the grace period of another bookie");
	setup(&w, 5, 3, 3, 2, 300, true);
	which = sim_writer_member(&w.a, 2);
	sim_cluster_kill(w.c, sim_writer_member(&w.a, 0), false, true);
	w.options.rate = 1000;
	start(&w, &w.one);
	sim_cluster_advance(w.c, 10 * BK_SECOND);
	ok(!w.one.ended, "the copy takes longer than the grace period");
	sim_bookie_faults(w.c->bookies[which])->drop_response = 1000;
	for (int i = 0; i < 3000 && w.one.waiting == 0; i++)
		sim_cluster_advance(w.c, 100 * BK_MS);
	sim_bookie_faults(w.c->bookies[which])->drop_response = 0;
	ok(sim_cluster_run(w.c, &w.one.ended, MINUTE) && is_member(&w, which),
	    "the bookie that paused stays in the ensemble");
	teardown(&w, "a late pause");
}

static void
test_unresponsive_bookie(void)
{
	struct world w;
	int which;

	tap_case("an unresponsive bookie is replaced after the grace period");
	setup(&w, 4, 3, 3, 2, 300, true);
	which = sim_writer_member(&w.a, 0);
	sim_bookie_kill(w.c->bookies[which], false, true);
	start(&w, &w.one);
	sim_cluster_advance(w.c, 4 * BK_SECOND);
	ok(!w.one.ended && is_member(&w, which),
	    "the repair waits for the unresponsive bookie");
	(void)sim_cluster_run(w.c, &w.one.ended, MINUTE);
	is_int(w.one.status, BK_OK,
	    "the repair succeeds after the grace period");
	ok(!is_member(&w, which), "the unresponsive bookie is replaced");
	is_int(count_underreplicated(&w), 0, "every entry is fully replicated");
	teardown(&w, "a silent bookie");
}

static void
test_no_replica_left(void)
{
	struct bk_ledger_meta m;
	struct bk_runs given = {0};
	struct world w;
	int a, b;

	tap_case("entries without a replica are given up only on request");
	setup(&w, 6, 3, 2, 2, 300, true);
	a = sim_writer_member(&w.a, 0);
	b = sim_writer_member(&w.a, 1);
	sim_cluster_kill(w.c, a, false, true);
	sim_cluster_kill(w.c, b, false, true);
	sim_cluster_advance(w.c, BK_SECOND);
	ok(run(&w, &w.one) != BK_OK, "the repair fails: %s",
	    bk_status_name(w.one.status));
	is_int(w.one.result.entry % 3, 0,
	    "it reports an entry that only the lost bookies had");
	ok(is_member(&w, a) && is_member(&w, b), "nothing is changed");
	w.options.lose = true;
	is_int(run(&w, &w.one), BK_OK,
	    "the repair succeeds with the lose option");
	is_int(w.one.lost.set.n, 100, "every lost entry is reported");
	read_metadata(&w, &m);
	is_int(bk_lost_read(&m, &given), 0,
	    "the metadata has a list of lost entries");
	is_int(given.set.n, 100, "the list has every lost entry");
	ok(bk_runs_contain(&given, 0) && !bk_runs_contain(&given, 1),
	    "the list omits entries that have a replica");
	is_int(m.last_entry, 299, "the last entry id is unchanged");
	bk_ledger_meta_fini(&m);
	bk_runs_fini(&given);
	ok(!is_member(&w, a) && !is_member(&w, b),
	    "the lost bookies are in no ensemble");
	w.options.lose = false;
	is_int(run(&w, &w.one), BK_OK, "a later repair succeeds");
	is_int(w.one.result.copied, 0, "the later repair copies nothing");
	is_int(count_underreplicated(&w), 100,
	    "only the lost entries lack replicas");
	teardown(&w, "nothing left");
}

static void
test_unreachable_replica(void)
{
	struct world w;
	int a, b;

	tap_case("an entry that a registered bookie may have is not given up");
	setup(&w, 5, 2, 2, 2, 100, true);
	a = sim_writer_member(&w.a, 0);
	b = sim_writer_member(&w.a, 1);
	sim_cluster_kill(w.c, a, false, true);
	sim_bookie_kill(w.c->bookies[b], false, true);
	sim_cluster_advance(w.c, BK_SECOND);
	w.options.lose = true;
	ok(run(&w, &w.one) != BK_OK,
	    "the repair fails while a registered bookie is unresponsive: "
	    "%s",
	    bk_status_name(w.one.status));
	is_int(w.one.lost.set.n, 0, "no entry is given up");
	sim_cluster_start(w.c, b);
	sim_cluster_advance(w.c, BK_SECOND);
	is_int(run(&w, &w.one), BK_OK,
	    "the repair succeeds when the bookie returns");
	is_int(w.one.lost.set.n, 0, "no entry was lost");
	is_int(count_underreplicated(&w), 0, "every entry is fully replicated");
	teardown(&w, "not lost");
}

/* Move each member's data to another bookie without changing the metadata, and return
 * the last of those bookies. */
static int
move_unlisted(struct world *w)
{
	int to = -1;

	for (int p = 0; p < w->a.params.ensemble_size; p++) {
		do
			to++;
		while (is_member(w, to));
		sim_bookie_move(w->c->bookies[sim_writer_member(&w->a, p)],
		    w->c->bookies[to], w->a.ledger_id);
	}
	return (to);
}

/* Store `m` as the ledger's metadata, and free it. */
static void
replace_metadata(struct world *w, struct bk_ledger_meta *m)
{
	char path[BK_PATH_MAX + 1];
	struct bk_buf data = {0};

	if (bk_ledger_meta_encode(m, &data) != 0)
		abort();
	(void)bk_ledger_path(&w->one.process->tree, w->a.ledger_id, path);
	mem_store_trace(w->c->store, NULL, NULL);
	bk_meta_set(w->one.process->tree.meta, path, bk_buf_content(&data), -1,
	    bk_meta_ignore, NULL);
	sim_cluster_advance(w->c, BK_SECOND);
	bk_buf_fini(&data);
	bk_ledger_meta_fini(m);
}

/* Make the metadata describe a ledger that is `longer` by some bytes, and was written
 * `later_ms` later. If that is 0, the metadata has no times, as after a recovery. */
static void
falsify_metadata(struct world *w, int64_t longer, int64_t later_ms)
{
	struct bk_ledger_times times;
	struct bk_ledger_meta m;

	read_metadata(w, &m);
	m.length += longer;
	(void)bk_ledger_times_get(&m, &times);
	times.min_ms += later_ms;
	times.max_ms += later_ms;
	bk_ledger_meta_remove_custom(&m, BK_TIMES_KEY);
	if (later_ms != 0 && bk_ledger_times_set(&m, &times) != 0)
		abort();
	replace_metadata(w, &m);
}

static void
test_unlisted_copy(int e, int qw, enum bk_status list_error)
{
	struct world w;
	struct sim_bookie *b;

	tap_case(
	    "moved entries are found with quorum %d/%d and the list status %s",
	    e, qw, bk_status_name(list_error));
	setup(&w, 2 * e + 1, e, qw, qw, 3000, true);
	b = w.c->bookies[move_unlisted(&w)];
	sim_bookie_faults(b)->list_error = list_error;
	falsify_metadata(&w, 0, 0);
	is_int(run(&w, &w.one), BK_OK, "the repair succeeds");
	is_int(count_underreplicated(&w), 0, "every entry is fully replicated");
	is_int(sim_bookie_requests(b, BK_OP_LIST), 1, "one search suffices");
	teardown(&w, "moved entries");
}

static void
test_foreign_copy(int64_t longer, int64_t later_ms, const char *what)
{
	struct world w;
	struct sim_bookie *b;

	tap_case("an unlisted copy is not used if %s", what);
	setup(&w, 2, 1, 1, 1, 100, true);
	b = w.c->bookies[move_unlisted(&w)];
	falsify_metadata(&w, longer, later_ms);
	if (longer == 0 && later_ms == 0)
		ok(sim_bookie_drop(b, w.a.ledger_id, 99),
		    "it lacks the last entry");
	is_int(run(&w, &w.one), BK_ENOENTRY, "the repair fails");
	is_int(w.one.result.copied, 0, "nothing is copied");
	teardown(&w, "foreign copy");
}

static void
test_copy_with_line_times(void)
{
	struct bk_ledger_meta m;
	struct world w;
	struct sim_bookie *b;

	tap_case("the times of lines do not identify an unlisted copy");
	setup(&w, 2, 1, 1, 1, 100, true);
	b = w.c->bookies[move_unlisted(&w)];
	read_metadata(&w, &m);
	is_int(bk_ledger_mark_line_times(&m, 0), 0,
	    "the ledger has line times");
	replace_metadata(&w, &m);
	ok(sim_bookie_drop(b, w.a.ledger_id, 99),
	    "the copy lacks the last entry");
	is_int(run(&w, &w.one), BK_ENOENTRY, "the repair fails");
	is_int(w.one.result.copied, 0, "nothing is copied");
	teardown(&w, "line times");
}

/* Each bookie has one entry, so only the lengths can link the first to the last. */
static void
test_copy_before_gap(bool allows_gaps)
{
	struct bk_ledger_meta m;
	struct world w;

	tap_case("an unlisted copy before a gap is %s",
	    allows_gaps ? "used if lines were omitted" : "otherwise foreign");
	setup(&w, 5, 2, 1, 1, 1, false);
	w.a.close = true;
	w.a.last_gap = 1000;
	bk_writer_set_gap(w.a.w, w.a.last_gap);
	sim_writer_more(&w.a, 2);
	sim_cluster_advance(w.c, BK_SECOND);
	(void)move_unlisted(&w);
	falsify_metadata(&w, 0, 0);
	read_metadata(&w, &m);
	if (allows_gaps &&
	    bk_ledger_meta_set_custom(&m, BK_GAPS_KEY, "0", 1) != 0)
		abort();
	replace_metadata(&w, &m);
	is_int(run(&w, &w.one), allows_gaps ? BK_OK : BK_ENOENTRY,
	    "the repair %s", allows_gaps ? "succeeds" : "fails");
	teardown(&w, "gap");
}

static void
test_unlisted_unreachable(void)
{
	struct world w;
	int holder;

	tap_case(
	    "entries are given up only after every registered bookie has responded");
	setup(&w, 3, 1, 1, 1, 100, true);
	holder = move_unlisted(&w);
	sim_cluster_kill(w.c, 3 - holder - sim_writer_member(&w.a, 0), false,
	    true);
	sim_bookie_kill(w.c->bookies[holder], false, true);
	sim_cluster_advance(w.c, BK_SECOND);
	w.options.lose = true;
	is_int(run(&w, &w.one), BK_EUNREACHABLE, "the repair fails");
	is_str(w.one.result.unsearched, sim_bookie_id(w.c->bookies[holder]),
	    "it names the silent bookie");
	is_int(w.one.lost.set.n, 0, "no entry is given up");
	sim_cluster_start(w.c, holder);
	sim_cluster_advance(w.c, BK_SECOND);
	ok(sim_bookie_corrupt(w.c->bookies[holder], w.a.ledger_id, 50),
	    "one moved entry is corrupted");
	is_int(run(&w, &w.one), BK_OK,
	    "a bookie that is down does not prevent the repair");
	ok(bk_runs_contain(&w.one.lost, 50), "the corrupt entry is given up");
	is_int(count_underreplicated(&w), 1, "all other entries are restored");
	teardown(&w, "silent bookie");
}

static void
test_deleted_ledger(void)
{
	struct world w;

	tap_case("the mark of a deleted ledger is removed");
	setup(&w, 4, 3, 3, 2, 10, true);
	mem_remove(w.c->store, "/ledgers/00/0000/L0000");
	mark(&w);
	is_int(run(&w, &w.one), BK_OK, "the repair succeeds");
	ok(!is_marked(&w), "its mark is gone");
	teardown(&w, "deleted");
}

static void
test_busy_bookies(void)
{
	struct world w;
	int i;

	tap_case("a repair completes when bookies reject half of all requests");
	setup(&w, 4, 3, 3, 2, 300, true);
	sim_cluster_kill(w.c, sim_writer_member(&w.a, 0), true, true);
	for (i = 0; i < w.c->nbookies; i++)
		sim_bookie_faults(w.c->bookies[i])->busy = 500;
	w.options.check.deep = true;
	is_int(run(&w, &w.one), BK_OK, "the repair succeeds");
	for (i = 0; i < w.c->nbookies; i++)
		sim_bookie_faults(w.c->bookies[i])->busy = 0;
	is_int(count_underreplicated(&w), 0, "every entry is fully replicated");
	teardown(&w, "busy");
}

static struct sim_bookie *
member(struct world *w, int position)
{
	return (w->c->bookies[sim_writer_member(&w->a, position)]);
}

/* Return a bookie that the writer did not use. */
static struct sim_bookie *
spare(const struct world *w)
{
	int i = 0;

	while (is_member(w, i))
		i++;
	return (w->c->bookies[i]);
}

/* Kill the first bookie of an ensemble of three. The bookie at position `old`
 * returns no entry timestamps. Check that the repair copies the timestamps from
 * the remaining bookie. */
static void
test_times(int old)
{
	struct sim_bookie *target;
	struct world w;
	int64_t timed = 0, e;

	tap_case("copies keep their times if member %d has none", old);
	setup(&w, 4, 3, 3, 3, 5000, true);
	target = spare(&w);
	sim_bookie_faults(member(&w, old))->no_extensions = true;
	sim_cluster_kill(w.c, sim_writer_member(&w.a, 0), false, false);
	sim_cluster_advance(w.c, BK_SECOND);
	is_int(run(&w, &w.one), BK_OK, "the repair succeeds");
	for (e = 0; e < 5000; e++) {
		int64_t time = sim_bookie_time(target, w.a.ledger_id, e);

		timed += time != 0 &&
		    time ==
			sim_bookie_time(member(&w, 3 - old), w.a.ledger_id, e);
	}
	is_int(timed, 5000, "each copy has the time of its original");
	ok(sim_bookie_requests(target, BK_OP_ADD) == 0 &&
		sim_bookie_requests(target, BK_OP_ADD_BATCH) < 50,
	    "the target receives a few batches");
	ok(sim_bookie_requests(member(&w, old), BK_OP_READ) < 50,
	    "the member without times is hardly read");
	teardown(&w, "times");
}

static void
test_without_batches(void)
{
	struct world w;
	size_t reads = 0;

	tap_case("a repair works between bookies that have no batches");
	setup(&w, 4, 3, 3, 3, 3000, true);
	for (int i = 0; i < w.c->nbookies; i++)
		sim_bookie_faults(w.c->bookies[i])->no_extensions = true;
	sim_cluster_kill(w.c, sim_writer_member(&w.a, 0), false, false);
	sim_cluster_advance(w.c, BK_SECOND);
	is_int(run(&w, &w.one), BK_OK, "the repair succeeds");
	is_int(count_underreplicated(&w), 0, "every entry is fully replicated");
	for (int i = 0; i < w.c->nbookies; i++)
		reads += sim_bookie_requests(w.c->bookies[i], BK_OP_READ);
	ok(reads < 3100, "each entry is read about once");
	teardown(&w, "no batches");
}

static void
test_rate(void)
{
	const int64_t rate = 10000, entries = 1000;
	int64_t bytes, all;
	struct world w;

	tap_case("the rate limit and the counts refer to uncompressed entries");
	setup(&w, 3, 2, 2, 2, entries, true);
	all = sim_payload_sum(KEY, entries - 1, SIZE) +
	    entries * (BK_ENTRY_HEADER + 4);
	sim_cluster_kill(w.c, sim_writer_member(&w.a, 0), false, false);
	sim_cluster_advance(w.c, BK_SECOND);
	w.options.rate = rate;
	start(&w, &w.one);
	ok(!sim_cluster_run(w.c, &w.one.ended, 5 * BK_SECOND),
	    "the repair is still running after 5 s");
	(void)ledger_repair_progress(w.one.result.running, &bytes);
	ok(bytes > rate * 45 / 10 && bytes < rate * 52 / 10,
	    "it has copied the bytes that the limit allows");
	(void)sim_cluster_run(w.c, &w.one.ended, MINUTE);
	is_int(w.one.result.copied, entries, "every entry is counted");
	is_int(w.one.result.bytes, all, "every byte is counted");
	teardown(&w, "rate");
}

int
main(void)
{
	test_lost_bookie(3, 3, 2);
	test_lost_bookie(2, 2, 2);
	test_lost_bookie(5, 3, 2);
	test_retiring_bookie();
	test_missing_entries();
	test_unconfirmed_entry(1);
	test_unconfirmed_entry(2);
	test_corrupt_entry();
	test_open_ledger(true);
	test_open_ledger(false);
	test_concurrent_repairs();
	test_apache_lock();
	/* Apache's bookies have no entry list, and those of older releases send
	 * none for a ledger in limbo. */
	test_gap_without_list(BK_EBADREQ, 3, 0, 3999);
	test_gap_without_list(BK_EBADREQ, 3, 1000, 3999);
	test_gap_without_list(BK_EIO, 3, 100, 3899);
	test_gap_without_list(BK_EIO, 4, 0, 3799);
	test_killed_repair();
	test_lost_lock();
	test_lock_lost_in_update();
	test_lock_lost_in_move();
	test_incomplete_copy(REPAIR, "a repair", 2, BK_OK);
	test_incomplete_copy(RAISE, "adding a copy", 2, BK_OK);
	test_incomplete_copy(RAISE, "adding a copy", 1, BK_EIO);
	test_incomplete_copy(MOVE, "a move", 1, BK_EIO);
	test_no_spare();
	test_samples_once();
	test_unanswered_list();
	test_refused_list(BK_SECOND);
	test_refused_list(MINUTE);
	test_pause_after_long_copy();
	test_unresponsive_bookie();
	test_busy_bookies();
	test_no_replica_left();
	test_unreachable_replica();
	test_unlisted_copy(2, 2, BK_OK);
	test_unlisted_copy(3, 1, BK_OK);
	test_unlisted_copy(1, 1, BK_EBADREQ);
	test_foreign_copy(1, 0, "its length differs");
	test_foreign_copy(0, 60000, "its times differ");
	test_foreign_copy(0, 0, "nothing identifies it");
	test_copy_with_line_times();
	test_copy_before_gap(true);
	test_copy_before_gap(false);
	test_unlisted_unreachable();
	test_deleted_ledger();
	test_times(1);
	test_times(2);
	test_without_batches();
	test_rate();
	return (tap_done());
}
