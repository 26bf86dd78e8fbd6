/* clock_history.c - compares the store's clock with the machines' uptimes. */
#include "client/clock/clock_history.h"

#include <stdlib.h>
#include <string.h>
#include <sys/param.h>

/* Two clocks may drift by one part in DRIFT. */
#define DRIFT 1000
/* The time between the readings of one machine. */
#define INTERVAL_MS 60000

/* Return the index of the reading's machine, or h->nwitnesses. */
static size_t
find_witness(const struct bk_clock_history *h, const struct bk_clock_reading *r)
{
	for (size_t i = h->nwitnesses; i-- > 0;)
		if (h->witnesses[i].boot == r->boot &&
		    h->witnesses[i].time_namespace == r->time_namespace &&
		    h->witnesses[i].uptime_ms <= r->ended_ms)
			return (i);
	return (h->nwitnesses);
}

static void
remove_witness(struct bk_clock_history *h, size_t i)
{
	h->nwitnesses--;
	memmove(&h->witnesses[i], &h->witnesses[i + 1],
	    (h->nwitnesses - i) * sizeof(h->witnesses[0]));
}

void
bk_clock_history_close_gap(struct bk_clock_history *h)
{
	if (h->gap.size_ms > 0)
		bk_timeline_step(&h->timeline,
		    (struct bk_clock_step){.before_ms =
					       h->gap.at_ms - h->gap.size_ms,
			.after_ms = h->gap.at_ms});
	h->gap = (struct bk_clock_jump){0};
}

/* Return how far the store's clock has jumped since the reading `w`, or 0. */
static int64_t
measure_jump(const struct bk_clock_witness *w, const struct bk_clock_reading *r)
{
	int64_t advance = r->store_ms - w->store_ms;
	int64_t least = r->began_ms - w->uptime_ms;
	int64_t most = r->ended_ms - w->uptime_ms;
	int64_t slack = BK_CLOCK_TOLERANCE_MS + most / DRIFT;

	return (advance > most + slack || advance < least - slack ?
		advance - least :
		0);
}

/* Return the store's time at the newest reading. */
static int64_t
last_ms(const struct bk_clock_history *h)
{
	return (h->witnesses[h->nwitnesses - 1].store_ms);
}

/* Record a jump since the newest reading; see struct bk_clock_step. */
static void
record_jump(struct bk_clock_history *h, const struct bk_clock_reading *r,
    int64_t passed_ms, int64_t unseen_ms)
{
	bk_clock_history_close_gap(h);
	bk_timeline_step(&h->timeline,
	    (struct bk_clock_step){last_ms(h), r->store_ms, passed_ms,
		unseen_ms});
	/* The other witnesses would report the same jump again. */
	h->nwitnesses = 0;
}

/* A clock that has returned to where it was set back from may have been corrected,
 * together with all wall clocks. Only an uptime can show that the time has passed. */
static bool
may_be_correction(const struct bk_clock_history *h, struct bk_clock_jump gap)
{
	return (bk_timeline_was_set_back(&h->timeline, gap.at_ms - gap.size_ms,
	    gap.at_ms));
}

/* Handle a machine that has not measured the time since the newest reading. */
static void
add_unmeasured(struct bk_clock_history *h, const struct bk_clock_reading *r)
{
	struct bk_clock_jump gap = {r->store_ms, r->store_ms - last_ms(h)};

	if (llabs(gap.size_ms) <= BK_CLOCK_TOLERANCE_MS)
		return;
	if (gap.size_ms < 0 ||
	    (r->is_only_machine && may_be_correction(h, gap))) {
		record_jump(h, r, 0, 0);
	} else if (!r->is_only_machine) {
		bk_clock_history_close_gap(h);
		h->gap = gap;
		h->gap_boot = h->gap_host = 0;
	}
}

static void
add_measured(struct bk_clock_history *h, const struct bk_clock_witness *w,
    const struct bk_clock_reading *r)
{
	int64_t size_ms = measure_jump(w, r);
	int64_t passed_ms = r->store_ms - last_ms(h) - size_ms;
	bool spans_gap =
	    h->gap.size_ms > 0 && w->store_ms <= h->gap.at_ms - h->gap.size_ms;

	if (spans_gap && size_ms != 0) {
		/* The jump may lie in the gap or after it. */
		record_jump(h, r, 0, MAX(passed_ms, 0));
	} else if (passed_ms < -BK_CLOCK_TOLERANCE_MS) {
		/* This machine was paused while others watched the clock. */
		add_unmeasured(h, r);
	} else if (size_ms != 0) {
		record_jump(h, r, MAX(passed_ms, 0), MAX(passed_ms, 0));
	} else if (spans_gap) {
		h->gap = (struct bk_clock_jump){0};
	}
}

/* The gap counts once the wall clocks of two machines have reached its end. A
 * clock that is far behind the store's confirms nothing. Nor does one that has passed
 * the date from which the store's was set back, because the gap may be a partial correction. */
static void
confirm_gap(struct bk_clock_history *h, const struct bk_clock_reading *r)
{
	if (MIN(r->local_ms, r->store_ms) + BK_CLOCK_TOLERANCE_MS <
		h->gap.at_ms ||
	    r->local_ms + BK_CLOCK_MARGIN_MS < r->store_ms ||
	    bk_timeline_was_set_back(&h->timeline,
		h->gap.at_ms - h->gap.size_ms, MAX(h->gap.at_ms, r->local_ms)))
		return;
	if (h->gap_boot == 0) {
		h->gap_boot = r->boot;
		h->gap_host = r->host;
	} else if (r->boot != h->gap_boot && r->host != h->gap_host) {
		h->gap = (struct bk_clock_jump){0};
	}
}

void
bk_clock_history_add(struct bk_clock_history *h,
    const struct bk_clock_reading *r)
{
	size_t i = find_witness(h, r);

	if (i < h->nwitnesses) {
		add_measured(h, &h->witnesses[i], r);
	} else if (h->nwitnesses > 0) {
		confirm_gap(h, r);
		add_unmeasured(h, r);
	}
	confirm_gap(h, r);
	if (i < h->nwitnesses)
		remove_witness(h, i);
	if (h->nwitnesses == BK_CLOCK_WITNESSES_MAX)
		remove_witness(h, 0);
	h->witnesses[h->nwitnesses++] = (struct bk_clock_witness){r->boot,
	    r->time_namespace, r->ended_ms, r->store_ms, r->local_ms};
}

bool
bk_clock_history_is_due(const struct bk_clock_history *h,
    const struct bk_clock_reading *r)
{
	size_t i = find_witness(h, r);
	int64_t elapsed;

	/* Many clients must not displace the machines that read regularly. */
	if (i == h->nwitnesses)
		return (i < BK_CLOCK_WITNESSES_MAX ||
		    r->local_ms - h->witnesses[0].store_ms >
			INT64_C(10) * INTERVAL_MS);
	elapsed = r->ended_ms - h->witnesses[i].uptime_ms;
	return (elapsed >= INTERVAL_MS ||
	    llabs(r->local_ms - h->witnesses[i].local_ms - elapsed) >
		BK_CLOCK_TOLERANCE_MS);
}

int64_t
bk_clock_history_offset(const struct bk_clock_history *h,
    const struct bk_clock_reading *r)
{
	size_t i = find_witness(h, r);

	return (i < h->nwitnesses ?
		h->witnesses[i].store_ms - h->witnesses[i].local_ms :
		0);
}
