/* run.c - the order of a run's steps, and its exit status. */
#include "bk-ledger/balance/run.h"

#include "bk-ledger/balance/moves.h"
#include "bk-ledger/balance/reclaim.h"
#include "bk-ledger/balance/report.h"
#include "bk-ledger/balance/run_lock.h"
#include "bk-ledger/integrity/repair_batch.h"

#include "base/log/log.h"

#include <stdlib.h>
#include <sysexits.h>

/* This outlasts the ZooKeeper session of a run that was killed. */
#define LOCK_WAIT (30 * BK_SECOND)

enum bk_status
balance_view_read(struct bk_runtime *s, struct balance_view *w)
{
	enum bk_status status;

	*w = (struct balance_view){0};
	if ((status = bookie_list_read_all(s, &w->list)) != BK_OK ||
	    (status = balance_survey_read(s, &w->list, &w->survey)) != BK_OK)
		return (status);
	balance_plan_make(&w->survey.model, &w->plan);
	return (BK_OK);
}

void
balance_view_fini(struct balance_view *w)
{
	free(w->plan.moves);
	balance_survey_fini(&w->survey);
	bookie_list_fini(&w->list);
}

static int
fail(enum bk_status status)
{
	return (bk_runtime_fail(status, "cannot balance the disks"));
}

/* Survey the cluster again, so that the report shows what has really happened. */
static int
conclude(struct bk_runtime *s, const struct balance_outcome *outcome)
{
	struct balance_view w;
	enum bk_status status = balance_view_read(s, &w);
	int code =
	    status == BK_OK ? balance_reclaim_rest(s, &w.survey) : fail(status);

	if (status == BK_OK && outcome->moved > 0)
		balance_report_outcome(&w.survey, &w.plan, outcome);
	balance_view_fini(&w);
	return (code);
}

static int
carry_out(struct bk_runtime *s, const struct balance_view *w, int64_t rate)
{
	struct balance_outcome outcome = {0};
	enum bk_status status;
	int code;

	balance_report_exclusions(&w->survey);
	balance_report_plan(&w->survey, &w->plan, false);
	balance_report_rate(s, &w->survey, &w->plan, rate);
	if (w->plan.obstacle == BALANCE_ONE_DISK)
		return (EX_OK);
	if (w->plan.nmoves > 0 &&
	    (status = balance_make_moves(s, &w->survey, &w->plan, rate,
		 &outcome)) != BK_OK)
		return (fail(status));
	/* Even without moves, a killed run may have left surplus copies. */
	code = balance_reclaim(s, &w->survey);
	if (outcome.moved > 0 || balance_has_surplus(&w->survey)) {
		int concluded = conclude(s, &outcome);

		code = code != EX_OK ? code : concluded;
	}
	if (outcome.skipped == 0)
		return (code);
	bk_log(BK_LOG_ERROR,
	    "%zu of %zu planned moves were not made; run this command again",
	    outcome.skipped, w->plan.nmoves);
	return (outcome.code != EX_OK ? outcome.code : EX_TEMPFAIL);
}

static int
take_lock(struct bk_runtime *s)
{
	const char *who = repair_process_name();
	char owner[BK_OWNER_MAX];
	enum bk_status status = balance_lock(&s->tree, who, 0, owner);

	if (status == BK_EHELD) {
		bk_log(BK_LOG_WARNING,
		    "waiting for %s, which is balancing the disks", owner);
		status = balance_lock(&s->tree, who, LOCK_WAIT, owner);
	}
	if (status != BK_EHELD)
		return (status == BK_OK ? EX_OK : fail(status));
	bk_log(BK_LOG_ERROR,
	    "the disks are already being balanced by %s; try again when that "
	    "command has finished",
	    owner);
	return (EX_TEMPFAIL);
}

int
balance_run(struct bk_runtime *s, int64_t rate)
{
	struct balance_view w;
	enum bk_status status;
	int code = take_lock(s);

	if (code != EX_OK)
		return (code);
	status = balance_view_read(s, &w);
	code = status == BK_OK ? carry_out(s, &w, rate) : fail(status);
	balance_view_fini(&w);
	balance_unlock(&s->tree);
	return (code);
}
