/* window.c - applies --since and --until to entries as they are read. */
#include "bk-read/run/window.h"

#include "base/os/clock.h"
#include "client/walk/log_ranges.h"

/* With -f or -F, wait this many milliseconds beyond the time of --until,
 * because an entry becomes readable only some time after it was added. */
#define GRACE_MS 2000
/* The clocks of two hosts may differ by this much without causing a warning. */
#define SKEW_MS 60000

bool
window_uses_own_clock(const struct window *w)
{
	return (w->o->follow && w->o->cursor == NULL &&
	    w->latest <= bk_wall_ms() + SKEW_MS);
}

bool
window_is_ongoing(const struct window *w)
{
	return (window_uses_own_clock(w) && bk_wall_ms() < w->o->until);
}

bool
window_admits(struct window *w, const struct bk_read_entry *e)
{
	bool known = e->time_ms != BK_TIME_UNKNOWN;
	bool too_new = known && e->time_ms >= w->o->until;

	if (known && !too_new)
		w->latest = e->time_ms;
	if (too_new && !w->past_until && e->entry_id >= w->final_from &&
	    !window_is_ongoing(w)) {
		w->past_until = true;
		w->too_new = e->entry_id;
	}
	return (!w->past_until &&
	    bk_period_admits(w->since, w->o->until, e->time_ms));
}

bool
window_expired(const struct window *w)
{
	return (window_time_left(w) <= 0);
}

int64_t
window_time_left(const struct window *w)
{
	if (!w->o->follow || w->o->until == INT64_MAX)
		return (INT64_MAX);
	return (w->o->until + GRACE_MS - bk_wall_ms());
}

bool
window_is_future(int64_t time_ms)
{
	return (time_ms > bk_wall_ms() + SKEW_MS);
}
