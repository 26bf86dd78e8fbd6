/*
 * replicate.c - repair of a ledger in a simulated cluster: lost and emptied
 * members, holes, damage, an open last fragment, two repairers, one that is
 * killed, no spare, nothing left (client-protocol.md 4, 7.2).
 */
#include "bk-ledger/repair/replicate.h"
#include "client/core/lost.h"
#include "t/lib/tap.h"
#include "t/sim/sim_oracle.h"

#include <bsd/string.h>
#include <stdlib.h>

#define MINUTE (60 * BK_SECOND)
#define KEY 7
#define SIZE 300
#define MARK \
	"/ledgers/underreplication/ledgers/0000/0000/0000/0000/" \
	"urL0000000000"
#define LOCK "/ledgers/underreplication/locks/urL0000000000"

struct repair {
	struct sim_process *process;
	struct bk_replication *r;
	bool ended;
	enum bk_status status;
	struct bk_replicate_result result;
	int fragment_repaired, waiting;
	struct bk_runs lost;
};

struct world {
	struct sim_cluster *c;
	struct sim_oracle oracle;
	struct sim_writer a;
	struct repair one, two;
	struct bk_replicate_options options;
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
waiting(void *arg, enum bk_status why, const char *who)
{
	struct repair *r = arg;

	(void)why;
	(void)who;
	r->waiting++;
}

static const struct bk_replicate_events events = {
    .fragment_repaired = fragment_repaired,
    .lost = lost,
    .waiting = waiting,
};

static void
repaired(void *arg, enum bk_status status,
    const struct bk_replicate_result *result)
{
	struct repair *r = arg;

	r->r = NULL;
	r->ended = true;
	r->status = status;
	r->result = *result;
}

static void
begin(struct world *w, int nbookies, int e, int qw, int qa, int64_t entries,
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
	sim_cluster_pass(w->c, 2 * BK_SECOND);
	w->one.process = sim_process_new(w->c, 3);
	w->two.process = sim_process_new(w->c, 2);
	w->options = (struct bk_replicate_options){
	    .grace = 5 * BK_SECOND,
	    .lock_wait = MINUTE,
	    .who = "test",
	};
}

static void
start(struct world *w, struct repair *r)
{
	r->ended = false;
	r->fragment_repaired = 0;
	r->r = sim_need(bk_replicate(&r->process->client, w->a.ledger_id,
	    &w->options, &events, repaired, r));
}

static enum bk_status
run(struct world *w, struct repair *r)
{
	start(w, r);
	return (sim_cluster_run(w->c, &r->ended, 5 * MINUTE) ? r->status :
							       BK_ETIMEOUT);
}

static void
end(struct world *w, const char *what)
{
	struct bk_node_stat stat;
	struct bk_bytes data;

	ok(!mem_get(w->c->store, LOCK, &data, &stat), "%s: no lock is left",
	    what);
	bk_replicate_abort(w->one.r);
	bk_replicate_abort(w->two.r);
	bk_runs_fini(&w->one.lost);
	bk_runs_fini(&w->two.lost);
	is_str(w->c->fault, "", "%s: nothing to blame", what);
	sim_writer_stop(&w->a);
	sim_oracle_fini(&w->oracle);
	sim_cluster_free(w->c);
}

static void
record(const struct world *w, struct bk_ledger_meta *m)
{
	int32_t version;

