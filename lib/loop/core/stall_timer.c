/* stall_timer.c - starts the timer that detects a stalled transfer. */
#include "loop/core/stall_timer.h"

int
bk_stall_timer_init(struct bk_stall_timer *stall, struct bk_loop *loop,
    int64_t timeout, bk_timer_cb *due, void *arg)
{
	*stall = (struct bk_stall_timer){.timeout = timeout,
	    .timer = bk_timer_new(loop, due, arg)};
	return (stall->timer != NULL ? 0 : -1);
}

void
bk_stall_timer_start(struct bk_stall_timer *stall, uint64_t progress)
{
	if (stall->running || stall->timeout == 0)
		return;
	stall->running = true;
	stall->mark = progress;
	bk_timer_set(stall->timer, stall->timeout);
}
