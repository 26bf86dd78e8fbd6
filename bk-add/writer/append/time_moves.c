/* time_moves.c - decides whether a step back in time is moved or starts a ledger. */
#include "bk-add/writer/append/time_moves.h"

#include "base/os/clock.h"
#include "format/split/line_dater.h"

#include <sys/param.h>

#define STEP_PERIOD (60 * BK_SECOND)

/* An encrypted batch has only one time. */
static int64_t
rounded(const struct time_moves *t, int64_t ms)
{
	return (
	    t->o->params.keyring != NULL && ms >= 1000 ? ms - ms % 1000 : ms);
}

static bool
may_step_back(const struct time_moves *t)
{
	return (t->o->is_name && t->steps[t->oldest_step] <= bk_clock_now());
}

int64_t
time_moves_choose(struct time_moves *t, const struct bk_entry_time *time)
{
	int64_t change = time->ms - t->previous_ms;
	bool steps_back = change < -BK_TIME_SLACK_MS;

	if (t->previous_ms == 0 || (time->begins_file && t->o->is_name)) {
		t->previous_ms = time->ms;
	} else if ((steps_back ||
		       (time->is_outlier && change > BK_TIME_SLACK_MS)) &&
	    !may_step_back(t)) {
		/* Without a way back, an outlier would raise all later times. */
		t->has_moved_far = true;
	} else if (steps_back) {
		t->steps[t->oldest_step] = bk_clock_now() + STEP_PERIOD;
		t->oldest_step = (t->oldest_step + 1) % TIME_STEPS_MAX;
		t->previous_ms = time->ms;
	} else if (change > 0) {
		t->previous_ms = time->ms;
	}
	if (t->parked_ms - t->previous_ms <= BK_TIME_SLACK_MS)
		t->previous_ms = MAX(t->previous_ms, t->parked_ms);
	return (rounded(t, t->previous_ms));
}

size_t
time_moves_choose_many(const struct time_moves *t,
    const struct bk_split_entry *cuts, size_t n, int64_t *times_ms)
{
	int64_t ms = t->previous_ms;
	size_t i;

	for (i = 0; i < n && !cuts[i].time.is_outlier &&
	     cuts[i].time.ms >= ms - BK_TIME_SLACK_MS;
	     i++) {
		ms = MAX(ms, cuts[i].time.ms);
		times_ms[i] = rounded(t, ms);
	}
	return (i);
}
