/*
 * ledger_repair_plan.c - chooses the bookies that receive missing replicas.
 *
 * Missing or corrupt entries are first copied back to the bookie that should
 * have them. A bookie is instead replaced by one from outside the ensemble if:
 *
 * - it is being retired, or is down and counts as lost (outages.h);
 * - it stays unresponsive beyond the grace period;
 * - it is still faulty after entries were copied back to it; or
 * - all replicas are in the same rack as this bookie, or on its machine.
 *
 * A replacement must have space for the whole fragment; see repair_space.h. One that
 * is slow or silent is chosen last; see ledger_repair_slow.c.
 *
 * No bookie is replaced in an open fragment, because its writer could add
 * entries that the copy would miss. The ledger is closed first.
 */
#include "bk-ledger/repair/copy/ledger_repair_impl.h"

#include "base/xalloc.h"
#include "bk-ledger/repair/copy/repair_space.h"

#include "client/core/error_rank.h"
#include "client/core/placement.h"

#include <stdlib.h>
#include <string.h>
#include <sys/param.h>

/* A running writer adds entries during each copy. If a bookie keeps missing
 * them, the repair of the open fragment stops after this many rounds. */
#define OPEN_ROUNDS_MAX 3

void
ledger_repair_clear_target(struct ledger_repair *r, int position)
{
	repair_space_release(&r->targets[position]);
	free(r->targets[position]);
	r->targets[position] = NULL;
}

void
ledger_repair_clear_plan(struct ledger_repair *r)
{
	for (int i = 0; i < BK_ENSEMBLE_MAX; i++)
		ledger_repair_clear_target(r, i);
	r->has_other_spare = 0;
}

enum action { NOTHING, SET_ASIDE, REFILL, REPLACE, MOVE };

/* Return whether the bookie is down, but not yet for the lost-delay. */
static bool
may_return(const struct ledger_repair *r, int position)
{
	const char *id = ledger_repair_member(r, position);

	for (size_t i = 0; i < r->options.check.navoid; i++)
		if (strcmp(r->options.check.avoid[i], id) == 0)
			return (false);
	return (outages_may_return(r->options.outages, id));
}

static enum action
choose_for_unresponsive(struct ledger_repair *r, int position)
{
	const struct ledger_repair_options *o = &r->options;
	int64_t silence = delays_silent_for(o->check.delays,
	    ledger_repair_member(r, position));

	if (ledger_repair_fragment(r)->members[position].is_skipped ||
	    o->ignores_slow ||
	    (ledger_repair_postpones(r) && silence < o->grace))
		return (SET_ASIDE);
	if (MAX(silence, bk_now(r->c->env) - r->silent_since) < o->grace) {
		r->unresponsive = true;
		return (NOTHING);
	}
	if (!o->keep_unresponsive ||
	    (o->outages != NULL && silence >= o->outages->delay))
		return (REPLACE);
	r->failure = bk_error_most_informative(r->failure, BK_EUNREACHABLE);
	return (NOTHING);
}

static enum action
choose_action(struct ledger_repair *r, int position)
{
	const struct member_check *m =
	    &ledger_repair_fragment(r)->members[position];

	switch (m->fault) {
	case FAULT_NONE:
	case FAULT_LIMBO:
		return (NOTHING);
	case FAULT_MISPLACED:
		return (MOVE);
	case FAULT_MISSING_ENTRIES:
	case FAULT_BAD_DIGEST:
		return (bk_runs_next(&m->missing, 0) > r->refilled ? REFILL :
								     REPLACE);
	case FAULT_UNRESPONSIVE:
		return (choose_for_unresponsive(r, position));
	case FAULT_LOST:
		if (!may_return(r, position))
			return (REPLACE);
		break;
	}
	r->failure = bk_error_most_informative(r->failure, BK_EUNREACHABLE);
	return (NOTHING);
}

/*
 * Choose the action for a bookie of an open fragment, and set r->must_close if
 * the bookie has to be replaced or to leave limbo.
 *
 * An unresponsive bookie is no reason to close the ledger, because the writer
 * may still be able to reach it. The ledger also stays open while too few
 * bookies are writable for a new ledger, because closing it could stop its writer
 * and would restore no replica.
 */
static enum action
choose_open_action(struct ledger_repair *r, int position)
{
	const struct member_check *m =
	    &ledger_repair_fragment(r)->members[position];
	enum action action = choose_action(r, position);

	if (action == SET_ASIDE)
		return (action);
	if (m->fault == FAULT_UNRESPONSIVE) {
		r->failure =
		    bk_error_most_informative(r->failure, BK_EUNREACHABLE);
	} else if (action == REPLACE || m->in_limbo) {
		r->open_member_lost |= m->fault == FAULT_LOST;
		if (bk_placement_check_writable(r->c,
			r->found->quorum.ensemble_size) == BK_OK)
			r->must_close = true;
		else
			r->failure = BK_ENOTENOUGH;
	}
	return (action == REFILL && !r->writer_notified &&
		    r->rounds < OPEN_ROUNDS_MAX ?
		REFILL :
		NOTHING);
}

static void
set_target(struct ledger_repair *r, int position, const char *id)
{
	r->targets[position] = xstrdup(id);
}

/* Make the bookie `id` the target for this position if it has space for the
 * fragment, and return whether it has. Otherwise *rejected gets a copy of its
 * id, which the caller frees. */
static bool
try_spare(struct ledger_repair *r, int position, const char *id,
    char **rejected)
{
	char **target = &r->targets[position];

	*rejected = NULL;
	set_target(r, position, id);
	if (repair_space_reserve(r->c, *target,
		repair_space_needed(r->c, r->ledger_id, r->found,
		    ledger_repair_fragment(r)),
		target))
		return (true);
	*rejected = *target;
	*target = NULL;
	return (false);
}