	if (!sim_cluster_record(w->c, w->a.ledger_id, m, &version))
		abort();
}

static bool
is_named(const struct world *w, int bookie)
{
	struct bk_ledger_meta m;
	bool named;

	record(w, &m);
	named = bk_ledger_meta_names(&m, sim_bookie_id(w->c->bookies[bookie]));
	bk_ledger_meta_fini(&m);
	return (named);
}

/* Entries that do not have all their copies, good ones, on living members. */
static int
short_of_copies(const struct world *w)
{
	struct bk_ledger_meta m;
	struct bk_digester d;
	int wrong = 0, i;
	int64_t e;

	record(w, &m);
	(void)bk_digester_init(&d, m.digest, m.password, m.password_len);
	for (e = 0; e <= m.last_entry; e++) {
		struct bk_quorum q = {m.ensemble_size, m.write_quorum,
		    m.ack_quorum};
		const struct bk_segment *s =
		    &m.segments[bk_ledger_meta_segment(&m, e)];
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
a_lost_bookie(int e, int qw, int qa)
{
	struct world w;
	int dead;

	begin(&w, e + 2, e, qw, qa, 700, true);
	is_int(run(&w, &w.one), BK_OK, "%d/%d/%d: a whole ledger is whole", e,
	    qw, qa);
	is_int(w.one.result.copied, 0, "nothing is copied");
	dead = sim_writer_member(&w.a, 1);
	sim_cluster_kill(w.c, dead, false, true);
	sim_cluster_pass(w.c, BK_SECOND);
	mark(&w);
	is_int(run(&w, &w.one), BK_OK, "a bookie is lost: mended");
	is_int(w.one.fragment_repaired, 1, "one position");
	is_int(w.one.result.copied, (700 * qw + e - 1) / e,
	    "what is striped to it is copied");
	ok(!is_named(&w, dead), "nothing names it any more");
	is_int(short_of_copies(&w), 0, "each entry has its copies");
	ok(!is_marked(&w), "the mark is gone");
	sim_oracle_judge(&w.oracle, &w.a);
	end(&w, "a lost bookie");
}

/* A bookie that serves, but is to be emptied. */
static void
a_retiring_bookie(void)
{
	const char *avoid[1];
	struct world w;
	int which;

	begin(&w, 4, 2, 2, 2, 300, true);
	which = sim_writer_member(&w.a, 0);
	sim_bookie_mood(w.c->bookies[which])->readonly = true;
	sim_cluster_kill(w.c, sim_writer_member(&w.a, 1), false, false);
	sim_cluster_pass(w.c, BK_SECOND);
	avoid[0] = sim_bookie_id(w.c->bookies[which]);
	w.options.check.avoid = avoid;
	w.options.check.navoid = 1;
	is_int(run(&w, &w.one), BK_OK,
	    "a bookie to be emptied gives what it alone has");
	ok(!is_named(&w, which), "and is named no more");
	is_int(short_of_copies(&w), 0, "each entry has its copies");
	end(&w, "a retiring bookie");
}

/* Entries that one member never got, in the middle. */
static void
holes(void)
{
	struct world w;
	int which;
	size_t i;

	begin(&w, 5, 3, 3, 2, 900, true);
	which = sim_writer_member(&w.a, 2);
	for (i = 0; i < 5; i++)
		ok(sim_bookie_drop(w.c->bookies[which], w.a.ledger_id,
		       100 + (int64_t)i),
		    "an entry is not there");
	is_int(run(&w, &w.one), BK_OK, "holes are found and filled");
	is_int(w.one.result.copied, 5, "and only they");
	ok(is_named(&w, which), "the member stays");
	is_int(short_of_copies(&w), 0, "each entry has its copies");
	end(&w, "holes");
}

static void
damage(void)
{
	struct world w;
	int which;

	begin(&w, 4, 3, 3, 2, 500, true);
	which = sim_writer_member(&w.a, 0);
	(void)sim_bookie_spoil(w.c->bookies[which], w.a.ledger_id, 77);
	is_int(run(&w, &w.one), BK_OK, "damage in the middle");
	is_int(w.one.result.copied, 0, "is not looked for by default");
	w.options.check.deep = true;
	is_int(run(&w, &w.one), BK_OK, "it is found when every entry is read");
	/* The simulated bookie keeps the first it got, as a Java one may. */
	ok(!is_named(&w, which), "a bookie that keeps it is replaced");
	is_int(short_of_copies(&w), 0, "each entry has its copies");
	end(&w, "damage");
}

/* A writer is at the last segment. */
static void
an_open_ledger(bool alive)
{
	struct bk_ledger_meta m;
	struct world w;
	int dead;

	begin(&w, 6, 3, 3, 2, 200, false);
	if (!alive)
		sim_writer_stop(&w.a);
	dead = sim_writer_member(&w.a, 0);
	sim_cluster_kill(w.c, dead, false, false);
	sim_cluster_pass(w.c, BK_SECOND);
	start(&w, &w.one);
	sim_cluster_pass(w.c, BK_SECOND);
	ok(!w.one.ended && w.one.waiting == 1, "an open ledger has its grace");
	if (alive)
		sim_writer_more(&w.a, 400);
	ok(sim_cluster_run(w.c, &w.one.ended, MINUTE) && w.one.status == BK_OK,
	    "then it is mended: %s", bk_status_name(w.one.status));
	record(&w, &m);
	if (alive) {
		is_int(m.state, BK_LEDGER_OPEN, "a living writer goes on");
		ok(m.nsegments == 2, "in a segment of his own making");
		ok(!w.a.failed, "undisturbed");
		is_int(w.one.result.recovered, 0, "nobody recovered");
		sim_writer_more(&w.a, 600);
		sim_cluster_pass(w.c, BK_SECOND);
		is_int(w.a.acked, 599, "to the end");
	} else {
		is_int(m.state, BK_LEDGER_CLOSED, "a dead writer's is closed");
		is_int(m.last_entry, 199, "with all its entries");
		is_int(w.one.result.recovered, 1, "by a recovery");
		is_int(short_of_copies(&w), 0, "each entry has its copies");
	}
	bk_ledger_meta_fini(&m);
	ok(!is_named(&w, dead), "nothing names the lost bookie any more");
	end(&w, "an open ledger");
}

static void
two_at_once(void)
{
	struct world w;

	begin(&w, 6, 4, 3, 2, 2000, true);
	sim_cluster_kill(w.c, sim_writer_member(&w.a, 3), false, true);
	sim_cluster_kill(w.c, sim_writer_member(&w.a, 0), false, false);
	sim_cluster_pass(w.c, BK_SECOND);
	start(&w, &w.one);
	start(&w, &w.two);
	(void)sim_cluster_run(w.c, &w.one.ended, 5 * MINUTE);
	(void)sim_cluster_run(w.c, &w.two.ended, 5 * MINUTE);
	ok(w.one.ended && w.one.status == BK_OK, "two at once: the one");
	ok(w.two.ended && w.two.status == BK_OK, "and the other");
	ok(w.one.fragment_repaired == 0 || w.two.fragment_repaired == 0,
	    "one of them does it");
	is_int(short_of_copies(&w), 0, "each entry has its copies");
	w.options.lock_wait = 0;
	mem_put(w.c->store, LOCK, "bookieId: \"java\"\n");
	is_int(run(&w, &w.one), BK_EHELD, "a lock that stays is respected");
	mem_remove(w.c->store, LOCK);
	end(&w, "two at once");
}

static void
killed_halfway(void)
{
	struct world w;
	int dead;
	int64_t i;

	for (i = 1; i < 6; i++) {
		begin(&w, 5, 3, 3, 2, 3000, true);
		dead = sim_writer_member(&w.a, 0);
		sim_cluster_kill(w.c, dead, false, true);
		sim_cluster_pass(w.c, BK_SECOND);
		mark(&w);
		start(&w, &w.one);
		sim_cluster_pass(w.c, i * 15 * BK_MS);
		bk_replicate_abort(w.one.r);
		w.one.r = NULL;
		mem_client_expire(w.one.process->tree.meta);
		sim_cluster_pass(w.c, BK_SECOND);
		ok(is_marked(&w) || !is_named(&w, dead),
		    "killed after %d ms: the mark stays until it is done",
		    (int)i * 15);
		is_int(run(&w, &w.two), BK_OK, "another one ends it");
		ok(!is_named(&w, dead) && !is_marked(&w), "whole, unmarked");
		is_int(short_of_copies(&w), 0, "each entry has its copies");
		sim_oracle_judge(&w.oracle, &w.a);
		end(&w, "killed halfway");
	}
}

/* The session ends while it copies: somebody else may have the lock. */
static void
lock_lost(void)
{
	struct bk_ledger_meta m;
	struct world w;
	int dead;

	begin(&w, 5, 3, 3, 2, 3000, true);
	dead = sim_writer_member(&w.a, 0);
	sim_cluster_kill(w.c, dead, false, false);
	sim_cluster_pass(w.c, BK_SECOND);
	start(&w, &w.one);
	sim_cluster_pass(w.c, 30 * BK_MS);
	mem_client_expire(w.one.process->tree.meta);
	(void)sim_cluster_run(w.c, &w.one.ended, MINUTE);
	is_int(w.one.status, BK_ESESSION, "a lost lock ends it");
	ok(is_named(&w, dead), "before the record is changed");
	is_int(run(&w, &w.one), BK_OK, "the next one does it");
	record(&w, &m);
	is_int((int64_t)m.nsegments, 1, "in its segment");
	bk_ledger_meta_fini(&m);
	end(&w, "lock lost");
}

static void
no_spare(void)
{
	struct world w;
	int dead;

	begin(&w, 3, 3, 3, 2, 300, true);
	dead = sim_writer_member(&w.a, 0);
	sim_cluster_kill(w.c, dead, false, false);
	sim_cluster_pass(w.c, BK_SECOND);
	mark(&w);
	is_int(run(&w, &w.one), BK_ENOTENOUGH, "no spare is told");
	ok(is_marked(&w), "the mark stays");
	start(&w, &w.one);
	sim_cluster_pass(w.c, 2 * BK_SECOND);
	sim_cluster_start(w.c, dead);
	(void)sim_cluster_run(w.c, &w.one.ended, MINUTE);
	is_int(w.one.status, BK_OK, "it comes back: nothing is to be done");
	ok(is_named(&w, dead) && !is_marked(&w), "it is where it was");
	end(&w, "no spare");
}

static void
a_silent_bookie(void)
{
	struct world w;
	int which;

	begin(&w, 4, 3, 3, 2, 300, true);
	which = sim_writer_member(&w.a, 0);
	sim_bookie_kill(w.c->bookies[which], false, true);
	start(&w, &w.one);
	sim_cluster_pass(w.c, 4 * BK_SECOND);
	ok(!w.one.ended && is_named(&w, which),
	    "a registered bookie that is silent is waited for");
	(void)sim_cluster_run(w.c, &w.one.ended, MINUTE);
	is_int(w.one.status, BK_OK, "for the grace");
	ok(!is_named(&w, which), "then it is replaced");
	is_int(short_of_copies(&w), 0, "each entry has its copies");
	end(&w, "a silent bookie");
}

static void
nothing_left(void)
{
	struct bk_ledger_meta m;
	struct bk_runs given = {NULL, 0, 0};
	struct world w;
	int a, b;

	begin(&w, 6, 3, 2, 2, 300, true);
	a = sim_writer_member(&w.a, 0);
	b = sim_writer_member(&w.a, 1);
	sim_cluster_kill(w.c, a, false, true);
	sim_cluster_kill(w.c, b, false, true);
	sim_cluster_pass(w.c, BK_SECOND);
	ok(run(&w, &w.one) != BK_OK, "no copy left: %s",
	    bk_status_name(w.one.status));
	is_int(w.one.result.entry % 3, 0, "of an entry that only they had");
	ok(is_named(&w, a) && is_named(&w, b), "nothing is changed");
	w.options.lose = true;
	is_int(run(&w, &w.one), BK_OK, "given up on purpose");
	is_int(w.one.lost.n, 100, "each is told");
	record(&w, &m);
	is_int(bk_lost_read(&m, &given), 0, "and recorded");
	is_int(given.n, 100, "all of them");
	ok(bk_runs_have(&given, 0) && !bk_runs_have(&given, 1), "no others");
	is_int(m.last_entry, 299, "the end is as it was");
	bk_ledger_meta_fini(&m);
	bk_runs_fini(&given);
	ok(!is_named(&w, a) && !is_named(&w, b), "the lost are gone from it");
	w.options.lose = false;
	is_int(run(&w, &w.one), BK_OK, "after that it is whole");
	is_int(w.one.result.copied, 0, "with nothing more to do");
	is_int(short_of_copies(&w), 100, "but for what was given up");
	end(&w, "nothing left");
}

/* A copy that cannot be reached now is no copy that is lost. */
static void
not_lost(void)
{
	struct world w;
	int a, b;

	begin(&w, 5, 2, 2, 2, 100, true);
	a = sim_writer_member(&w.a, 0);
	b = sim_writer_member(&w.a, 1);
	sim_cluster_kill(w.c, a, false, true);
	sim_bookie_kill(w.c->bookies[b], false, true);
	sim_cluster_pass(w.c, BK_SECOND);
	w.options.lose = true;
	ok(run(&w, &w.one) != BK_OK, "a registered bookie may have it: %s",
	    bk_status_name(w.one.status));
	is_int(w.one.lost.n, 0, "so nothing is given up");
	sim_cluster_start(w.c, b);
	sim_cluster_pass(w.c, BK_SECOND);
	is_int(run(&w, &w.one), BK_OK, "when it is back all is mended");
	is_int(w.one.lost.n, 0, "and nothing was lost");
	is_int(short_of_copies(&w), 0, "each entry has its copies");
	end(&w, "not lost");
}

static void
deleted(void)
{
	struct world w;

	begin(&w, 4, 3, 3, 2, 10, true);
	mem_remove(w.c->store, "/ledgers/00/0000/L0000");
	mark(&w);
	is_int(run(&w, &w.one), BK_OK, "a deleted ledger is whole");
	ok(!is_marked(&w), "its mark is gone");
	end(&w, "deleted");
}

/* Bookies that refuse half of what they are asked get all of it in the end. */
static void
busy_bookies(void)
{
	struct world w;
	int i;

	begin(&w, 4, 3, 3, 2, 300, true);
	sim_cluster_kill(w.c, sim_writer_member(&w.a, 0), true, true);
	for (i = 0; i < w.c->nbookies; i++)
		sim_bookie_mood(w.c->bookies[i])->busy = 500;
	w.options.check.deep = true;
	is_int(run(&w, &w.one), BK_OK,
	    "busy bookies are repaired from, and to");
	for (i = 0; i < w.c->nbookies; i++)
		sim_bookie_mood(w.c->bookies[i])->busy = 0;
	is_int(short_of_copies(&w), 0, "each entry has its copies");
	end(&w, "busy");
}

int
main(void)
{
	a_lost_bookie(3, 3, 2);
	a_lost_bookie(2, 2, 2);
	a_lost_bookie(5, 3, 2);
	a_retiring_bookie();
	holes();
	damage();
	an_open_ledger(true);
	an_open_ledger(false);
	two_at_once();
	killed_halfway();
	lock_lost();
	no_spare();
	a_silent_bookie();
	busy_bookies();
	nothing_left();
	not_lost();
	deleted();
	return (tap_done());
}
