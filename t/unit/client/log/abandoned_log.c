/* abandoned_log.c - tests what the writer of a log does with its pending entries when it gives up. */
#include "t/lib/tap.h"
#include "t/sim/sim_named_log.h"

static void
give_up(bool loses_session, enum bk_ledger_state expected)
{
	struct sim_cluster *c = sim_cluster_new(1, 2);
	struct log_writer a = {0};
	struct bk_ledger_meta m;
	int32_t version;

	is_int(writer_open(&a, c, "log"), BK_OK, "the log is opened");
	(void)writer_add(&a, 1);
	sim_cluster_advance(c, BK_SECOND);
	/* A session that has ended while nothing was pending does not matter. */
	mem_client_expire(a.p->tree.meta);
	sim_cluster_advance(c, BK_SECOND);
	sim_bookie_pause(c->bookies[0], sim_now(c->sim) + MINUTE);
	(void)writer_add(&a, 1);
	sim_cluster_advance(c, 100 * BK_MS);
	if (loses_session)
		mem_client_expire(a.p->tree.meta);
	sim_cluster_advance(c, BK_SECOND);
	bk_named_log_writer_abandon(a.w);
	sim_cluster_advance(c, BK_SECOND);
	ok(a.failed && a.acked == 1, "the second entry fails");
	bk_ledger_meta_init(&m);
	ok(sim_cluster_metadata(c, a.acked_ledger, &m, &version),
	    "the ledger exists");
	is_int(m.state, expected, "the ledger has the right state");
	bk_ledger_meta_fini(&m);
	bk_named_log_writer_free(a.w);
	sim_cluster_free(c);
}

int
main(void)
{
	tap_case("a writer that has kept its lock closes its ledger");
	give_up(false, BK_LEDGER_CLOSED);
	tap_case("a writer that has looked dead leaves its end to a recovery");
	give_up(true, BK_LEDGER_OPEN);
	return (tap_done());
}
