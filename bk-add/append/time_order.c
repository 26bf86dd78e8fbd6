/* time_order.c - decides whether a step back in time starts a ledger, and warns. */
#include "bk-add/append/time_order.h"

#include "base/log/log.h"
#include "base/os/clock.h"
#include "format/split/line_dater.h"

#include <sys/param.h>

#define STEP_PERIOD (60 * BK_SECOND)
/* Warn after this many lines without a time: before the first time, and after it. */
#define BANNER_MAX 20
#define TRACE_MAX 2000

static void
warn_moved(struct time_order *t, const char *why)
{
	if (!t->warned_moved)
		bk_log(BK_LOG_WARNING,
		    "%s: times were moved by more than a minute, so --since and --until can miss those lines: %s",
		    t->o->target, why);
	t->warned_moved = true;
}

static void
warn_untimed(struct time_order *t)
{
	if (!t->warned_untimed)
		bk_log(BK_LOG_WARNING,
		    "%s: no time found in the lines; they get %s; check --line-time=FORMAT with -n",
		    t->o->target,
		    t->lacks_times ?
			"the time of storing" :
			"the previous time, or the time of storing");
	t->warned_untimed = true;
}

/* An encrypted batch has only one time. */
static int64_t
rounded(const struct time_order *t, int64_t ms)
{
	return (
	    t->o->params.keyring != NULL && ms >= 1000 ? ms - ms % 1000 : ms);
}

static bool
may_step_back(const struct time_order *t)
{
	return (t->o->is_name && t->steps[t->oldest_step] <= bk_clock_now());
}

int64_t
time_order_choose(struct time_order *t, const struct bk_entry_time *time)
{
	int64_t change = time->ms - t->previous_ms;
	bool steps_back = change < -BK_TIME_SLACK_MS;

	if (t->previous_ms == 0 || (time->begins_file && t->o->is_name)) {
		t->previous_ms = time->ms;
	} else if ((steps_back ||
		       (time->is_outlier && change > BK_TIME_SLACK_MS)) &&
	    !may_step_back(t)) {
		/* Without a way back, an outlier would raise all later times. */
		warn_moved(t,
		    "the input is out of order; sort it, or store each source in its own named log");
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

void
time_order_accept(struct time_order *t, const struct bk_entry_time *time,
    uint32_t more_lines)
{
	if (time->begins_file && t->o->resume == NULL)
		time_order_end(t);
	t->parked_ms = 0;
	t->lacks_times = time->origin == BK_TIME_NONE_YET;
	if (time->origin == BK_TIME_FUTURE)
		warn_moved(t,
		    "a line is dated in the future; check the clock and TZ");
	if (time->origin == BK_TIME_OWN || time->origin == BK_TIME_FUTURE)
		t->untimed = more_lines;
	else
		t->untimed += 1 + more_lines;
	if (t->untimed > (t->lacks_times ? BANNER_MAX : TRACE_MAX))
		warn_untimed(t);
}

size_t
time_order_choose_many(const struct time_order *t,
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

void
time_order_accept_many(struct time_order *t, struct bk_split_entry *cuts,
    size_t n, const int64_t *times_ms)
{
	for (size_t i = 0; i < n; i++) {
		time_order_accept(t, &cuts[i].time, cuts[i].more_lines);
		t->previous_ms = MAX(t->previous_ms, cuts[i].time.ms);
		cuts[i].time.ms = times_ms[i];
	}
}

void
time_order_end(struct time_order *t)
{
	if (t->lacks_times)
		warn_untimed(t);
}

struct bk_entry_time
time_of_message(const struct options *o, struct bk_bytes payload)
{
	/* This lasts so that the local zone is not looked up for each message. */
	static struct bk_line_dater dater;

	dater.finder.format = o->feed.input.framing.time_format;
	dater.finder.context.now_ms = bk_wall_ms();
	bk_line_dater_set_live(&dater);
	return (bk_line_dater_next(&dater,
	    bk_time_finder_get_alone(&dater.finder, payload)));
}
