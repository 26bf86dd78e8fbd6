/*
 * task.h - runs several sequential functions on one event loop.
 *
 * A task is a coroutine: it runs until it calls task_suspend(), and the event
 * loop runs only while all tasks are suspended. Each task has a thread, so that
 * it has its own stack, but only one thread runs at a time, so shared data
 * needs no locks.
 */
#ifndef READ_TASK_H
#define READ_TASK_H

#include "loop/core/loop.h"

#include <bsd/sys/queue.h>
#include <pthread.h>
#include <semaphore.h>

/* The caller sets `loop` and `arg`, and zeroes the other members. */
struct task {
	struct bk_loop *loop;
	void *arg;
	bool awake;
	/* The remaining members are used only during tasks_run(). */
	struct scheduler *scheduler;
	pthread_t thread;
	sem_t resumed;
	struct bk_timer *timer;
	STAILQ_ENTRY(task) next;
};

/* Calls run(task->arg) for each task, and returns when all calls have returned.
 * The tasks must have the same loop. Returns 0, or an errno value if the tasks
 * cannot be created, in which case none has run. */
int tasks_run(struct task *tasks, size_t n, void (*run)(void *arg));
/* Lets the event loop run until task_wake() is called or the deadline passes.
 * The function may return early. Outside tasks_run(), it runs the loop in the
 * calling thread. */
void task_suspend(struct task *t, int64_t deadline);
/* Resumes a task that is waiting in task_suspend(). Does nothing if the task is
 * not suspended. */
void task_wake(struct task *t);

#endif
