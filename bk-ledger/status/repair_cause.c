/*
 * repair_cause.c - finds what keeps a repair from restoring a ledger's copies,
 * by the rules of ledger_repair_plan.c.
 */
#include "bk-ledger/status/repair_cause.h"

#include "base/xalloc.h"
#include "env/fiber.h"

#include <stdlib.h>
#include <sys/param.h>

static enum bk_status
query_space(void *arg, size_t i)
{
	struct repair_causes *k = arg;
	const struct bookie_item *b = &k->survey->bookies.item[i];

	if (b->responded)
		k->spaces[i] =
		    repair_space_query(&k->survey->runtime->client, b->id);
	return (BK_OK);
}

void
repair_causes_init(struct repair_causes *k, const struct survey *v)
{
	size_t n = v->bookies.n;

	*k = (struct repair_causes){.survey = v,
	    .spaces = xcalloc(n + 1, sizeof(*k->spaces))};
	for (size_t i = 0; i < n; i++)
		k->spaces[i] = (struct repair_space){INT64_MAX, INT64_MAX};
	bk_client_defaults(&v->runtime->client);
	/* The space of a bookie that is not asked stays unknown. */
	(void)bk_fiber_each(v->runtime->env, n, n + 1, query_space, k);
}

void
repair_causes_fini(struct repair_causes *k)
{
	free(k->spaces);
	k->spaces = NULL;
}

/* Return the most space that a spare bookie has, or -1 if there is no spare. A
 * bookie that is read-only because it is full counts as a spare without space. */
static int64_t
best_spare(const struct repair_causes *k, const struct bk_ledger_meta *m,
    const struct bk_fragment *f)
{
	const struct bookie_list *l = &k->survey->bookies;
	int64_t best = -1;

	for (size_t i = 0; i < l->n; i++)
		if (!bk_fragment_has_bookie(m, f, l->item[i].id) &&
		    (bookie_is_usable(&l->item[i]) || k->spaces[i].refill == 0))
			best = MAX(best, k->spaces[i].spare);
	return (best);
}

/* Return whether the bookie at this position has no space for the entries that
 * it lacks. */
static bool
is_full(const struct repair_causes *k, int64_t ledger_id,
    const struct check_result *found, const struct fragment *f, int position)
{
	const struct bookie_list *l = &k->survey->bookies;
	const struct bookie_item *b = bookie_list_find(l,
	    found->meta.fragments[f->fragment_index].bookies[position]);

	return (b != NULL &&
	    k->spaces[b - l->item].refill <=
		repair_space_missing(&k->survey->runtime->client, ledger_id,
		    found, f, position));
}

static enum repair_cause
fragment_cause(const struct repair_causes *k, int64_t ledger_id,
    const struct check_result *found, const struct fragment *f)
{
	const struct bk_fragment *s = &found->meta.fragments[f->fragment_index];
	int64_t space = best_spare(k, &found->meta, s);
	int down = 0, limbo = 0, full = 0;

	for (int i = 0; i < found->quorum.ensemble_size; i++) {
		enum member_fault fault = f->members[i].fault;

		down += fault == FAULT_LOST;
		limbo += fault != FAULT_LOST && f->members[i].in_limbo;
		full += (fault == FAULT_MISSING_ENTRIES ||
			    fault == FAULT_BAD_DIGEST) &&
		    is_full(k, ledger_id, found, f, i);
	}
	if (down > 0 && limbo > 0 && down + limbo >= found->quorum.ack_quorum)
		return (CAUSE_UNRECOVERABLE);
	if (down + full == 0)
		return (CAUSE_MISSED);
	if (space < 0)
		return (full > 0 ? CAUSE_NO_SPACE : CAUSE_NO_SPARE);
	if (space <= repair_space_needed(&k->survey->runtime->client, ledger_id,
			 found, f))
		return (CAUSE_NO_SPACE);
	return (down > 0 ? CAUSE_DOWN : CAUSE_MISSED);
}

void
repair_causes_add(struct repair_causes *k, int64_t ledger_id,
    const struct check_result *found)
{
	enum repair_cause worst = CAUSE_MARKED;

	for (size_t i = 0; i < found->nfragments; i++) {
		enum repair_cause cause =
		    fragment_cause(k, ledger_id, found, &found->fragments[i]);

		worst = MAX(worst, cause);
	}
	k->ledgers[worst]++;
}

void
repair_causes_report(const struct repair_causes *k, size_t n, bool is_partial)
{
	static const char *const reasons[] = {
	    [CAUSE_MARKED] = "they await repair",
	    [CAUSE_MISSED] = "a bookie missed or lost entries",
	    [CAUSE_DOWN] = "a bookie is down",
	    [CAUSE_NO_SPARE] = "a bookie is down, and there is no spare",
	    [CAUSE_UNRECOVERABLE] = ("one bookie is down and one lost data, so "
				     "a new writer of an open log must wait"),
	};
	const struct survey *v = k->survey;
	const char *least = is_partial ? "at least " : "";
	size_t full = k->ledgers[CAUSE_NO_SPACE];
	int cause = CAUSE_UNRECOVERABLE;

	if (full > 0) {
		health_problem(v->health, HEALTH_REPLICAS,
		    "%s%zu ledger(s) have too few copies: no disk space for "
		    "repair",
		    least, full);
		health_fix_ledger(v->health, "compact", NULL,
		    "or start another bookie");
		health_fix_ledger(v->health, "du", NULL,
		    "shows which logs to truncate");
	}
	if (n <= full)
		return;
	while (cause > CAUSE_MARKED && k->ledgers[cause] == 0)
		cause--;
	health_problem(v->health, HEALTH_REPLICAS,
	    "%s%zu ledger(s) have too few copies: %s", least, n - full,
	    reasons[cause]);
	health_fix_ledger(v->health, "replicate", NULL,
	    cause >= CAUSE_NO_SPARE ||
		    bookie_list_count_usable(&v->bookies) < v->need.size ?
		"once enough bookies are writable" :
		"");
}
