/*
 * fine_timer.h - one-shot timers for delays below a millisecond, which those of loop.h
 * cannot keep. Each needs a descriptor, and a system call whenever it is set.
 */
#ifndef FINE_TIMER_H
#define FINE_TIMER_H

#include "loop/core/loop.h"

struct fine_timer;

/* Return NULL with errno on failure. */
struct fine_timer *fine_timer_new(struct bk_loop *loop, bk_timer_cb *cb,
    void *arg);
/* The delay must be positive and less than a second. */
void fine_timer_set(struct fine_timer *t, int64_t delay_ns);
/* `t` may be NULL. */
void fine_timer_free(struct fine_timer *t);

#endif
