/*
 * ledger_repair_plan.c - chooses the bookies that receive missing replicas.
 *
 * Missing or corrupt entries are first copied back to the bookie that should
 * have them. A bookie is instead replaced by one from outside the ensemble if:
 *
 * - it is lost or being retired;
 * - it stays unresponsive beyond the grace period;
 * - it is still faulty after entries were copied back to it; or
 * - all replicas are in the same rack as this bookie.
 */
#include "bk-ledger/repair/ledger_repair_impl.h"

#include "client/core/placement.h"

#include <stdlib.h>
#include <string.h>

void
ledger_repair_clear_plan(struct ledger_repair *r)
{
	int i;

	for (i = 0; i < BK_ENSEMBLE_MAX; i++) {
		free(r->targets[i]);
		r->targets[i] = NULL;
	}
}

enum action { NOTHING, REFILL, REPLACE, MOVE };

static enum action
choose_action(struct ledger_repair *r, const struct member_check *m)
{
	int64_t now = bk_now(r->c->env);

	switch (m->fault) {
	case FAULT_NONE:
		return (NOTHING);
	case FAULT_MISPLACED:
		return (MOVE);
	case FAULT_MISSING_ENTRIES:
	case FAULT_BAD_DIGEST:
		return (r->rounds == 0 ? REFILL : REPLACE);
	case FAULT_UNRESPONSIVE:
		if (now - r->checked_at >= r->options.grace)
			return (REPLACE);
		r->unresponsive = true;
		return (NOTHING);
	case FAULT_LOST:
		return (REPLACE);
	}
	return (NOTHING);
}

static bool
set_target(struct ledger_repair *r, int position, const char *id)
{
	if ((r->targets[position] = strdup(id)) == NULL) {
		r->failure = BK_ENOMEM;
		return (false);
	}
	return (true);
}

/* Choose a replacement bookie for as many as possible of the ensemble positions
 * in the bit mask `replace`. */
static bool
find_spares(struct ledger_repair *r, uint64_t replace)
{
	const struct bk_fragment *s =
	    &r->found->meta
		 .fragments[ledger_repair_fragment(r)->fragment_index];
	size_t e = (size_t)r->found->quorum.ensemble_size, n, used = 0;
	const char *spares[BK_ENSEMBLE_MAX];
	bool any = false;
	int i;

	/* Mark the bookies to be replaced as failed, even if they are only
	 * retiring, so that a replacement may come from the same rack. The
	 * placement policy otherwise avoids the racks of all bookies in the
	 * ensemble. */
	for (i = 0; (size_t)i < e; i++)
		if ((replace >> i & 1) != 0)
			bk_placement_mark_failed(r->c, s->bookies[i]);
	n = bk_placement_choose(r->c, (const char *const *)s->bookies, e,
	    (size_t)__builtin_popcountll(replace), true, spares);
	for (i = 0; (size_t)i < e; i++) {
		if ((replace >> i & 1) == 0)
			continue;
		if (used == n) {
			r->failure = BK_ENOTENOUGH;
			break;
		}
		any = set_target(r, i, spares[used++]) || any;
	}
	return (any);
}

/* Choose a bookie in another rack to replace the healthy bookie at this
 * position. Finding none is not an error. */
static bool
find_spare_in_other_rack(struct ledger_repair *r, int position)
{
	const struct bk_fragment *s =
	    &r->found->meta
		 .fragments[ledger_repair_fragment(r)->fragment_index];
	const char *taken[2 * BK_ENSEMBLE_MAX], *spare;
	size_t n = 0;
	int i;

	for (i = 0; i < r->found->quorum.ensemble_size; i++) {
		taken[n++] = s->bookies[i];
		if (r->targets[i] != NULL)
			taken[n++] = r->targets[i];
	}
	spare = bk_placement_other_rack(r->c, s->bookies[position], taken, n);
	return (spare != NULL && set_target(r, position, spare));
}

bool
ledger_repair_plan(struct ledger_repair *r)
{
	const struct fragment *f = ledger_repair_fragment(r);
	uint64_t replace = 0;
	bool any = false;
	int i;

	ledger_repair_clear_plan(r);
	for (i = 0; i < r->found->quorum.ensemble_size; i++) {
		switch (choose_action(r, &f->members[i])) {
		case NOTHING:
			break;
		case REFILL:
			any =
			    set_target(r, i, ledger_repair_member(r, i)) || any;
			break;
		case REPLACE:
			replace |= UINT64_C(1) << i;
			break;
		case MOVE:
			any = find_spare_in_other_rack(r, i) || any;
			break;
		}
	}
	if (replace != 0)
		any = find_spares(r, replace) || any;
	/* Do not start a copy with options.lose if the repair will fail anyway
	 * for lack of a spare bookie. Such a copy would permanently record
	 * unreadable entries as lost. */
	if (r->options.lose && r->failure == BK_ENOTENOUGH)
		return (false);
	return (any);
}
