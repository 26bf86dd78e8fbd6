/* placement.c - chooses bookies by their health, rack and free space. */
#include "client/core/placement.h"

#include "base/array.h"
#include "client/core/placement_weight.h"

#include <bsd/string.h>
#include <string.h>

#define CANDIDATES_MAX 1024
#define EXCLUDE_TIME BK_SECOND
#define AVOID_TIME (60 * BK_SECOND)

static struct bk_recent_failure *
find_failure(struct bk_client *c, const char *id)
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
	struct bk_recent_failure *s = find_failure(c, id);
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
	struct bk_recent_failure *s = find_failure(c, id);

	if (s != NULL && s->kind == BK_BOOKIE_FAILED &&
	    now - s->since < AVOID_TIME)
		return;
	bk_placement_mark_failed(c, id);
	if ((s = find_failure(c, id)) == NULL)
		return;
	s->since = now - EXCLUDE_TIME;
	s->kind = is_silent ? BK_BOOKIE_SILENT : BK_BOOKIE_SLOW;
}

bool
bk_placement_has_failed(struct bk_client *c, const char *id)
{
	return (find_failure(c, id) != NULL);
}

void
bk_placement_mark_healthy(struct bk_client *c, const char *id)
{
	struct bk_recent_failure *s = find_failure(c, id);

	if (s != NULL)
		*s = c->failures[--c->nfailures];
}

void
bk_placement_set_reported(struct bk_client *c, const char *id)
{
	struct bk_recent_failure *s = find_failure(c, id);

	if (s != NULL)
		s->reported = true;
}

bool
bk_placement_was_reported(struct bk_client *c, const char *id)
{
	const struct bk_recent_failure *s = find_failure(c, id);

	return (s != NULL && s->reported);
}

void
bk_placement_end_outages(struct bk_client *c)
{
	const char *all[CANDIDATES_MAX];
	size_t n =
	    c->candidates.writable(c->candidates.arg, all, CANDIDATES_MAX);
	struct bk_recent_failure *s;

	for (size_t i = 0; i < n && i < CANDIDATES_MAX; i++)
		if ((s = find_failure(c, all[i])) != NULL)
			s->reported = false;
}

static const char *
rack_of(const struct bk_client *c, const char *id)
{
	const struct bk_candidates *candidates = &c->candidates;
	const char *rack = candidates->rack != NULL ?
	    candidates->rack(candidates->arg, id) :
	    NULL;

	return (rack != NULL ? rack : "");
}

static bool
several_racks(const struct bk_client *c, const char *const *ids, size_t n)
{
	size_t i;

	for (i = 1; i < n; i++)
		if (strcmp(rack_of(c, ids[i]), rack_of(c, ids[0])) != 0)
			return (true);
	return (false);
}

/* Return whether a member counts as using its rack. */
static bool
keeps_copy(struct bk_client *c, const char *id)
{
	const struct bk_recent_failure *s;

	if (id == NULL || !c->candidates.known(c->candidates.arg, id))
		return (false);
	s = find_failure(c, id);
	return (s == NULL || s->kind != BK_BOOKIE_FAILED);
}

static bool
rack_in_use(struct bk_client *c, const char *rack, const char *const *members,
    size_t n)
{
	size_t i;

	for (i = 0; i < n; i++)
		if (keeps_copy(c, members[i]) &&
		    strcmp(rack_of(c, members[i]), rack) == 0)
			return (true);
	return (false);
}

/* Choose one of the candidate bookies in `fit`. Prefer a rack that none of the
 * bookies in `members` uses. */
