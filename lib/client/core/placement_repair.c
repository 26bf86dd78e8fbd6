/* placement_repair.c - chooses the spares of a repair, and the copies that should move to
 * another rack or machine. */
#include "client/core/placement_impl.h"

#include "base/array.h"

#include <string.h>

/* A test of whether the bookie `id` suits a position. */
typedef bool suits_fn(const struct bk_spread *s, int position, const char *id);

/* List the suitable bookies. They are the slow ones if `wants_slow` is true, and otherwise
 * the healthy ones. */
static void
list_suitable(const struct bk_vacancy *v, suits_fn *suits, bool wants_slow,
    struct bk_candidate_list *l)
{
	size_t n = 0;

	bk_placement_list_writable(v->spread.client, l);
	for (size_t i = 0; i < l->n; i++) {
		const struct bk_recent_failure *f =
		    bk_placement_failure(v->spread.client, l->ids[i]);

		if ((wants_slow ? f != NULL && f->kind == BK_BOOKIE_SLOW :
				  f == NULL) &&
		    !bk_is_among(l->ids[i], v->excluded, v->nexcluded) &&
		    (suits == NULL ||
			suits(&v->spread, v->position, l->ids[i])))
			l->ids[n++] = l->ids[i];
	}
	l->n = n;
}

/* Choose a suitable bookie that is healthy, or else one that is slow. */
static const char *
choose_target(const struct bk_vacancy *v, suits_fn *suits)
{
	struct bk_candidate_list l;

	list_suitable(v, suits, false, &l);
	if (l.n == 0)
		list_suitable(v, suits, true, &l);
	return (bk_placement_choose_best(&v->spread, v->position, &l));
}

void
bk_vacancy_init(struct bk_vacancy *v, const struct bk_spread *s, int position)
{
	*v = (struct bk_vacancy){.spread = *s, .position = position};
	for (int i = 0; i < s->size; i++)
		if (s->members[i].id != NULL)
			v->excluded[v->nexcluded++] = s->members[i].id;
}

/* Return whether the spare `a` leaves fewer write sets confined than `b`. */
static bool
is_safer(const struct bk_vacancy *v, const char *a, const char *b)
{
	struct bk_spread_cost x = bk_spread_try(&v->spread, v->position, a);
	struct bk_spread_cost y = bk_spread_try(&v->spread, v->position, b);

	for (int d = 0; d < BK_DOMAINS; d++)
		if (x.confined[d] != y.confined[d])
			return (x.confined[d] < y.confined[d]);
	return (false);
}

const char *
bk_placement_fill(const struct bk_vacancy *v)
{
	const char *id = NULL;

	(void)bk_placement_replace(&v->spread, UINT64_C(1) << v->position,
	    v->excluded, v->nexcluded, &id);
	return (id);
}

size_t
bk_placement_choose_spare(const struct bk_vacancy *v, const char *out[2])
{
	struct bk_client *c = v->spread.client;
	struct bk_vacancy rest = *v;
	struct bk_candidate_list l;
	const char *slow;

	bk_placement_list_writable(c, &l);
	if (!bk_placement_domains_matter(&v->spread, &l))
		return (bk_placement_choose(c, v->excluded, v->nexcluded, 2,
		    true, out));
	if ((out[0] = bk_placement_fill(v)) == NULL)
		return (0);
	list_suitable(v, NULL, true, &l);
	slow = bk_placement_choose_best(&v->spread, v->position, &l);
	if (slow != NULL && is_safer(v, slow, out[0]))
		out[0] = slow;
	rest.excluded[rest.nexcluded++] = out[0];
	out[1] = bk_placement_fill(&rest);
	return (out[1] != NULL && !is_safer(v, out[0], out[1]) ? 2 : 1);
}

/* The functions below move copies to another rack. */

static const char *
rack_at(const struct bk_spread *s, int position)
{
	const char *id = s->members[position].id;

	return (id != NULL ? bk_rack_of(s->client, id) : "");
}

static bool
is_in_other_rack(const struct bk_spread *s, int position, const char *id)
{
	const char *from = rack_at(s, position),
		   *to = bk_rack_of(s->client, id);

	return (from[0] != '\0' && to[0] != '\0' && strcmp(from, to) != 0);
}

const char *
bk_placement_other_rack(const struct bk_vacancy *v)
{
	return (choose_target(v, is_in_other_rack));
}

/* Return whether all bookies of the write set that starts at position `first`
 * are in one rack. Return false if one of them is in the bit mask `leaving`,
 * which marks the bookies already chosen for replacement. */
static bool
in_one_rack(const struct bk_spread *s, int first, uint64_t leaving)
{
	for (int i = 0; i < s->write_quorum; i++) {
		int position = (first + i) % s->size;

		if ((leaving >> position & 1) != 0 ||
		    strcmp(rack_at(s, position), rack_at(s, first)) != 0)
			return (false);
	}
	return (true);
}

uint64_t
bk_placement_rack_moves(const struct bk_spread *s)
{
	struct bk_vacancy v;
	uint64_t leaving = 0;

	bk_vacancy_init(&v, s, 0);
	for (; s->write_quorum > 1 && v.position < s->size; v.position++)
		if (in_one_rack(s, v.position, leaving) &&
		    bk_placement_other_rack(&v) != NULL)
			leaving |= UINT64_C(1)
			    << (v.position + s->write_quorum - 1) % s->size;
	return (leaving);
}

/* The functions below move copies to another machine. Each move lowers the cost, so the
 * moves come to an end. */

static bool
lowers_exposure(const struct bk_spread *s, int position, const char *id)
{
	struct bk_spread_cost before = bk_spread_measure(s);
	struct bk_spread_cost after = bk_spread_try(s, position, id);

	return (bk_machine_of(s->client, id) != 0 &&
	    after.confined[BK_DOMAIN_MACHINE] <
		before.confined[BK_DOMAIN_MACHINE] &&
	    bk_spread_compare(after, before) < 0);
}

const char *
bk_placement_other_machine(const struct bk_vacancy *v)
{
	return (choose_target(v, lowers_exposure));
}

/* Make the best move in `v`, and return its position as a bit mask, or 0. */
static uint64_t
make_best_move(struct bk_vacancy *v, uint64_t moved)
{
	struct bk_spread_cost lowest = bk_spread_measure(&v->spread);
	const char *best = NULL;
	int position = 0;

	for (v->position = 0; v->position < v->spread.size; v->position++) {
		struct bk_spread_cost cost;
		const char *id;

		if ((moved >> v->position & 1) != 0 ||
		    (id = bk_placement_other_machine(v)) == NULL)
			continue;
		cost = bk_spread_try(&v->spread, v->position, id);
		if (bk_spread_compare(cost, lowest) < 0) {
			lowest = cost;
			best = id;
			position = v->position;
		}
	}
	if (best == NULL)
		return (0);
	bk_spread_set(&v->spread, position, best);
	v->excluded[v->nexcluded++] = best;
	return (UINT64_C(1) << position);
}

uint64_t
bk_placement_machine_moves(const struct bk_spread *s)
{
	uint64_t moved = 0, move;
	struct bk_vacancy v;

	bk_vacancy_init(&v, s, 0);
	while (bk_spread_is_exposed(&v.spread) &&
	    (move = make_best_move(&v, moved)) != 0)
		moved |= move;
	return (moved);
}
