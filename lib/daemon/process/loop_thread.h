/* loop_thread.h - a thread that runs an event loop of its own. */
#ifndef BK_LOOP_THREAD_H
#define BK_LOOP_THREAD_H

#include "loop/core/loop.h"

#include <pthread.h>

/* Initialize the struct to zero. Another thread may use `loop` only while is_running is false. */
struct bk_loop_thread {
	struct bk_loop *loop;
	struct bk_wake *stop;
	pthread_t thread;
	bool is_running;
};

/* Create the loop. Return -1 if out of resources. */
int bk_loop_thread_init(struct bk_loop_thread *t);
/* Start the thread. Return -1 if out of resources. */
int bk_loop_thread_start(struct bk_loop_thread *t);
/* End the thread, if it runs. */
void bk_loop_thread_stop(struct bk_loop_thread *t);
/* Free the loop, if it exists. The thread must not be running. */
void bk_loop_thread_fini(struct bk_loop_thread *t);

#endif
