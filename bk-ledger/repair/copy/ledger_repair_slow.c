/*
 * ledger_repair_slow.c - decides which work a repair leaves out because a bookie is slow or
 * silent (delays.h).
 *
 * The repair of such a member is set aside, so that the other members get their entries at
 * full speed. A copy that cannot do without the bookie, because that is the only source or
 * the only spare, is postponed if the caller allows it.
 */
#include "bk-ledger/repair/copy/ledger_repair_impl.h"

#include "base/array.h"
#include "base/xalloc.h"
#include "client/core/placement.h"

#include <stdlib.h>
#include <string.h>

/* All spares look slow if this process has a narrow uplink, so a repair changes its spare
 * only in the first rounds. */
#define SPARE_ROUNDS 2
#define SPARE_DRAWS 3

bool
ledger_repair_postpones(const struct ledger_repair *r)
{
	return (r->options.postpones != NULL && *r->options.postpones);
}

static bool
is_replacement(const struct ledger_repair *r, int position)
{
	return (strcmp(r->targets[position],
		    ledger_repair_member(r, position)) != 0);
}

bool
ledger_repair_may_drop(void *arg, int position)
{
	const struct ledger_repair *r = arg;
	int targets = 0;

	if (is_replacement(r, position))
		return (r->rounds < SPARE_ROUNDS &&
		    (r->has_other_spare >> position & 1) != 0);
	if (ledger_repair_postpones(r) || r->options.ignores_slow)
		return (true);
	/* The member gets its entries in the next round. */
	for (int i = 0; i < r->found->quorum.ensemble_size; i++)
		targets += r->targets[i] != NULL;
	return (r->rounds == 0 && targets > 1);
}

bool
ledger_repair_remove_dropped(struct ledger_repair *r)
{
	bool any = false;

	for (int i = 0; i < r->found->quorum.ensemble_size; i++) {
		if ((r->copy.dropped >> i & 1) != 0) {
			r->retry_spare |= is_replacement(r, i) ||
			    !(ledger_repair_postpones(r) ||
				r->options.ignores_slow);
			r->has_set_aside |= !is_replacement(r, i);
			ledger_repair_clear_target(r, i);
		}
		any = any || r->targets[i] != NULL;
	}
	return (any);
}

char *
ledger_repair_draw_spare(const struct ledger_repair *r,
    const struct bk_vacancy *v, bool *has_other)
{
	struct delays *delays = r->options.check.delays;
	const char *spares[2];

	for (int draws = 1;; draws++) {
		size_t found;
		char *id;

		delays_avoid_lagging(delays);
		if (delays != NULL)
			found = bk_placement_choose_spare(v, spares);
		else
			found = (spares[0] = bk_placement_fill(v)) != NULL;
		if (found == 0)
			return (NULL);
		id = xstrdup(spares[0]);
		*has_other =
		    found > 1 && !delays_lags(delays, spares[1], BK_UPLOAD);
		if (!*has_other || draws == SPARE_DRAWS ||
		    delays_responds(delays, id))
			return (id);
		free(id);
	}
}

bool
ledger_repair_lists_only_avoided(const struct ledger_repair *r,
    char *const *ids, size_t n)
{
	for (size_t i = 0; i < n; i++)
		if (!bk_is_among(ids[i], r->options.check.avoid,
			r->options.check.navoid))
			return (false);
	return (true);
}

bool
ledger_repair_has_moved(const struct ledger_repair *r)
{
	const struct replica_check_options *o = &r->options.check;
	struct bk_ledger_meta m;
	bool has_moved = bk_ledger_read(r->c->tree, r->ledger_id, BK_NO_WATCH,
			     &m, NULL) == BK_OK;

	for (size_t i = 0; has_moved && i < o->navoid; i++)
		has_moved = !bk_ledger_meta_needs_bookie(&m, o->avoid[i]);
	bk_ledger_meta_fini(&m);
	return (has_moved);
}
