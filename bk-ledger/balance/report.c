/* report.c - the wording of the summaries, which -q suppresses. */
#include "bk-ledger/balance/report.h"

#include "bk-ledger/integrity/rate_plan.h"

#include "base/log/log.h"
#include "config/opt/opt.h"

#include <stdio.h>
#include <sys/param.h>

#define USAGE_SIZE 128

static const char *const reasons[BALANCE_NO_OBSTACLE] = {
    [BALANCE_NO_DATA] = "too little of its data can move; other programs' "
			"files stay, and so do ledgers that are open, lack a "
			"copy or use a bookie that is down",
    [BALANCE_READ_ONLY] = "the bookies on the emptier disks are read-only",
    [BALANCE_HAS_COPY] = "the writable bookies on the emptier disks already "
			 "store its ledgers; add a bookie",
    [BALANCE_SPREAD] = "a move would leave the copies of a ledger in fewer "
		       "racks, machines or disks; add a bookie in its rack",
    [BALANCE_TOO_LARGE] = "its ledgers are so large that a move would only "
			  "reverse the difference",
    [BALANCE_NO_ROOM] = "the emptier disks have no room for its ledgers; add "
			"a bookie",
};

static enum bk_severity
summary_severity(void)
{
	return (bk_log_shows(BK_LOG_WARNING) ? BK_LOG_NOTICE : BK_LOG_INFO);
}

void
balance_report_exclusions(const struct balance_survey *v)
{
	for (size_t i = 0; i < v->model.nbookies; i++) {
		const struct surveyed_bookie *b = &v->bookies[i];

		/* A local bookie that has never run has no disk yet. */
		if (b->exclusion != NULL &&
		    (b->item->has_cookie || b->item->registered))
			bk_log(BK_LOG_WARNING,
			    "bookie %s: left out of the balancing, because it %s",
			    b->item->id, b->exclusion);
	}
}

/* Return the bookie with the most data on this disk. */
static const char *
name_disk(const struct balance_survey *v, size_t disk)
{
	const struct surveyed_bookie *best = NULL;

	for (size_t i = 0; i < v->model.nbookies; i++)
		if (v->model.bookies[i].domain[BALANCE_DISK] == disk &&
		    (best == NULL || v->bookies[i].assigned > best->assigned))
			best = &v->bookies[i];
	return (best != NULL ? best->item->id : "");
}

static int
round_up(double percent)
{
	return (100 - (int)(100 - percent));
}

/* Describe the usage as df(1) shows it. Add the planner's figures if they differ. */
static const char *
usage_text(const struct balance_survey *v, const struct balance_range *planned,
    char text[USAGE_SIZE])
{
	int low = 100, high = 0, len;

	for (size_t i = 0; i < v->model.nbookies; i++) {
		const struct bookie_item *b = v->bookies[i].item;
		int used = disk_percent(b->free, b->usable);

		if (v->bookies[i].exclusion == NULL) {
			low = MIN(low, used);
			high = MAX(high, used);
		}
	}
	len = snprintf(text, USAGE_SIZE, "the disks are %d%% to %d%% full",
	    MIN(low, high), high);
	if (low != round_up(planned->low) || high != round_up(planned->high))
		(void)snprintf(text + len, USAGE_SIZE - (size_t)len,
		    " (%d%% to %d%% without journals and obsolete data)",
		    round_up(planned->low), round_up(planned->high));
	return (text);
}

static void
report_obstacle(const struct balance_survey *v, const struct balance_plan *plan)
{
	if (reasons[plan->obstacle] != NULL)
		bk_log(BK_LOG_WARNING,
		    "bookie %s: its disk stays %d%% full, because %s",
		    name_disk(v, plan->after.fullest),
		    round_up(plan->after.high), reasons[plan->obstacle]);
}

static void
report_no_moves(const struct balance_survey *v, const struct balance_plan *plan)
{
	char usage[USAGE_SIZE];

	if (plan->obstacle == BALANCE_ONE_DISK)
		bk_log(summary_severity(), "nothing to move: %s",
		    plan->before.fullest == SIZE_MAX ?
			"no bookie is available" :
			"the available bookies are all on one file system");
	else
		bk_log(summary_severity(), "nothing to move: %s, %s",
		    usage_text(v, &plan->before, usage),
		    plan->obstacle == BALANCE_EVEN ? "which is even enough" :
						     "but no move would help");
	report_obstacle(v, plan);
}

void
balance_report_plan(const struct balance_survey *v,
    const struct balance_plan *plan, bool is_dry_run)
{
	char size[16], usage[USAGE_SIZE];

	if (plan->nmoves == 0) {
		report_no_moves(v, plan);
		return;
	}
	bk_human_size(plan->bytes, size);
	bk_log(summary_severity(),
	    "%s; %s %zu copies of ledgers (%s) to reach %d%% to %d%%",
	    usage_text(v, &plan->before, usage),
	    is_dry_run ? "would move" : "moving", plan->nmoves, size,
	    round_up(plan->after.low), round_up(plan->after.high));
	if (is_dry_run)
		report_obstacle(v, plan);
}

void
balance_report_rate(struct bk_runtime *s, const struct balance_survey *v,
    const struct balance_plan *plan, int64_t rate)
{
	struct rate_plan p = {.runtime = s, .rate = rate, .jobs = 1};

	for (size_t i = 0; i < plan->nmoves; i++)
		rate_plan_add_replica(&p,
		    v->model.ledgers[plan->moves[i].ledger].id,
		    v->bookies[plan->moves[i].from].item->id);
	rate_plan_report(&p);
}

void
balance_report_outcome(const struct balance_survey *v,
    const struct balance_plan *next, const struct balance_outcome *outcome)
{
	char size[16], usage[USAGE_SIZE];

	bk_human_size(outcome->bytes, size);
	bk_log(summary_severity(), "moved %zu copies of ledgers (%s); %s",
	    outcome->moved, size, usage_text(v, &next->before, usage));
	if (next->nmoves == 0 && outcome->skipped == 0)
		report_obstacle(v, next);
}
