/*
 * refill.c - checks open and new ledgers, and copies their missing entries.
 *
 * A ledger is "settled" once it is closed and fully replicated, and is then
 * never checked again. Each pass lists all ledgers and visits the unsettled
 * ones, one at a time and newest first. After a failure, the ledger is tried
 * again in the next pass.
 *
 * A pass leaves out the work that would have to wait for a slow bookie. A second fiber
 * does that work, while further passes serve the other bookies.
 */
#include "bk-ledger/repair/service/refill.h"

#include "bk-ledger/repair/copy/fragment_copy.h"

#include "base/array.h"
#include "base/lower_bound.h"
#include "base/os/clock.h"
#include "base/xalloc.h"
#include "env/log_ratelimit.h"
#include "meta/ledger/all_ledgers.h"
#include "meta/store/node.h"
#include "meta/underrep/underrep.h"

#include <inttypes.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>

/* Skip ledgers that were closed more than this long before the service started,
 * and before the auditor's last full check, which has covered them. */
#define HISTORY_MS (86400 * INT64_C(1000))
/* To limit the load, a slow pass is followed by a longer pause. The extra pause
 * is PAUSE_FACTOR times the duration of the pass, up to PAUSE_MAX. For example,
 * a pass of 1 s adds 20 s. */
#define PAUSE_FACTOR 20
#define PAUSE_MAX (60 * BK_SECOND)
#define BOOKIES_MAX 4096

enum need {
	/* The ledger was in the first listing, so it may be too old for a check. */
	NEEDS_AGE,
	/* Its dates are old. It needs a check only if a lower id proves to be recent. */
	NEEDS_ORDER,
	NEEDS_CHECK,
	NEEDS_SLOW_PASS, /* The latest pass left out a slow bookie. */
	NEEDS_NOTHING,   /* The ledger is settled. */
};

struct refill {
	struct bk_client *c;
	struct refill_options options;
	struct bk_fiber *fiber, *slow_fiber;
	struct bk_event wake;
	int64_t oldest_ms; /* Ledgers closed before this time are skipped. */
	int64_t
	    recent_id; /* The lowest id of a ledger that was created since. */
	int64_t *ids;  /* All ledgers, in ascending order. */
	enum need *needs; /* One for each id; NULL before the first listing. */
	size_t n;
	struct bk_log_ratelimit unreadable_log, failure_log;
};

/* Return whether the bookie is registered as writable. */
static bool
is_writable(const struct refill *r, const char *id)
{
	const struct bk_candidates *all = &r->c->candidates;
	const char *ids[BOOKIES_MAX];
	size_t n = all->writable(all->arg, ids, BOOKIES_MAX);

	return (bk_is_among(id, ids, MIN(n, BOOKIES_MAX)));
}

static bool
always(void *arg, int position)
{
	(void)arg;
	(void)position;
	return (true);
}

static void
report(struct refill *r, int64_t id, enum bk_status status,
    const struct fragment_copy_result *result)
{
	int64_t now = bk_now(r->c->env);

	if (result->entry >= 0 && result->target == NULL)
		bk_log_ratelimited(&r->unreadable_log, now, BK_LOG_WARNING,
		    "ledger %" PRId64 " entry %" PRId64 ": cannot read any "
		    "replica: %s; trying again later",
		    id, result->entry, bk_status_text(status));
	else if (status != BK_OK)
		bk_log_ratelimited(&r->failure_log, now, BK_LOG_WARNING,
		    "ledger %" PRId64 ": repair failed: %s; trying again later",
		    id, bk_status_text(status));
	if (result->copied > 0)
		r->options.copied(id, result->copied);
}

/* Copy the entries that the fragment's writable bookies lack. Return false if
 * `skips_slow` has left work undone. */
