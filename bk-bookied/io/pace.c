/* pace.c - slows a background job down while adds arrive. */
#include "bk-bookied/io/pace.h"

#include "loop/core/loop.h"

#include <time.h>

/* A job may write this many bytes per millisecond, however few bytes clients add. */
#define MIN_RATE (16 * 1024)
/* If nothing has been added for this long, the job runs at full speed. */
#define IDLE_AFTER (50 * BK_MS)
#define SLEEP (2 * BK_MS)

void
pace_begin(struct pace *p, unsigned speedup, int64_t now)
{
	p->speedup = speedup;
	p->initial = p->seen = p->added;
	p->began = p->busy_until = now;
}

bool
pace_is_ahead(struct pace *p, uint64_t written, int64_t now)
{
	size_t added = p->added;

	if (added != p->seen) {
		p->seen = added;
		p->busy_until = now + IDLE_AFTER;
	}
	return (!p->is_urgent && now < p->busy_until &&
	    written > p->speedup * (uint64_t)(p->seen - p->initial) +
		    MIN_RATE * (uint64_t)((now - p->began) / BK_MS));
}

void
pace_wait(struct pace *p, uint64_t written)
{
	const struct timespec step = {.tv_nsec = SLEEP};

	while (p != NULL && pace_is_ahead(p, written, bk_clock_now()))
		(void)nanosleep(&step, NULL);
}
