/*
 * writer_change.c - a ledger's writer whose bookies die, stand still or go
 * read-only, with and without spares.
 */
#include "t/lib/fixtures/writer_world.h"

/* A member is killed; a spare is there. */
static void
spare(void)
{
	struct world w;
	const struct bk_ledger_meta *m;
	int victim;

	begin(&w, 4, 3, 3, 2);
	w.a.entries = 100;
	sim_writer_start(&w.a);
	ok(all_acked(&w, MINUTE), "a hundred entries");
	victim = sim_writer_member(&w.a, 1);
	sim_cluster_kill(w.c, victim, false, false);
	sim_writer_more(&w.a, 300);
	ok(all_acked(&w, MINUTE), "two hundred more, a member dead");
	sim_cluster_pass(w.c, BK_SECOND);
	is_int(w.a.replaced, 1, "it was replaced");
	is_str(w.a.lost, sim_bookie_id(w.c->bookies[victim]), "that one");
	m = bk_writer_meta(w.a.w, NULL);
	is_int(m->nsegments, 2, "in a second segment");
	is_int(m->segments[1].first_entry, 100, "from LAC + 1 on");
	is_int(holders(&w, 299), 3, "the spare has new entries");
	is_int(holders(&w, 100), 3, "and those that were in flight");
	w.a.close = true;
	sim_writer_more(&w.a, 301);
	ok(sim_cluster_run(w.c, &w.a.ended, MINUTE) &&
		w.a.close_status == BK_OK,
	    "and the ledger is closed");
	end(&w, "spare");
}

/* Nothing was confirmed in the segment: it is replaced, not added to. */
static void
replaced_in_place(void)
{
	struct world w;
	const struct bk_ledger_meta *m;

	begin(&w, 4, 3, 3, 3);
	sim_cluster_kill(w.c, 0, false, false);
	w.c->registration_lag = MINUTE;
	w.a.entries = 10;
	sim_writer_start(&w.a);
	while (!w.a.created)
		(void)sim_cluster_run(w.c, &w.a.created, BK_SECOND);
	ok(all_acked(&w, MINUTE), "a bookie dead from the start");
	m = bk_writer_meta(w.a.w, NULL);
	is_int(m->nsegments, 1, "leaves one segment");
	is_int(m->segments[0].first_entry, 0, "from 0");
	end(&w, "in place");
}

/* While the store is away, what has its quorum without the dead member goes on
 * being acknowledged. */
static void
no_stall(void)
{
	struct world w;

	begin(&w, 4, 3, 3, 2);
	w.a.entries = 100;
	sim_writer_start(&w.a);
	ok(all_acked(&w, MINUTE), "a hundred entries");
	w.c->meta_down = true;
	sim_cluster_kill(w.c, sim_writer_member(&w.a, 0), false, false);
	sim_writer_more(&w.a, 1000);
	ok(all_acked(&w, BK_SECOND), "the store down, no stall");
	is_int(w.a.replaced, 0, "and nothing replaced");
	w.c->meta_down = false;
	sim_writer_more(&w.a, 1001);
	ok(all_acked(&w, BK_SECOND), "the store back");
	while (w.a.replaced == 0 && !w.a.failed)
		(void)sim_cluster_run(w.c, &w.a.ended, BK_SECOND);
	is_int(w.a.replaced, 1, "the member is replaced");
	sim_writer_more(&w.a, 1100);
	ok(all_acked(&w, BK_SECOND), "and writing goes on");
	is_int(holders(&w, 1099), 3, "on three bookies");
	end(&w, "no stall");
}

/* No spare, but a quorum: one warning, on, and a new bookie is taken in. */
static void
without_spare(void)
{
	struct world w;
	int victim;

	begin(&w, 3, 3, 3, 2);
	w.a.entries = 100;
	sim_writer_start(&w.a);
	(void)all_acked(&w, MINUTE);
	victim = sim_writer_member(&w.a, 2);
	sim_cluster_kill(w.c, victim, false, false);
	sim_writer_more(&w.a, 3000);
	ok(all_acked(&w, MINUTE), "two of three are enough");
	is_int(w.a.without, 1, "with one warning");
	ok(w.c->needed > 0, "and a call for help");
	sim_cluster_start(w.c, victim);
	sim_cluster_pass(w.c, 5 * BK_SECOND);
	sim_writer_more(&w.a, 3100);
	ok(all_acked(&w, MINUTE), "the bookie is back");
	is_int(holders(&w, 3099), 3, "and used again");
	is_int(w.a.replaced, 0, "it is the same one");
	end(&w, "without spare");
}

