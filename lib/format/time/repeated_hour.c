/* repeated_hour.c - chooses the pass of a local time that occurs twice. */
#include "format/time/repeated_hour.h"

#include "format/time/time_syntax.h"

#include <assert.h>
#include <stdlib.h>
#include <sys/param.h>

#define PACE_MAX_MS 3600000
#define GAP_MAX_MS 86400000
#define PACE_FADING 8
/* Without other evidence, a line is late by less than this part of the repeated period. */
#define LATE_SHARE 6

static bool
is_near(int64_t a_ms, int64_t b_ms)
{
	return (llabs(a_ms - b_ms) <= BK_TIME_SLACK_MS);
}

/* Return the later of the last two times, except for one that is too late to be related. */
static int64_t
latest_time(const struct bk_time_context *c, const struct bk_repeated_time *t)
{
	int64_t limit = t->first_ms + t->shift_ms + t->shift_ms / 2;

	return (MAX(c->previous_ms <= limit ? c->previous_ms : 0,
	    c->earlier_ms <= limit ? c->earlier_ms : 0));
}

/* Return whether the input continues where it was before the previous line stepped back. */
static bool
resumes_first_pass(const struct bk_repeated_hour *h, int64_t first_ms)
{
	int64_t gap_ms = first_ms - (h->last.first_ms + h->last.step_ms);

	return (h->last.is_guess && gap_ms >= -h->last.step_ms / 4 &&
	    gap_ms <= MAX(2 * h->pace_ms, BK_TIME_SLACK_MS));
}

/* An hourly line does not step back at all, but its interval predicts it. */
static bool
keeps_interval(const struct bk_repeated_hour *h,
    const struct bk_repeated_time *t, int64_t gap_ms)
{
	return (gap_ms >= t->shift_ms - BK_TIME_SLACK_MS &&
	    is_near(gap_ms, h->gaps_ms[0]) && is_near(gap_ms, h->gaps_ms[1]));
}

/* Judge a small step back by the earlier lines. Without any, the limit on lateness is halved. */
static bool
seems_late(const struct bk_repeated_hour *h, struct bk_repeated_time *t)
{
	bool is_sparse = 2 * (int64_t)h->pace_ms >= t->shift_ms - t->step_ms;
	bool is_late = !is_sparse &&
	    t->step_ms * (h->pace_ms == 0 ? 2 : 1) < t->shift_ms / LATE_SHARE;

	t->is_guess = !is_sparse && !is_late;
	return (is_late);
}

static bool
is_second_pass(const struct bk_time_context *c, struct bk_repeated_time *t)
{
	const struct bk_repeated_hour *h = &c->repeated;
	int64_t second_ms = t->first_ms + t->shift_ms;
	int64_t latest_ms = latest_time(c, t),
		step_ms = latest_ms - t->first_ms;

	if (second_ms >= c->now_ms - BK_TIME_SLACK_MS)
		return (is_near(second_ms, c->now_ms));
	if ((t->refutes_guess = resumes_first_pass(h, t->first_ms)))
		return (false);
	if (step_ms > t->shift_ms / 2 ||
	    keeps_interval(h, t, second_ms - latest_ms))
		return (true);
	if (step_ms <= h->late_ms + BK_TIME_SLACK_MS)
		return (false);
	t->step_ms = step_ms;
	return (!seems_late(h, t));
}

int64_t
bk_repeated_hour_choose(const struct bk_time_context *c,
    struct bk_repeated_time *t)
{
	assert(t->shift_ms > 0);
	return (t->first_ms + (is_second_pass(c, t) ? t->shift_ms : 0));
}

void
bk_repeated_hour_note(struct bk_time_context *c,
    const struct bk_repeated_time *t, int64_t ms)
{
	struct bk_repeated_hour *h = &c->repeated;
	int64_t gap_ms;

	if (t->refutes_guess)
		c->previous_ms = c->earlier_ms;
	gap_ms =
	    c->previous_ms == 0 ? 0 : ms - MAX(c->previous_ms, c->earlier_ms);
	h->last = *t;
	h->gaps_ms[1] = h->gaps_ms[0];
	h->gaps_ms[0] = (int32_t)MAX(0, MIN(gap_ms, GAP_MAX_MS));
	if (gap_ms > 0 && t->step_ms == 0)
		h->pace_ms = MAX(MIN(h->gaps_ms[0], PACE_MAX_MS),
		    h->pace_ms - h->pace_ms / PACE_FADING);
}

int64_t
bk_repeated_hour_decide(struct bk_time_context *c, bool is_late)
{
	struct bk_repeated_time *t = &c->repeated.last;

	assert(t->step_ms > 0);
	t->is_guess = false;
	if (is_late)
		c->repeated.late_ms = (int32_t)t->step_ms;
	t->step_ms = 0;
	return (c->previous_ms = t->first_ms + (is_late ? 0 : t->shift_ms));
}
