/* placement_weight.c - chooses bookies at random, in favour of free space. */
#include "client/core/placement_weight.h"

#include "quorum/quorum.h"

#include <string.h>
#include <sys/param.h>

/* Free space is counted in these units, so that no sum overflows. */
#define UNIT 65536
/* The greatest weight, as a multiple of the other bookies' average. */
#define WEIGHT_LIMIT 2

/* Return a bookie's free space, rounded up to units, or 0 if it is unknown. */
static uint64_t
free_units(const struct bk_client *c, const char *id)
{
	const struct bk_candidates *candidates = &c->candidates;
	int64_t bytes = candidates->free_space != NULL ?
	    candidates->free_space(candidates->arg, id) :
	    0;

	return (((uint64_t)bytes + UNIT - 1) / UNIT);
}

void
bk_weights_init(struct bk_weights *w, struct bk_client *c,
    const char *const *ids, size_t count)
{
	uint64_t sum = 0, nknown = 0;

	for (size_t i = 0; i < count; i++) {
		uint64_t units = free_units(c, ids[i]);

		sum += units;
		nknown += units > 0;
	}
	*w = (struct bk_weights){.client = c,
	    .count = count,
	    .average = nknown > 0 ? (sum + nknown - 1) / nknown : 0};
}

/* Return a bookie's weight, which is at least 1. There are several bookies. */
static uint64_t
weight_of(const struct bk_weights *w, const char *id)
{
	uint64_t own = free_units(w->client, id), others;

	if (own == 0)
		return (w->average);
	others = (w->average * w->count - own) / (w->count - 1);
	return (MIN(own, WEIGHT_LIMIT * MAX(others, 1)));
}

static uint64_t
random_below(void *arg, uint64_t bound)
{
	return (bk_random_below(arg, bound));
}

/* One choice in progress. */
struct draw {
	const struct bk_weights *weights;
	const char *const *ids, *const *exclude;
	size_t nexclude;
	const size_t *chosen;
	size_t nchosen;
};

/* Return the weight of d->ids[index], or 0 if it is excluded or already chosen. */
static uint64_t
chance_of(const struct draw *d, size_t index)
{
	for (size_t i = 0; i < d->nchosen; i++)
		if (d->chosen[i] == index)
			return (0);
	for (size_t i = 0; i < d->nexclude; i++)
		if (d->exclude[i] != NULL &&
		    strcmp(d->exclude[i], d->ids[index]) == 0)
			return (0);
	return (weight_of(d->weights, d->ids[index]));
}

size_t
bk_weights_choose(const struct bk_weights *w, const char *const *ids,
    size_t count, const char *const *exclude, size_t nexclude, size_t n,
    size_t *out)
{
	struct draw d = {w, ids, exclude, nexclude, .chosen = out};
	struct bk_env *env = w->client->env;

	if (w->average == 0 || count <= n)
		return (bk_ensemble_choose(ids, count, exclude, nexclude, n,
		    random_below, env, out));
	for (; d.nchosen < n; d.nchosen++) {
		uint64_t sum = 0, point;
		size_t i;

		for (i = 0; i < count; i++)
			sum += chance_of(&d, i);
		if (sum == 0)
			break;
		point = bk_random_below(env, sum);
		for (i = 0; point >= chance_of(&d, i); i++)
			point -= chance_of(&d, i);
		out[d.nchosen] = i;
	}
	return (d.nchosen);
}
