/*
 * moves.c - runs the moves of a plan.
 *
 * One job makes all moves of a ledger in the planned order, and stops at the first
 * failure, because the racks of a later move may depend on an earlier one. Moves
 * to a slow bookie are postponed until all others have been made.
 */
#include "bk-ledger/balance/moves.h"

#include "bk-ledger/balance/run_lock.h"
#include "bk-ledger/integrity/repair_batch.h"
#include "bk-ledger/repair/copy/ledger_move.h"

#include "base/log/log.h"
#include "base/xalloc.h"
#include "config/opt/common.h"
#include "env/fiber.h"
#include "tool/progress.h"

#include <inttypes.h>
#include <stdlib.h>
#include <string.h>
#include <sysexits.h>

#define JOBS 4
#define NONE SIZE_MAX

struct job {
	LIST_ENTRY(job) link;
	struct ledger_move move;
	int64_t bytes;
};

struct runner {
	struct bk_runtime *runtime;
	const struct balance_survey *survey;
	const struct balance_plan *plan;
	struct balance_outcome *outcome;
	int64_t rate, rate_clock;
	/* The moves of each ledger form a list. `first` is indexed by ledger, and `next`
	 * by move. */
	size_t *first, *next;
	/* In the second pass, each ledger continues with the move that is postponed. */
	bool *is_postponed, is_second_pass;
	int32_t *versions; /* The current metadata version of each ledger. */
	struct delays *delays;
	bool *has_failed; /* One for each bookie. */
	LIST_HEAD(, job) jobs;
	struct bk_progress_state ended; /* The made and the skipped moves. */
};

static const char *
bookie_id(const struct runner *r, size_t bookie)
{
	return (r->survey->bookies[bookie].item->id);
}

/* The model lists the members after all moves, so the sources are missing there. */
static bool
needs_failed_bookie(const struct runner *r, size_t ledger)
{
	const struct balance_ledger *l = &r->survey->model.ledgers[ledger];

	for (size_t i = r->first[ledger]; i != NONE; i = r->next[i])
		if (r->has_failed[r->plan->moves[i].from])
			return (true);
	for (size_t i = 0; i < l->nfragments * l->ensemble_size; i++)
		if (r->has_failed[l->members[i]])
			return (true);
	return (false);
}

static void
report_slow(const char *bookie)
{
	bk_log(BK_LOG_WARNING,
	    "bookie %s is slow; any moves to it are made last", bookie);
}

static void
report_failed_bookie(struct runner *r, const struct ledger_move *m,
    enum bk_status status)
{
	for (size_t b = 0; b < r->survey->model.nbookies; b++) {
		if (r->has_failed[b] ||
		    strcmp(bookie_id(r, b), m->failed_bookie) != 0)
			continue;
		r->has_failed[b] = true;
		bk_log(BK_LOG_WARNING,
		    "bookie %s: skipping the moves that need it, because the "
		    "move of ledger %" PRId64 " failed: %s",
		    m->failed_bookie, m->ledger_id, bk_status_text(status));
	}
}

static void
report(struct runner *r, const struct ledger_move *m, enum bk_status status)
{
	if (m->failed_bookie[0] != '\0')
		report_failed_bookie(r, m, status);
	else if (status == BK_ENOENTRY)
		bk_log(BK_LOG_WARNING,
		    "ledger %" PRId64 ": not moved, because it lacks replicas; "
		    "repair it with 'bk-ledger replicate %" PRId64 "'",
		    m->ledger_id, m->ledger_id);
	else if (status == BK_EHELD || status == BK_EVERSION)
		bk_log(BK_LOG_WARNING,
		    "ledger %" PRId64 ": not moved, because another process is "
		    "repairing it or has changed it",
		    m->ledger_id);
	else if (status == BK_OK && bk_common.verbose > 0)
		bk_log(BK_LOG_INFO,
		    "ledger %" PRId64 ": moved from bookie %s to %s",
		    m->ledger_id, m->from, m->to);
	else if (status != BK_OK && status != BK_ENOLEDGER) {
		int code =
		    bk_runtime_fail(status, "ledger %" PRId64, m->ledger_id);

		if (!bk_waiting_can_help(status))
			r->outcome->code = code;
	}
}

