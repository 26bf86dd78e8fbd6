/* guard.c - starts the timer that detects a stalled transfer. */
#include "loop/core/guard.h"

int
bk_guard_init(struct bk_guard *g, struct bk_loop *loop, int64_t timeout,
    bk_timer_cb *due, void *arg)
{
	g->timeout = timeout;
	g->timer = bk_timer_new(loop, due, arg);
	return (g->timer != NULL ? 0 : -1);
}

void
bk_guard_start(struct bk_guard *g, uint64_t progress)
{
	if (g->running || g->timeout == 0)
		return;
	g->running = true;
	g->mark = progress;
	bk_timer_set(g->timer, g->timeout);
}
