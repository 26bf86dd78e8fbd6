/*
 * balance_check.c - suggests "bk-ledger balance" if that would move ledgers.
 *
 * Uneven disks are not a problem, so the suggestion is only a note.
 */
#include "bk-ledger/status/checks.h"

#include "bk-ledger/balance/survey.h"

#include "env/fiber.h"

#include <stdlib.h>
#include <sys/param.h>

#define SURVEY_TIMEOUT (3 * BK_SECOND)

/* Return the range of the usage that the bookies have reported. */
static struct balance_range
reported_range(const struct bookie_list *l)
{
	struct balance_range r = {100, 0, 0};

	for (size_t i = 0; i < l->n; i++) {
		const struct bookie_item *b = &l->item[i];
		double used;

		if (b->total <= 0 || b->free < 0)
			continue;
		used = disk_percent(b->free, b->usable);
		r.low = MIN(r.low, used);
		r.high = MAX(r.high, used);
	}
	return (r);
}

/* A survey reads all ledger metadata, so it runs only if the disks differ. Its errors
 * are left to the other checks. */
static const struct balance_forecast *
forecast(struct survey *v)
{
	struct balance_range range = reported_range(&v->bookies);
	struct balance_forecast *f = &v->balance;
	struct balance_plan plan = {0};
	struct balance_survey survey;
	enum bk_status status;
	int64_t outer;

	if (f->is_made)
		return (f);
	*f = (struct balance_forecast){.is_made = true, .bytes = -1};
	if (range.high - range.low <= BALANCE_TOLERANCE)
		return (f);
	outer = bk_fiber_limit(v->runtime->env, SURVEY_TIMEOUT);
	status = balance_survey_read(v->runtime, &v->bookies, &survey);
	bk_fiber_unlimit(outer);
	f->is_late = status == BK_ETIMEOUT;
	if (status == BK_OK)
		balance_plan_make(&survey.model, &plan);
	if (plan.nmoves > 0) {
		f->bytes = plan.bytes;
		f->high = plan.after.high;
	}
	free(plan.moves);
	balance_survey_fini(&survey);
	return (f);
}

bool
balance_would_reach(struct survey *v, double percent)
{
	const struct balance_forecast *f = forecast(v);

	return (f->bytes >= 0 && f->high < percent);
}

enum bk_status
check_balance(struct survey *v)
{
	struct balance_range range = reported_range(&v->bookies);
	const struct balance_forecast *f = forecast(v);

	if (f->bytes >= 0) {
		health_note(v->health, HEALTH_DISK,
		    "; the disks are %.0f%% to %.0f%% full, and 'bk-ledger "
		    "balance' would relieve the fuller ones",
		    range.low, range.high);
		health_number(v->health, HEALTH_DISK, "balance_bytes",
		    f->bytes);
	} else if (f->is_late)
		health_note(v->health, HEALTH_DISK,
		    "; the disks are %.0f%% to %.0f%% full, and 'bk-ledger "
		    "balance -n' shows whether moving ledgers helps",
		    range.low, range.high);
	return (BK_OK);
}
