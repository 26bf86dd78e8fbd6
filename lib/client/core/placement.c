/* placement.c - chooses bookies by their health, rack, machine and free space. */
#include "client/core/placement_impl.h"

#include "base/array.h"
#include "client/core/placement_weight.h"

#include <bsd/string.h>
#include <string.h>
#include <sys/param.h>

#define EXCLUDE_TIME BK_SECOND
#define AVOID_TIME (60 * BK_SECOND)

struct bk_recent_failure *
bk_placement_failure(struct bk_client *c, const char *id)
{
	size_t i;

	for (i = 0; i < c->nfailures; i++)
		if (strcmp(c->failures[i].id, id) == 0)
			return (&c->failures[i]);
	return (NULL);
}

void
bk_placement_mark_failed(struct bk_client *c, const char *id)
{
	struct bk_recent_failure *s = bk_placement_failure(c, id);
	bool known = s != NULL;
	size_t i;

	if (s == NULL && c->nfailures < BK_RECENT_FAILURES_MAX)
		s = &c->failures[c->nfailures++];
	if (s == NULL) {
		s = &c->failures[0];
		for (i = 1; i < c->nfailures; i++)
			if (c->failures[i].since < s->since)
				s = &c->failures[i];
	}
	if (!known)
		s->reported = false;
	/* strlcpy() may truncate a very long bookie id. The id then never
	 * matches, and the only effect is that this failed bookie may be chosen
	 * again. */
	(void)strlcpy(s->id, id, sizeof(s->id));
	s->since = bk_now(c->env);
	s->kind = BK_BOOKIE_FAILED;
}

void
bk_placement_mark_slow(struct bk_client *c, const char *id, bool is_silent)
{
	int64_t now = bk_now(c->env);
	struct bk_recent_failure *s = bk_placement_failure(c, id);

	if (s != NULL && s->kind == BK_BOOKIE_FAILED &&
	    now - s->since < AVOID_TIME)
		return;
	bk_placement_mark_failed(c, id);
	if ((s = bk_placement_failure(c, id)) == NULL)
		return;
	s->since = now - EXCLUDE_TIME;
	s->kind = is_silent ? BK_BOOKIE_SILENT : BK_BOOKIE_SLOW;
}

bool
bk_placement_has_failed(struct bk_client *c, const char *id)
{
	return (bk_placement_failure(c, id) != NULL);
}

void
bk_placement_mark_healthy(struct bk_client *c, const char *id)
{
	struct bk_recent_failure *s = bk_placement_failure(c, id);

	if (s != NULL)
		*s = c->failures[--c->nfailures];
}

void
bk_placement_set_reported(struct bk_client *c, const char *id)
{
	struct bk_recent_failure *s = bk_placement_failure(c, id);

	if (s != NULL)
		s->reported = true;
}

bool
bk_placement_was_reported(struct bk_client *c, const char *id)
{
	const struct bk_recent_failure *s = bk_placement_failure(c, id);

	return (s != NULL && s->reported);
}

void
bk_placement_end_outages(struct bk_client *c)
{
	const char *all[BK_CANDIDATES_MAX];
	size_t n =
	    c->candidates.writable(c->candidates.arg, all, BK_CANDIDATES_MAX);
	struct bk_recent_failure *s;

	for (size_t i = 0; i < n && i < BK_CANDIDATES_MAX; i++)
		if ((s = bk_placement_failure(c, all[i])) != NULL)
			s->reported = false;
}

void
bk_placement_list_writable(const struct bk_client *c,
    struct bk_candidate_list *l)
{
	l->n = c->candidates.writable(c->candidates.arg, l->ids,
	    BK_CANDIDATES_MAX);
	l->n = MIN(l->n, BK_CANDIDATES_MAX);
}

