/* thread.h - support for helper threads that run beside an event loop. */
#ifndef BK_THREAD_H
#define BK_THREAD_H

#include <pthread.h>

/* Start a thread with all signals blocked, so that only the event loop's thread
 * receives them. Returns 0 or an errno value. */
int bk_thread_start(pthread_t *thread, void *(*run)(void *arg), void *arg);

/* Initialize a condition variable whose timed waits use CLOCK_MONOTONIC. */
void bk_cond_init(pthread_cond_t *cond);

#endif