static const char *
choose_in_new_rack(const struct bk_weights *w, const char *const *fit,
    size_t nfit, const char *const *members, size_t nmembers)
{
	const char *some[CANDIDATES_MAX];
	size_t i, n, slot, last = nmembers > 0 ? nmembers - 1 : 0;
	int step;

	for (step = 0; step < 3; step++) {
		/* Try three times, accepting more racks each time. Step 0
		 * avoids the rack of every bookie in `members`. Step 1 avoids
		 * only the rack of the last of those bookies. Step 2 accepts
		 * any rack. */
		size_t from = step == 0 ? 0 : last;

		for (i = n = 0; i < nfit; i++)
			if (step == 2 ||
			    !rack_in_use(w->client, rack_of(w->client, fit[i]),
				members + from, nmembers - from))
				some[n++] = fit[i];
		if (bk_weights_choose(w, some, n, members, nmembers, 1,
			&slot) == 1)
			return (some[slot]);
	}
	return (NULL);
}

static size_t
choose_across_racks(const struct bk_weights *w, const char *const *fit,
    size_t nfit, const char *const *exclude, size_t nexclude, size_t n,
    const char **out)
{
	const char *members[3 * BK_ENSEMBLE_MAX];
	size_t found;

	if (nexclude > 0)
		memcpy(members, exclude, nexclude * sizeof(*members));
	for (found = 0; found < n; found++) {
		out[found] =
		    choose_in_new_rack(w, fit, nfit, members, nexclude + found);
		if (out[found] == NULL)
			break;
		members[nexclude + found] = out[found];
	}
	return (found);
}

/* Choose up to `n` bookies, skipping those that failed within the last `grace`
 * nanoseconds. */
static size_t
choose(struct bk_client *c, const char *const *all, size_t count, int64_t grace,
    const char *const *exclude, size_t nexclude, size_t n, const char **out)
{
	const char *fit[CANDIDATES_MAX];
	size_t chosen[BK_ENSEMBLE_MAX];
	size_t i, found, nfit = 0;
	struct bk_weights w;

	for (i = 0; i < count; i++) {
		const struct bk_recent_failure *s = find_failure(c, all[i]);

		if (s == NULL || bk_now(c->env) - s->since >= grace)
			fit[nfit++] = all[i];
	}
	bk_weights_init(&w, c, all, count);
	if (several_racks(c, fit, nfit))
		return (choose_across_racks(&w, fit, nfit, exclude, nexclude, n,
		    out));
	found = bk_weights_choose(&w, fit, nfit, exclude, nexclude, n, chosen);
	for (i = 0; i < found; i++)
		out[i] = fit[chosen[i]];
	return (found);
}

size_t
bk_placement_choose(struct bk_client *c, const char *const *exclude,
    size_t nexclude, size_t n, bool spare, const char **out)
{
	const char *all[CANDIDATES_MAX];
	const char *taken[2 * BK_ENSEMBLE_MAX];
	size_t count, found;

	if (n > BK_ENSEMBLE_MAX || nexclude > BK_ENSEMBLE_MAX)
		return (0);
	count = c->candidates.writable(c->candidates.arg, all, CANDIDATES_MAX);
	if (count > CANDIDATES_MAX)
		count = CANDIDATES_MAX;
	found = choose(c, all, count, AVOID_TIME, exclude, nexclude, n, out);
	if (found == n)
		return (found);
	if (nexclude > 0)
		memcpy(taken, exclude, nexclude * sizeof(*taken));
	memcpy(taken + nexclude, out, found * sizeof(*taken));
	return (found +
	    choose(c, all, count, spare ? EXCLUDE_TIME : 0, taken,
		nexclude + found, n - found, out + found));
}

enum bk_status
bk_placement_check_writable(struct bk_client *c, int n)
{
	const char *all[CANDIDATES_MAX];
	size_t count =
	    c->candidates.writable(c->candidates.arg, all, CANDIDATES_MAX);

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
	const char *all[CANDIDATES_MAX];
	size_t n =
	    c->candidates.writable(c->candidates.arg, all, CANDIDATES_MAX);

	return (bk_is_among(id, all, n < CANDIDATES_MAX ? n : CANDIDATES_MAX));
}

/* The functions below check the rack placement of an existing ensemble. */

