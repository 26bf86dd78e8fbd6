/* guard.h - something that must make progress while it lasts. */
#ifndef BK_GUARD_H
#define BK_GUARD_H

#include "loop/core/loop.h"

#include <stdbool.h>
#include <stdint.h>

struct bk_guard {
	struct bk_timer *timer;
	int64_t timeout; /* ns; 0: it is not guarded */
	uint64_t mark;   /* progress when the timer was set */
	bool running;
};

/* due(arg) compares the mark, and starts the guard again or not. 0, or -1 with
 * errno. The timer is the caller's to free. */
int bk_guard_init(struct bk_guard *g, struct bk_loop *loop, int64_t timeout,
    bk_timer_cb *due, void *arg);
/* From now on, unless it runs already. */
void bk_guard_start(struct bk_guard *g, uint64_t progress);

#endif
