/*
 * writer_create.c - tests ledger creation in a simulated cluster whose bookies
 * cannot confirm that the new ledger's id is unused.
 */
#include "t/lib/fixtures/writer_world.h"

static void
test_overloaded(void)
{
	struct world w;

	tap_case("an overloaded bookie does not confirm a ledger id");
	begin(&w, 3, 3, 3, 2);
	for (int i = 0; i < 3; i++)
		sim_bookie_faults(w.c->bookies[i])->busy = 1000;
	sim_writer_start(&w.a);
	ok(!sim_cluster_run(w.c, &w.a.created, 30 * BK_SECOND),
	    "the creation waits while every bookie is overloaded");
	for (int i = 0; i < 3; i++)
		sim_bookie_faults(w.c->bookies[i])->busy = 0;
	ok(sim_cluster_run(w.c, &w.a.created, MINUTE) &&
		w.a.create_status == BK_OK,
	    "the creation succeeds after the overload");
	end(&w, "overloaded");
}

static void
test_hung(void)
{
	struct world w;

	tap_case("creation on hung bookies fails after add_timeout");
	begin(&w, 3, 3, 3, 2);
	w.p->client.add_timeout = 2 * MINUTE;
	for (int i = 0; i < 3; i++)
		sim_bookie_faults(w.c->bookies[i])->drop_response = 1000;
	sim_writer_start(&w.a);
	ok(!sim_cluster_run(w.c, &w.a.created, 119 * BK_SECOND),
	    "the creation waits until the time limit");
	ok(sim_cluster_run(w.c, &w.a.created, 10 * BK_SECOND),
	    "the creation ends at the time limit");
	(void)sim_cluster_run(w.c, &w.a.created, 5 * MINUTE);
	is_int(w.a.create_status, BK_ENOTENOUGH, "the creation fails");
	ok(w.p->client.unresponsive, "the client records the cause");
	end(&w, "hung");
}

int
main(void)
{
	test_overloaded();
	test_hung();
	return (tap_done());
}