/* Machines do not matter if there is only one, or if each has only one bookie. */
bool
bk_placement_domains_matter(const struct bk_spread *s,
    const struct bk_candidate_list *l)
{
	const struct bk_client *c = s->client;
	/* A bookie of each machine. A collision only costs time. */
	const char *seen[BK_CANDIDATES_MAX] = {NULL};
	bool is_shared = false, are_several = false;

	for (size_t i = 1; i < l->n; i++) {
		if (strcmp(bk_rack_of(c, l->ids[i]),
			bk_rack_of(c, l->ids[0])) != 0)
			return (true);
		are_several |=
		    bk_machine_of(c, l->ids[i]) != bk_machine_of(c, l->ids[0]);
	}
	for (size_t i = 0; are_several && i < l->n + (size_t)s->size; i++) {
		const char *id = i < l->n ? l->ids[i] : s->members[i - l->n].id;
		const char **other;

		if (id == NULL)
			continue;
		other = &seen[bk_machine_of(c, id) % BK_CANDIDATES_MAX];
		is_shared |= *other != NULL && strcmp(*other, id) != 0;
		*other = id;
	}
	return (is_shared);
}

static void
init_weights(struct bk_weights *w, struct bk_client *c)
{
	struct bk_candidate_list all;

	bk_placement_list_writable(c, &all);
	bk_weights_init(w, c, all.ids, all.n);
}

const char *
bk_placement_choose_best(const struct bk_spread *s, int position,
    const struct bk_candidate_list *l)
{
	const char *best[BK_CANDIDATES_MAX];
	struct bk_spread_cost lowest = {0};
	size_t n = 0, chosen;
	struct bk_weights w;

	for (size_t i = 0; i < l->n; i++) {
		struct bk_spread_cost cost =
		    bk_spread_try(s, position, l->ids[i]);

		if (i == 0 || bk_spread_compare(cost, lowest) < 0) {
			lowest = cost;
			n = 0;
		}
		if (bk_spread_compare(cost, lowest) == 0)
			best[n++] = l->ids[i];
	}
	if (n == 0)
		return (NULL);
	init_weights(&w, s->client);
	(void)bk_weights_choose(&w, best, n, NULL, 0, 1, &chosen);
	return (best[chosen]);
}

/* The filling of several positions, from the lowest one. */
struct filling {
	struct bk_spread spread;
	uint64_t vacant;
	/* The excluded bookies, followed by the chosen ones. */
	const char *taken[2 * BK_ENSEMBLE_MAX];
	size_t ntaken;
};

static void
take(struct filling *f, const char *id)
{
	bk_spread_set(&f->spread, __builtin_ctzll(f->vacant), id);
	f->vacant &= f->vacant - 1;
	f->taken[f->ntaken++] = id;
}

static void
fill_by_domain(struct filling *f, struct bk_candidate_list *fit)
{
	while (f->vacant != 0) {
		size_t n = 0;

		for (size_t i = 0; i < fit->n; i++)
			if (!bk_is_among(fit->ids[i], f->taken, f->ntaken))
				fit->ids[n++] = fit->ids[i];
		if ((fit->n = n) == 0)
			break;
		take(f,
		    bk_placement_choose_best(&f->spread,
			__builtin_ctzll(f->vacant), fit));
	}
}

static void
fill_by_weight(struct filling *f, const struct bk_candidate_list *fit)
{
	size_t chosen[BK_ENSEMBLE_MAX], n;
	struct bk_weights w;

	init_weights(&w, f->spread.client);
	n = bk_weights_choose(&w, fit->ids, fit->n, f->taken, f->ntaken,
	    (size_t)__builtin_popcountll(f->vacant), chosen);
	for (size_t i = 0; i < n; i++)
		take(f, fit->ids[chosen[i]]);
}

/* Fill the vacant positions, skipping the bookies that failed within the last `grace`
 * nanoseconds. */