/* No spare and no quorum: wait for the member, or fail. */
static void
no_quorum(void)
{
	struct world w;
	int victim;

	begin(&w, 2, 2, 2, 2);
	w.a.entries = 100;
	sim_writer_start(&w.a);
	(void)all_acked(&w, MINUTE);
	victim = sim_writer_member(&w.a, 0);
	sim_cluster_kill(w.c, victim, true, false);
	sim_writer_more(&w.a, 200);
	ok(!all_acked(&w, 5 * BK_SECOND), "one of two is not enough");
	sim_cluster_start(w.c, victim);
	ok(all_acked(&w, 5 * BK_SECOND), "but it comes back in time");
	is_int(holders(&w, 150), 2, "and gets what it missed");

	sim_cluster_kill(w.c, victim, true, false);
	w.a.close = true;
	sim_writer_more(&w.a, 300);
	ok(sim_cluster_run(w.c, &w.a.ended, 15 * BK_SECOND),
	    "dead for longer than that");
	is_int(w.a.failure, BK_EOUTCOME, "the outcome is unknown");
	is_int(w.a.close_status, BK_EOUTCOME, "and the close says so");
	is_int(w.a.acked, 199, "nothing more was acknowledged");
	end(&w, "no quorum");
}

/* A slow member is replaced, a slow machine is not. */
static void
slow(void)
{
	struct world w;
	int i;

	begin(&w, 4, 3, 3, 2);
	w.a.entries = 100;
	sim_writer_start(&w.a);
	(void)all_acked(&w, MINUTE);
	for (i = 0; i < 4; i++)
		sim_bookie_pause(w.c->bookies[i],
		    sim_now(w.c->sim) + 4 * BK_SECOND);
	sim_writer_more(&w.a, 200);
	ok(all_acked(&w, 6 * BK_SECOND), "all bookies pause for 4 s");
	is_int(w.a.replaced, 0, "and nobody is replaced");

	sim_bookie_pause(w.c->bookies[sim_writer_member(&w.a, 1)],
	    sim_now(w.c->sim) + 20 * BK_SECOND);
	sim_writer_more(&w.a, 300);
	ok(all_acked(&w, BK_SECOND), "one of them pauses");
	sim_cluster_pass(w.c, 3 * BK_SECOND);
	is_int(w.a.replaced, 1, "and is replaced");
	end(&w, "slow");

	begin(&w, 3, 2, 2, 2);
	w.a.entries = 10;
	sim_writer_start(&w.a);
	(void)all_acked(&w, MINUTE);
	sim_bookie_pause(w.c->bookies[sim_writer_member(&w.a, 1)],
	    sim_now(w.c->sim) + MINUTE);
	sim_writer_more(&w.a, 20);
	ok(all_acked(&w, 3 * BK_SECOND), "a slow one of Qa = Qw, too");
	end(&w, "slow, all needed");
}

static void
read_only(void)
{
	struct world w;

	begin(&w, 4, 3, 3, 2);
	w.a.entries = 100;
	sim_writer_start(&w.a);
	(void)all_acked(&w, MINUTE);
	sim_bookie_mood(w.c->bookies[sim_writer_member(&w.a, 0)])->readonly =
	    true;
	sim_writer_more(&w.a, 200);
	ok(all_acked(&w, MINUTE), "a member turns read-only");
	sim_cluster_pass(w.c, BK_SECOND);
	is_int(w.a.replaced, 1, "and is replaced");
	end(&w, "read-only");
}

/* Two members at once, then one that survived. */
static void
two_at_once(void)
{
	struct world w;
	struct bk_ledger_meta m;
	int32_t version;
	int64_t e;
	int bad = 0;

	begin(&w, 6, 3, 3, 2);
	w.a.entries = 200;
	sim_writer_start(&w.a);
	(void)sim_cluster_run(w.c, &w.a.created, MINUTE);
	sim_cluster_kill(w.c, sim_writer_member(&w.a, 0), true, false);
	sim_cluster_kill(w.c, sim_writer_member(&w.a, 1), true, true);
	ok(all_acked(&w, MINUTE), "two members die in a burst");
	ok(sim_cluster_record(w.c, w.a.ledger_id, &m, &version), "a record");
	for (e = 0; e <= w.a.acked; e++) {
		struct bk_bytes entry;
		const struct bk_segment *s =
		    &m.segments[bk_ledger_meta_segment(&m, e)];
		int i, n = 0;

		for (i = 0; i < 3; i++)
			n += sim_bookie_holds(w.c->bookies[sim_cluster_find(w.c,
						  s->bookies[i])],
			    w.a.ledger_id, e, &entry);
		bad += n < 2;
	}
	bk_ledger_meta_fini(&m);
	is_int(bad, 0, "each acknowledged entry has Qa copies on members");
	end(&w, "two at once");
}

int
main(void)
{
	spare();
	replaced_in_place();
	no_stall();
	without_spare();
	no_quorum();
	slow();
	read_only();
	two_at_once();
	return (tap_done());
}
