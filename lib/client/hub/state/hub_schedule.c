/*
 * hub_schedule.c - schedules the client's timer, and the work for the end of an
 * event loop iteration.
 */
#include "client/hub/hub_impl.h"

#include <assert.h>

int64_t
bk_hub_backoff(unsigned level)
{
	int64_t pause = BK_HUB_BACKOFF_MIN
	    << (level < BK_HUB_BACKOFF_LEVELS ? level :
						BK_HUB_BACKOFF_LEVELS - 1);

	return (pause < BK_SECOND ? pause : BK_SECOND);
}

void
bk_hub_wake(struct bk_hub *h, int64_t due)
{
	if (due >= h->timer_due)
		return;
	h->timer_due = due;
	bk_timer_set(h->timer, due - bk_clock_now());
}

void
bk_hub_tick_start(struct bk_hub *h, int64_t now)
{
	if (h->tick_due != BK_FOREVER)
		return;
	h->tick_due = now + h->tick_interval;
	bk_hub_wake(h, h->tick_due);
}

void
bk_hub_owners_schedule(struct bk_hub *h)
{
	int64_t due;

	if (h->region == BK_REGION_JAVA || h->owners_soon)
		return;
	h->owners_soon = true;
	due = h->owners_sent + bk_hub_backoff(h->owners_level);
	if (due < h->owners_due)
		h->owners_due = due;
	bk_hub_wake(h, h->owners_due);
}

/* Schedule bk_hub_run_deferred() for the end of this event loop iteration. If that
 * fails for lack of memory, the next call tries again. */
void
bk_hub_schedule_deferred(struct bk_hub *h)
{
	if (!h->deferred_scheduled &&
	    bk_loop_later(h->loop, h->run_deferred, h) == 0)
		h->deferred_scheduled = true;
}

void
bk_hub_sub_defer(struct bk_hub_sub *s)
{
	struct bk_hub *h = s->hub;

	if (s->is_deferred)
		return;
	s->is_deferred = true;
	TAILQ_INSERT_TAIL(&h->deferred, s, deferred_entry);
	h->ndeferred++;
	bk_hub_schedule_deferred(h);
}

void
bk_hub_sub_cancel_deferred(struct bk_hub_sub *s)
{
	if (s->is_deferred) {
		assert(s->hub->ndeferred > 0);
		TAILQ_REMOVE(&s->hub->deferred, s, deferred_entry);
		s->hub->ndeferred--;
	}
	s->is_deferred = s->consume_due = s->resumed = false;
}