static bool
refill_fragment(struct refill *r, int64_t id, const struct check_result *found,
    const struct fragment *f, bool skips_slow)
{
	char *const *members = found->meta.fragments[f->fragment_index].bookies;
	const char *targets[BK_ENSEMBLE_MAX];
	struct bk_ledger_keys keys;
	const struct fragment_copy_config config = {
	    .c = r->c,
	    .ledger_id = id,
	    .ledger = &keys,
	    .checked = found,
	    .fragment = f,
	    .targets = targets,
	    .background = true,
	    .rate = r->options.rate,
	    .delays = r->options.delays,
	    .may_drop = skips_slow ? always : NULL,
	};
	struct fragment_copy_result result;
	enum bk_status status;
	bool any = false, skipped = false;

	for (int i = 0; i < found->quorum.ensemble_size; i++) {
		bool lacks = f->members[i].fault == FAULT_MISSING_ENTRIES ||
		    f->members[i].fault == FAULT_BAD_DIGEST;

		targets[i] =
		    lacks && is_writable(r, members[i]) ? members[i] : NULL;
		any = any || targets[i] != NULL;
		skipped |= f->members[i].is_skipped;
	}
	if (!any || (skipped && fragment_needs_unknown(r->c, found, f)) ||
	    bk_ledger_keys_derive(&found->meta, NULL, &keys) != BK_OK)
		return (!skipped);
	if ((status = fragment_copy_run(&config, &result)) != BK_ECANCELED)
		report(r, id, status, &result);
	bk_runs_fini(&result.lost);
	return (!skipped && result.dropped == 0);
}

/* Skip the ledger if it was closed before r->oldest_ms. The metadata store's clock
 * may be wrong, so the creation time from the writer's clock must agree. Both may be
 * the same clock, so the order of the ids must agree too. */
static enum bk_status
check_age(struct refill *r, int64_t id, enum need *need)
{
	struct bk_node_stat stat;
	struct bk_ledger_meta m;
	enum bk_status status =
	    bk_ledger_stat(r->c->tree, id, BK_NO_WATCH, &m, &stat);

	if (status == BK_OK)
		*need = m.state == BK_LEDGER_CLOSED && stat.modified_ms != 0 &&
			stat.modified_ms < r->oldest_ms &&
			(!m.has_ctime || m.ctime_ms < r->oldest_ms) ?
		    NEEDS_ORDER :
		    NEEDS_CHECK;
	if (status == BK_OK && stat.created_ms >= r->oldest_ms && m.has_ctime &&
	    m.ctime_ms >= r->oldest_ms)
		r->recent_id = MIN(r->recent_id, id);
	bk_ledger_meta_fini(&m);
	return (status);
}

static enum bk_status
refill_ledger(struct refill *r, int64_t id, bool skips_slow, enum need *need)
{
	const struct replica_check_options options = {.delays =
							  r->options.delays,
	    .skips_slow = skips_slow};
	struct check_result *found;
	enum bk_status status =
	    *need == NEEDS_AGE ? check_age(r, id, need) : BK_OK;

	if (status != BK_OK || (*need == NEEDS_ORDER && id < r->recent_id) ||
	    (status = replica_check_run(r->c, id, &options, &found)) != BK_OK)
		return (status);
	*need =
	    found->nfragments == 0 && found->meta.state == BK_LEDGER_CLOSED ?
	    NEEDS_NOTHING :
	    NEEDS_CHECK;
	for (size_t i = 0; i < found->nfragments && !bk_fiber_cancelled(); i++)
		if (!refill_fragment(r, id, found, &found->fragments[i],
			skips_slow))
			*need = NEEDS_SLOW_PASS;
	check_result_free(found);
	return (BK_OK);
}

/* Replace r->ids with a new list of all ledgers. A known ledger keeps its state. One that
 * appears after the first listing is new, whatever the clocks say. */
static enum bk_status
list_ledgers(struct refill *r)
{
	enum need *needs, unknown = r->needs == NULL ? NEEDS_AGE : NEEDS_CHECK;
	int64_t *ids;
	size_t n;
	enum bk_status status = bk_all_ledgers(r->c->tree, &ids, &n);

	if (status != BK_OK)
		return (status);
	needs = xcalloc(n + 1, sizeof(*needs));
	for (size_t i = 0, old = 0; i < n; i++) {
		while (old < r->n && r->ids[old] < ids[i])
			old++;
		needs[i] = old < r->n && r->ids[old] == ids[i] ? r->needs[old] :
								 unknown;
	}
	free(r->ids);
	free(r->needs);
	r->ids = ids;
	r->needs = needs;
	r->n = n;
	return (BK_OK);
}

