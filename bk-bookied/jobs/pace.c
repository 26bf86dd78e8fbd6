/* pace.c - slows a flush down while adds arrive. */
#include "bk-bookied/jobs/pace.h"

#include "loop/core/loop.h"

#include <time.h>

/* A flush may write this many bytes for each byte that clients add to the
 * active memtable in the meantime. */
#define SPEEDUP 2
/* A flush may write this many bytes per millisecond, in addition to SPEEDUP
 * bytes for each byte that clients add. */
#define MIN_RATE (16 * 1024)
/* If the memtable has not grown for this long, adds are taken to have stopped,
 * and the flush runs at full speed. */
#define IDLE_AFTER (50 * BK_MS)
#define SLEEP (2 * BK_MS)

void
pace_begin(struct pace *p, size_t filled, int64_t now)
{
	pace_update(p, filled);
	p->initial = p->seen = filled;
	p->began = p->busy_until = now;
}

void
pace_update(struct pace *p, size_t filled)
{
	atomic_store_explicit(&p->filled, filled, memory_order_relaxed);
}

bool
pace_is_ahead(struct pace *p, uint64_t written, int64_t now)
{
	size_t filled = atomic_load_explicit(&p->filled, memory_order_relaxed);

	if (filled > p->seen) {
		p->seen = filled;
		p->busy_until = now + IDLE_AFTER;
	}
	return (now < p->busy_until &&
	    written > SPEEDUP * (uint64_t)(p->seen - p->initial) +
		    MIN_RATE * (uint64_t)((now - p->began) / BK_MS));
}

void
pace_wait(struct pace *p, uint64_t written)
{
	const struct timespec step = {.tv_nsec = SLEEP};

	while (p != NULL && pace_is_ahead(p, written, bk_clock_now()))
		(void)nanosleep(&step, NULL);
}
