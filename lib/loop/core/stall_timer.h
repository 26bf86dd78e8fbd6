/*
 * stall_timer.h - a timer that detects a transfer that makes no progress.
 *
 * Starting the timer saves a progress counter, such as the bytes written, in
 * `mark`. When the timer fires, the owner's callback clears `running`. If the
 * counter still equals `mark`, the callback reports a stall; otherwise it
 * restarts the timer. This avoids resetting a timer for every read or write.
 */
#ifndef BK_STALL_TIMER_H
#define BK_STALL_TIMER_H

#include "loop/core/loop.h"

#include <stdint.h>

struct bk_stall_timer {
	struct bk_timer *timer;
	int64_t timeout; /* In nanoseconds; 0 disables the timer. */
	/* The number of bytes or frames that had been transferred when the
	 * timer started. If the number is the same when the timer fires, the
	 * transfer has stalled. */
	uint64_t mark;
	bool running;
};

/* Create stall->timer, which calls due(arg) when it fires. The caller must free
 * it with bk_timer_free(). Returns 0, or -1 with errno. */
int bk_stall_timer_init(struct bk_stall_timer *stall, struct bk_loop *loop,
    int64_t timeout, bk_timer_cb *due, void *arg);
/* Start the timer and save `progress`, the amount transferred so far, in
 * stall->mark. Does nothing if the timer is running or disabled. */
void bk_stall_timer_start(struct bk_stall_timer *stall, uint64_t progress);

#endif
