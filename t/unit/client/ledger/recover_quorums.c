/*
 * recover_quorums.c - recovers ledgers of many quorum sizes while each set of bookies fails
 * to be fenced. The recovery may go on only if those bookies cannot acknowledge an entry.
 */
#include "t/lib/fixtures/stored_ledger.h"

#define ENSEMBLE_MAX 4

struct shape {
	int ensemble, write, ack;
};

/* `positions` is a set of the ensemble's positions. */
static bool
can_acknowledge(struct shape q, unsigned positions)
{
	for (int entry = 0; entry < q.ensemble; entry++) {
		int copies = 0;

		for (int i = 0; i < q.write; i++)
			copies +=
			    (positions & 1U << (entry + i) % q.ensemble) != 0;
		if (copies >= q.ack)
			return (true);
	}
	return (false);
}

static void
try_recovery(struct shape q, unsigned unfenced)
{
	static struct world w;
	struct sim_intercept *requests;
	struct sim_process *rival;
	unsigned bookies = 0;

	begin(&w, q.ensemble, q.ensemble, q.write, q.ack);
	sim_writer_start(&w.a);
	ok(sim_cluster_run(w.c, &w.a.created, MINUTE), "a ledger is created");
	sim_writer_more(&w.a, q.ensemble);
	ok(all_acked(&w, MINUTE), "the entries are acknowledged");
	sim_writer_stop(&w.a);
	for (int i = 0; i < q.ensemble; i++)
		bookies |= (unfenced >> i & 1) << sim_cluster_find(w.c,
			       stored(&w)->fragments[0].bookies[i]);
	rival = sim_process_new(w.c, 3);
	requests = sim_intercept(rival);
	sim_fail_requests(SIM_FENCES, bookies, BK_ETIMEOUT);
	(void)bk_recover(&rival->client, w.a.ledger_id, NULL, NULL, NULL);
	ok(((requests->seen & SIM_READS) != 0) != can_acknowledge(q, unfenced),
	    "the recovery reads only if the writer is stopped: %d/%d/%d, unfenced %#x",
	    q.ensemble, q.write, q.ack, unfenced);
	end(&w, "recovery");
}

int
main(void)
{
	struct shape q;

	tap_case(
	    "a recovery fences until no ack quorum is left, for all sizes");
	for (q.ensemble = 1; q.ensemble <= ENSEMBLE_MAX; q.ensemble++)
		for (q.write = 1; q.write <= q.ensemble; q.write++)
			for (q.ack = 1; q.ack <= q.write; q.ack++)
				for (unsigned unfenced = 0;
				     unfenced < 1U << q.ensemble; unfenced++)
					try_recovery(q, unfenced);
	return (tap_done());
}