static void
fill(struct filling *f, int64_t grace)
{
	struct bk_client *c = f->spread.client;
	struct bk_candidate_list fit;
	size_t n = 0;

	bk_placement_list_writable(c, &fit);
	for (size_t i = 0; i < fit.n; i++) {
		const struct bk_recent_failure *s =
		    bk_placement_failure(c, fit.ids[i]);

		if (s == NULL || bk_now(c->env) - s->since >= grace)
			fit.ids[n++] = fit.ids[i];
	}
	fit.n = n;
	if (bk_placement_domains_matter(&f->spread, &fit))
		fill_by_domain(f, &fit);
	else
		fill_by_weight(f, &fit);
}

static size_t
choose(struct filling *f, const char *const *exclude, size_t nexclude,
    bool spare, const char **out)
{
	if (nexclude > BK_ENSEMBLE_MAX)
		return (0);
	for (size_t i = 0; i < nexclude; i++)
		if (exclude[i] != NULL)
			f->taken[f->ntaken++] = exclude[i];
	nexclude = f->ntaken;
	fill(f, AVOID_TIME);
	if (f->vacant != 0)
		fill(f, spare ? EXCLUDE_TIME : 0);
	memcpy(out, f->taken + nexclude, (f->ntaken - nexclude) * sizeof(*out));
	return (f->ntaken - nexclude);
}

size_t
bk_placement_choose(struct bk_client *c, const char *const *exclude,
    size_t nexclude, size_t n, bool spare, const char **out)
{
	struct filling f = {.ntaken = 0};

	if (n == 0 || n > BK_ENSEMBLE_MAX)
		return (0);
	bk_spread_init(&f.spread, c, (int)n, (int)n);
	f.vacant = UINT64_MAX >> (64 - n);
	return (choose(&f, exclude, nexclude, spare, out));
}

size_t
bk_placement_new_ensemble(struct bk_client *c, int size, int write_quorum,
    const char **out)
{
	size_t n = bk_placement_choose(c, NULL, 0, (size_t)size, false, out);
	struct bk_spread s;

	bk_spread_init(&s, c, size, write_quorum);
	bk_spread_arrange(&s, UINT64_MAX, out, n);
	return (n);
}

size_t
bk_placement_replace(const struct bk_spread *s, uint64_t positions,
    const char *const *exclude, size_t nexclude, const char **out)
{
	struct filling f = {.spread = *s, .vacant = positions};
	size_t n;

	for (uint64_t m = positions; m != 0; m &= m - 1)
		bk_spread_set(&f.spread, __builtin_ctzll(m), NULL);
	n = choose(&f, exclude, nexclude, true, out);
	bk_spread_arrange(&f.spread, positions, out, n);
	return (n);
}

enum bk_status
bk_placement_check_writable(struct bk_client *c, int n)
{
	const char *all[BK_CANDIDATES_MAX];
	size_t count =
	    c->candidates.writable(c->candidates.arg, all, BK_CANDIDATES_MAX);

	if (count >= (size_t)n)
		return (BK_OK);
	c->needed = n;
	c->writable = (int)count;
	c->unresponsive = false;
	return (BK_ENOTENOUGH);
}

bool
bk_placement_is_writable(struct bk_client *c, const char *id)
{
	const char *all[BK_CANDIDATES_MAX];
	size_t n =
	    c->candidates.writable(c->candidates.arg, all, BK_CANDIDATES_MAX);

	return (bk_is_among(id, all,
	    n < BK_CANDIDATES_MAX ? n : BK_CANDIDATES_MAX));
}

enum bk_status
bk_placement_set_ensemble(struct bk_ledger_meta *m, int64_t first,
    const char *const *bookies)
{
	size_t last = m->nfragments - 1;

	if (first < m->fragments[last].first_entry)
		return (BK_EBADMETA);
	if (first > m->fragments[last].first_entry)
		return (bk_ledger_meta_append(m, first, bookies) == 0 ?
			BK_OK :
			BK_ENOMEM);
	for (int i = 0; i < m->ensemble_size; i++)
		if (strcmp(m->fragments[last].bookies[i], bookies[i]) != 0 &&
		    bk_ledger_meta_replace(m, last, i, bookies[i]) != 0)
			return (BK_ENOMEM);
	return (BK_OK);
}
