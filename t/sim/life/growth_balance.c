/*
 * growth_balance.c - runs "bk-ledger balance" in a growing cluster.
 *
 * The simulated ledgers are far too small to fill a disk. The planner therefore gets the
 * surveyed cluster with disks that are scaled to the ledgers' lengths. Everything else is
 * the real command.
 */
#include "t/sim/life/growth.h"

#include "bk-bookied/store/store.h"
#include "bk-ledger/balance/run.h"

int __real_balance_plan_make(struct balance_model *m,
    struct balance_plan *plan);
int __wrap_balance_plan_make(struct balance_model *m,
    struct balance_plan *plan);

static int64_t
length_of(const struct life *l, int64_t id)
{
	struct bk_ledger_meta m;
	int64_t length;

	if (!life_metadata(l, id, &m))
		return (0);
	length = m.length;
	bk_ledger_meta_fini(&m);
	return (length);
}

/* Each disk gets the size of all replicas together. */
int
__wrap_balance_plan_make(struct balance_model *m, struct balance_plan *plan)
{
	const struct growth_shell *sh = program_current()->arg;
	const struct growth *g = sh->growth;
	int64_t size = 1;

	for (size_t i = 0; i < m->nreplicas; i++) {
		struct balance_replica *r = &m->replicas[i];

		r->bytes = length_of(g->life, m->ledgers[r->ledger].id);
		size += r->bytes;
	}
	for (size_t i = 0; i < m->ndisks; i++)
		if (m->disks[i].size > 0)
			m->disks[i] = (struct balance_disk){size,
			    size * g->other_data[i] / 100, 2 * size};
	for (size_t i = 0; i < m->nreplicas; i++)
		m->disks[m->bookies[m->replicas[i].bookie].domain[BALANCE_DISK]]
		    .used += m->replicas[i].bytes;
	return (__real_balance_plan_make(m, plan));
}

void
growth_stir_disks(struct growth *g)
{
	struct life *l = g->life;

	for (int i = 0; i < l->nbookies; i++)
		if (sim_chance(l->sim, 150))
			g->other_data[i] = (int)sim_between(l->sim, 0, 50);
}

int
growth_balance(struct growth *g, struct bk_runtime *r)
{
	struct sim *s = g->life->sim;

	return (balance_run(r,
	    sim_chance(s, 500) ? sim_magnitude(s, 4000, 100000) : 0));
}

/* No bookie may keep a copy that a move has left behind, even in a killed run. */
void
growth_verify_balance(struct growth *g)
{
	struct life *l = g->life;
	struct bk_ledger_meta m;
	struct store_ledger kept;

	growth_verify_spread(g);
	for (int id = 0; id < GROWTH_LEDGER_IDS; id++) {
		if (!life_metadata(l, id, &m))
			continue;
		for (int i = 0; i < l->nbookies; i++) {
			const struct machine *b = &l->machines[i];

			if (b->store == NULL || m.state != BK_LEDGER_CLOSED ||
			    bk_ledger_meta_needs_bookie(&m, b->name))
				continue;
			store_ledger(b->store, id, &kept);
			if (kept.last_entry >= 0)
				life_fail(l,
				    "progress: %s keeps ledger %d after balance",
				    b->name, id);
		}
		bk_ledger_meta_fini(&m);
	}
}
