/*
 * fine_timer.h - one-shot timers for delays below a millisecond, which those of loop.h
 * cannot keep. Each needs a descriptor, and a system call whenever it is set.
 */
#ifndef BK_FINE_TIMER_H
#define BK_FINE_TIMER_H

#include "loop/core/loop.h"

struct bk_fine_timer;

/* Return NULL with errno on failure. */
struct bk_fine_timer *bk_fine_timer_new(struct bk_loop *loop, bk_timer_cb *cb,
    void *arg);
/* The delay must be positive and less than a second. */
void bk_fine_timer_set(struct bk_fine_timer *t, int64_t delay_ns);
/* `t` may be NULL. */
void bk_fine_timer_free(struct bk_fine_timer *t);

#endif