/* Describe the fragment's ensemble with the targets chosen so far, and without the members
 * in the bit mask `leaving`. */
static void
describe_vacancy(const struct ledger_repair *r, int position, uint64_t leaving,
    struct bk_vacancy *v)
{
	*v = (struct bk_vacancy){.position = position};
	bk_spread_of_fragment(&v->spread, r->c, &r->found->meta,
	    ledger_repair_fragment(r)->fragment_index);
	for (int i = 0; i < v->spread.size; i++) {
		const char *member = ledger_repair_member(r, i);

		v->excluded[v->nexcluded++] = member;
		if (r->targets[i] != NULL && strcmp(r->targets[i], member) != 0)
			v->excluded[v->nexcluded++] = r->targets[i];
		if (r->targets[i] != NULL || (leaving >> i & 1) != 0)
			bk_spread_set(&v->spread, i, r->targets[i]);
	}
}

/* Return whether the bookie at this position refused its missing entries for
 * lack of space. A bookie that an operator made read-only refuses them with the
 * same status, but has space for the whole fragment. */
static bool
member_is_full(struct ledger_repair *r, int position)
{
	const char *id = ledger_repair_member(r, position);

	return (r->write_failure == BK_EREADONLY &&
	    strcmp(r->result->bookie, id) == 0 &&
	    repair_space_query(r->c, id).refill <=
		repair_space_needed(r->c, r->ledger_id, r->found,
		    ledger_repair_fragment(r)));
}

static bool
find_spare(struct ledger_repair *r, int position, uint64_t leaving)
{
	struct bk_vacancy v;
	size_t nfull = 0;
	char *full[BK_ENSEMBLE_MAX], *spare;
	bool is_postponed = false, has_other = false;

	describe_vacancy(r, position, leaving, &v);
	while ((spare = ledger_repair_draw_spare(r, &v, &has_other)) != NULL) {
		is_postponed = ledger_repair_postpones(r) &&
		    delays_lags(r->options.check.delays, spare, BK_UPLOAD);
		if (is_postponed ||
		    try_spare(r, position, spare, &full[nfull]) ||
		    full[nfull] == NULL)
			break;
		v.excluded[v.nexcluded++] = full[nfull++];
		free(spare);
	}
	free(spare);
	for (size_t i = 0; i < nfull; i++)
		free(full[i]);
	r->has_other_spare |= (uint64_t)has_other << position;
	r->has_postponed |= is_postponed;
	if (r->targets[position] != NULL || is_postponed)
		return (!is_postponed);
	r->result->lacks_space = nfull > 0 || member_is_full(r, position);
	r->failure = r->result->lacks_space ? BK_ENOSPACE : BK_ENOTENOUGH;
	return (false);
}

/* Choose a replacement bookie for as many as possible of the ensemble positions
 * in the bit mask `replace`. */
static bool
find_spares(struct ledger_repair *r, uint64_t replace)
{
	bool any = false;

	/* Mark the bookies to be replaced as failed, even if they are only
	 * retiring, so that other fragments choose them last. */
	for (uint64_t m = replace; m != 0; m &= m - 1)
		bk_placement_mark_failed(r->c,
		    ledger_repair_member(r, __builtin_ctzll(m)));
	for (uint64_t m = replace;
	     m != 0 && find_spare(r, __builtin_ctzll(m), m); m &= m - 1)
		any = true;
	return (any);
}

/* Choose a bookie in another rack or on another machine to replace the healthy bookie at
 * this position. */
static bool
find_move_target(struct ledger_repair *r, int position)
{
	bool by_rack = r->options.check.placement == PLACEMENT_RACKS;
	char *full[BK_ENSEMBLE_MAX];
	struct bk_vacancy v;
	size_t nfull = 0;

	describe_vacancy(r, position, 0, &v);
	while (nfull < BK_ENSEMBLE_MAX) {
		const char *id = by_rack ? bk_placement_other_rack(&v) :
					   bk_placement_other_machine(&v);

		if (id == NULL || try_spare(r, position, id, &full[nfull]) ||
		    full[nfull] == NULL)
			break;
		v.excluded[v.nexcluded++] = full[nfull++];
	}
	while (nfull > 0)
		free(full[--nfull]);
	return (r->targets[position] != NULL);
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
		switch (f->closed ? choose_action(r, i) :
				    choose_open_action(r, i)) {
		case NOTHING:
			break;
		case SET_ASIDE:
			r->has_set_aside = true;
			break;
		case REFILL:
			set_target(r, i, ledger_repair_member(r, i));
			any = true;
			break;
		case REPLACE:
			replace |= UINT64_C(1) << i;
			break;
		case MOVE:
			any = find_move_target(r, i) || any;
			break;
		}
	}
	if (replace != 0)
		any = find_spares(r, replace) || any;
	if (!any && r->options.check.placement == PLACEMENT_MACHINES &&
	    fragment_members(r->found, f, FAULT_MISPLACED) != 0) {
		/* Give up the spreading. The next round only verifies the ledger. */
		r->options.check.placement = PLACEMENT_ANY;
		r->retry_spare = true;
	}
	if (any && ledger_repair_postpones(r) &&
	    fragment_needs_unknown(r->c, r->found, f)) {
		r->has_postponed = true;
		return (false);
	}
	/* Do not start a copy with options.lose if the repair will fail anyway
	 * for lack of a spare bookie. Such a copy would permanently record
	 * unreadable entries as lost. */
	if (r->options.lose &&
	    (r->failure == BK_ENOTENOUGH || r->failure == BK_ENOSPACE))
		return (false);
	return (any);
}
