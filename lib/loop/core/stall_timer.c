/* stall_timer.c - starts the timer that detects a stalled transfer. */
#include "loop/core/stall_timer.h"

int
bk_stall_timer_init(struct bk_stall_timer *g, struct bk_loop *loop,
    int64_t timeout, bk_timer_cb *due, void *arg)
{
	g->timeout = timeout;
	g->timer = bk_timer_new(loop, due, arg);
	return (g->timer != NULL ? 0 : -1);
}

void
bk_stall_timer_start(struct bk_stall_timer *g, uint64_t progress)
{
	if (g->running || g->timeout == 0)
		return;
	g->running = true;
	g->mark = progress;
	bk_timer_set(g->timer, g->timeout);
}