/* Choose a bookie outside `rack` that is not in `members`. It is a slow one if
 * `wants_slow` is true, and otherwise a healthy one. */
static const char *
choose_outside(struct bk_client *c, const char *rack,
    const char *const *members, size_t n, bool wants_slow)
{
	const char *all[CANDIDATES_MAX];
	size_t i, found = 0, count;

	count = c->candidates.writable(c->candidates.arg, all, CANDIDATES_MAX);
	if (count > CANDIDATES_MAX)
		count = CANDIDATES_MAX;
	for (i = 0; i < count; i++) {
		const struct bk_recent_failure *s = find_failure(c, all[i]);

		if (rack_of(c, all[i])[0] != '\0' &&
		    strcmp(rack_of(c, all[i]), rack) != 0 &&
		    (wants_slow ? s != NULL && s->kind == BK_BOOKIE_SLOW :
				  s == NULL) &&
		    !bk_is_among(all[i], members, n))
			all[found++] = all[i];
	}
	if (rack[0] == '\0' || found == 0)
		return (NULL);
	return (all[bk_random_below(c->env, found)]);
}

const char *
bk_placement_other_rack(struct bk_client *c, const char *member,
    const char *const *members, size_t n)
{
	const char *rack = rack_of(c, member);
	const char *id = choose_outside(c, rack, members, n, false);

	return (id != NULL ? id : choose_outside(c, rack, members, n, true));
}

/* Return the rack that has all the remaining copies, or "" if there is none. */
static const char *
only_rack(struct bk_client *c, const char *const *members, size_t n)
{
	const char *rack = NULL;

	for (size_t i = 0; i < n; i++) {
		if (!keeps_copy(c, members[i]))
			continue;
		if (rack != NULL && strcmp(rack, rack_of(c, members[i])) != 0)
			return ("");
		rack = rack_of(c, members[i]);
	}
	return (rack != NULL ? rack : "");
}

size_t
bk_placement_choose_spare(struct bk_client *c, const char *const *members,
    size_t n, const char *out[2])
{
	const char *rack = only_rack(c, members, n), *slow;
	const char *taken[BK_ENSEMBLE_MAX + 1];
	size_t found = bk_placement_choose(c, members, n, 2, true, out);

	if (found == 0 || rack[0] == '\0')
		return (found);
	if (strcmp(rack_of(c, out[0]), rack) == 0) {
		if ((slow = choose_outside(c, rack, members, n, true)) == NULL)
			return (found);
		out[0] = slow;
	}
	memcpy(taken, members, n * sizeof(*taken));
	taken[n] = out[0];
	out[1] = choose_outside(c, rack, taken, n + 1, false);
	return (out[1] != NULL ? 2 : 1);
}

/* Return whether all bookies of the write set that starts at position `first`
 * are in one rack. Return false if one of them is in the bit mask `leaving`,
 * which marks the bookies already chosen for replacement. */
static bool
in_one_rack(const struct bk_client *c, const struct bk_quorum *q,
    const char *const *members, int first, uint64_t leaving)
{
	int i;

	for (i = 0; i < q->write_quorum; i++) {
		int position = (first + i) % q->ensemble_size;

		if ((leaving >> position & 1) != 0 ||
		    strcmp(rack_of(c, members[position]),
			rack_of(c, members[first])) != 0)
			return (false);
	}
	return (true);
}

uint64_t
bk_placement_misplaced(struct bk_client *c, const struct bk_quorum *q,
    const char *const *members)
{
	uint64_t leaving = 0;
	int first;

	for (first = 0; q->write_quorum > 1 && first < q->ensemble_size;
	     first++)
		if (in_one_rack(c, q, members, first, leaving) &&
		    bk_placement_other_rack(c, members[first], members,
			(size_t)q->ensemble_size) != NULL)
			leaving |= UINT64_C(1)
			    << (first + q->write_quorum - 1) % q->ensemble_size;
	return (leaving);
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