static enum bk_status
make_move(struct runner *r, size_t index)
{
	const struct balance_move *planned = &r->plan->moves[index];
	int32_t *version = &r->versions[planned->ledger];
	struct job j =
	    {.move = {.ledger_id = r->survey->model.ledgers[planned->ledger].id,
		 .version = *version,
		 .from = bookie_id(r, planned->from),
		 .to = bookie_id(r, planned->to),
		 .who = repair_process_name(),
		 .rate = r->rate,
		 .rate_clock = &r->rate_clock,
		 .delays = r->delays,
		 .waits_for_slow = r->is_second_pass},
		.bytes = planned->bytes};
	enum bk_status status;

	LIST_INSERT_HEAD(&r->jobs, &j, link);
	status = ledger_move_run(&r->runtime->client, &j.move);
	LIST_REMOVE(&j, link);
	*version = j.move.version;
	r->is_postponed[index] = j.move.copy.dropped != 0;
	if (status != BK_ECANCELED && !r->is_postponed[index])
		report(r, &j.move, status);
	return (status);
}

static void
count_move(struct runner *r, const struct balance_move *m,
    enum bk_status status)
{
	r->ended.n++;
	r->ended.bytes += (uint64_t)m->bytes;
	if (status == BK_OK) {
		r->outcome->moved++;
		r->outcome->bytes += m->bytes;
	}
	if (status == BK_OK || status == BK_ENOLEDGER)
		r->outcome->skipped--;
}

/* Make the remaining moves of a ledger, if they begin with the move at this index. */
static enum bk_status
move_ledger(void *arg, size_t index)
{
	struct runner *r = arg;
	size_t ledger = r->plan->moves[index].ledger;
	enum bk_status status;

	if (r->is_second_pass ? !r->is_postponed[index] :
				r->first[ledger] != index)
		return (BK_OK);
	r->is_postponed[index] = false;
	if (needs_failed_bookie(r, ledger))
		status = BK_EUNREACHABLE;
	else if ((status = balance_check_lock(&r->runtime->tree)) != BK_OK)
		return (status);
	for (size_t i = index; i != NONE; i = r->next[i]) {
		if (status == BK_OK)
			status = make_move(r, i);
		if (r->is_postponed[i])
			break;
		count_move(r, &r->plan->moves[i], status);
	}
	return (bk_fiber_check(r->runtime->env));
}

static void
get_progress(void *arg, struct bk_progress_state *now)
{
	const struct runner *r = arg;
	const struct job *j;

	*now = r->ended;
	LIST_FOREACH(j, &r->jobs, link) {
		double part = ledger_move_progress(&j->move);

		now->part += part;
		now->bytes += (uint64_t)(part * (double)j->bytes);
	}
}

static enum bk_status
run_moves(struct runner *r)
{
	const struct bk_progress_work work = {.target = "balance",
	    .what = "copies moved",
	    .look = get_progress,
	    .arg = r};
	const struct balance_plan *plan = r->plan;
	struct bk_progress *progress;
	enum bk_status status = bk_underrep_open(&r->runtime->tree);

	if (status != BK_OK)
		return (status);
	for (size_t i = 0; i < r->survey->model.nledgers; i++) {
		r->first[i] = NONE;
		r->versions[i] = r->survey->model.ledgers[i].version;
	}
	for (size_t i = plan->nmoves; i-- > 0;) {
		r->next[i] = r->first[plan->moves[i].ledger];
		r->first[plan->moves[i].ledger] = i;
	}
	progress = xnonnull(bk_progress_new(r->runtime->loop, &work));
	status =
	    bk_fiber_each(r->runtime->env, plan->nmoves, JOBS, move_ledger, r);
	r->is_second_pass = true;
	if (status == BK_OK)
		status = bk_fiber_each(r->runtime->env, plan->nmoves, JOBS,
		    move_ledger, r);
	bk_progress_free(progress);
	return (status);
}

enum bk_status
balance_make_moves(struct bk_runtime *s, const struct balance_survey *v,
    const struct balance_plan *plan, int64_t rate,
    struct balance_outcome *outcome)
{
	struct runner r = {
	    .runtime = s,
	    .survey = v,
	    .plan = plan,
	    .outcome = outcome,
	    .rate = rate,
	    .first = xcalloc(v->model.nledgers + 1, sizeof(size_t)),
	    .next = xcalloc(plan->nmoves + 1, sizeof(size_t)),
	    .is_postponed = xcalloc(plan->nmoves + 1, sizeof(bool)),
	    .versions = xcalloc(v->model.nledgers + 1, sizeof(int32_t)),
	    .delays = delays_new(&s->client, report_slow),
	    .has_failed = xcalloc(v->model.nbookies + 1, sizeof(bool)),
	    .ended = {.total = plan->nmoves,
		.all_bytes = (uint64_t)plan->bytes},
	};
	enum bk_status status;

	*outcome = (struct balance_outcome){.skipped = plan->nmoves};
	status = run_moves(&r);
	free(r.first);
	free(r.next);
	free(r.is_postponed);
	free(r.versions);
	delays_free(r.delays);
	free(r.has_failed);
	return (status);
}
