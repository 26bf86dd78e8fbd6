/* growth_commands.c - the commands that the operator of a growing cluster runs. */
#include "t/sim/life/growth.h"

#include "bk-ledger/common/ledger/ledger.h"
#include "bk-ledger/integrity/copies.h"

#include <stdlib.h>
#include <sysexits.h>

/* A low rate leaves time for faults in the middle of a copy. */
static struct repair_batch_options
draw_options(const struct growth *g)
{
	struct sim *s = g->life->sim;

	return ((
	    struct repair_batch_options){.replicate = {.check.exhaustive = true,
					     .grace = LEDGER_REPAIR_GRACE,
					     .lock_wait = MINUTE,
					     .rate = sim_chance(s, 500) ?
						 sim_magnitude(s, 4000,
						     100000) :
						 0},
	    .jobs = (int)sim_between(s, 1, 4),
	    .target = "replicate"});
}

static int
run_repair(struct growth *g, struct bk_runtime *r)
{
	struct repair_batch_options options = draw_options(g);
	int code = EX_UNAVAILABLE;
	int64_t *ids = NULL;
	size_t n;

	options.replicate.spreads = true;
	if (ledger_list_all(r, &ids, &n) == BK_OK)
		code = repair_batch_run(r, ids, n, &options);
	free(ids);
	return (code);
}

static int
run_copies(struct growth *g, struct bk_runtime *r)
{
	struct repair_batch_options options = draw_options(g);

	options.replicate.copies = g->copies;
	return (copies_raise(r, NULL, 0, &options, NULL));
}

static void
verify_copies(struct growth *g)
{
	struct bk_ledger_meta m;

	for (int id = 0; id < GROWTH_LEDGER_IDS; id++) {
		if (!life_metadata(g->life, id, &m))
			continue;
		if (m.write_quorum < g->copies)
			life_fail(g->life,
			    "progress: ledger %d has %d of %d copies", id,
			    m.write_quorum, g->copies);
		bk_ledger_meta_fini(&m);
	}
}

static bool
is_on_one_kernel(const struct life *l, const struct bk_ledger_meta *m, size_t f)
{
	for (int i = 0; i < l->nbookies; i++)
		if (!l->machines[i].shares_kernel &&
		    bk_fragment_has_bookie(m, &m->fragments[f],
			l->machines[i].name))
			return (false);
	return (true);
}

void
growth_verify_spread(struct growth *g)
{
	struct bk_ledger_meta m;

	for (int id = 0; id < GROWTH_LEDGER_IDS; id++) {
		if (!life_metadata(g->life, id, &m))
			continue;
		for (size_t f = 0; f < m.nfragments; f++)
			if (m.fragments[f].first_entry <= m.last_entry &&
			    is_on_one_kernel(g->life, &m, f))
				life_fail(g->life,
				    "progress: ledger %d depends on one kernel",
				    id);
		bk_ledger_meta_fini(&m);
	}
}

const struct growth_command growth_commands[] = {
    {"replicate --copies", run_copies, verify_copies},
    {"replicate", run_repair, growth_verify_spread},
    {"balance", growth_balance, growth_verify_balance},
    {NULL, NULL, NULL},
};