/* An earlier service may have left any ledger unsettled that no full check has seen. */
static enum bk_status
extend_history(struct refill *r)
{
	enum bk_status status;
	int64_t then_ms;

	if (r->needs != NULL || !r->options.has_full_checks)
		return (BK_OK);
	status = bk_underrep_last_check(r->c->tree, &then_ms);
	if (status == BK_ENONODE || status == BK_EBADMETA)
		then_ms = 0;
	else if (status != BK_OK)
		return (status);
	r->oldest_ms = MIN(r->oldest_ms, MAX(then_ms, 0) - HISTORY_MS);
	return (BK_OK);
}

static bool
is_switched_on(const struct refill *r)
{
	struct bk_underrep_switch s;

	return (bk_underrep_switch(r->c->tree, bk_wall_ms(), &s) == BK_OK &&
	    !s.off);
}

/* Return the number of ledgers whose ids are below `id`. */
static size_t
count_below(const struct refill *r, int64_t id)
{
	return (BK_LOWER_BOUND(i, 0, r->n, r->ids[i] < id));
}

/* Visit the ledgers that need a slow bookie, newest first. A pass may replace r->ids
 * during any wait, so the position is looked up again. */
static void
run_slow_pass(void *arg)
{
	struct refill *r = arg;

	for (size_t i = r->n; i-- > 0;) {
		int64_t id = r->ids[i];
		enum need need = r->needs[i];

		if (need != NEEDS_SLOW_PASS)
			continue;
		if (!is_switched_on(r) ||
		    refill_ledger(r, id, false, &need) == BK_ECANCELED)
			return;
		i = count_below(r, id);
		if (need == NEEDS_NOTHING && i < r->n && r->ids[i] == id)
			r->needs[i] = need;
	}
}

/* A failure of the metadata store or of its session ends the pass. */
static void
run_pass(struct refill *r)
{
	enum bk_status status = BK_OK;
	bool has_slow_work = false;

	if (!is_switched_on(r) || extend_history(r) != BK_OK ||
	    list_ledgers(r) != BK_OK)
		return;
	for (size_t i = r->n;
	     i-- > 0 && !bk_response_lost(status) && status != BK_ECANCELED;) {
		if (r->needs[i] != NEEDS_NOTHING)
			status =
			    refill_ledger(r, r->ids[i], true, &r->needs[i]);
		has_slow_work |= r->needs[i] == NEEDS_SLOW_PASS;
	}
	/* Without memory for the fiber, the next pass tries again. */
	if (has_slow_work && r->slow_fiber == NULL)
		(void)bk_fiber_start(r->c->env, &r->slow_fiber, run_slow_pass,
		    r);
}

static void
run_passes(void *arg)
{
	struct refill *r = arg;
	struct bk_env *env = r->c->env;
	int64_t extra = 0, began;

	while (bk_event_wait(env, &r->wake, r->options.interval + extra) !=
	    BK_ECANCELED) {
		began = bk_now(env);
		run_pass(r);
		extra = MIN((bk_now(env) - began) * PAUSE_FACTOR, PAUSE_MAX);
	}
}

struct refill *
refill_new(struct bk_client *c, const struct refill_options *options)
{
	struct refill *r = xcalloc(1, sizeof(*r));

	r->c = c;
	r->options = *options;
	r->oldest_ms = bk_wall_ms() - HISTORY_MS;
	r->recent_id = INT64_MAX;
	if (bk_fiber_start(c->env, &r->fiber, run_passes, r) != BK_OK) {
		free(r);
		return (NULL);
	}
	return (r);
}

void
refill_wake(struct refill *r)
{
	bk_event_signal(&r->wake);
}

void
refill_free(struct refill *r)
{
	if (r == NULL)
		return;
	bk_fiber_cancel(&r->fiber);
	bk_fiber_cancel(&r->slow_fiber);
	free(r->ids);
	free(r->needs);
	free(r);
}
