/*
 * condition.h - a condition variable whose waits bk_interrupt() can end.
 *
 * A signal handler may not signal a pthread_cond_t. A thread that uses an
 * interrupter therefore sleeps on the interrupter's futex instead, and leaves its
 * address in the condition.
 */
#ifndef BK_CONDITION_H
#define BK_CONDITION_H

#include <bsd/sys/queue.h>
#include <pthread.h>
#include <stdint.h>

struct bk_condition {
	pthread_cond_t plain;
	LIST_HEAD(, bk_sleeper) sleepers;
};

void bk_condition_init(struct bk_condition *c);
void bk_condition_fini(struct bk_condition *c);
/* Return whether the calling thread's interrupter is set. */
bool bk_is_interrupted(void);

/* The caller of the functions below holds the mutex that guards the condition. */

/* Wait for a wake-up, and return BK_OK; the caller then checks its predicate.
 * Return BK_AGAIN or BK_INTERRUPTED instead if the monotonic time `deadline` has
 * come, or if the thread is interrupted. */
int bk_condition_wait(struct bk_condition *c, pthread_mutex_t *lock,
    int64_t deadline);
/* Wake all waiting threads. */
void bk_condition_wake(struct bk_condition *c);
/* Do the same and unlock the mutex, which saves the threads a second sleep. The
 * threads must not free the condition. */
void bk_condition_wake_and_unlock(struct bk_condition *c,
    pthread_mutex_t *lock);

#endif
