/* task.c - coroutines that are built from threads and semaphores. */
#include "bk-read/task.h"

#include "base/thread.h"

#include <errno.h>

/* The stack size of a task's thread, including about 400 KiB of thread-local
 * buffers. With the default of 8 MiB, a few hundred tasks would exhaust a
 * 32-bit address space. */
#define STACK_SIZE (1024 * 1024)

struct scheduler {
	/* The function that each task runs. It is set to NULL if a task cannot
	 * be created, so that the other threads exit without running it. */
	void (*run)(void *arg);
	sem_t resumed;
	STAILQ_HEAD(, task) runnable;
	bool has_runnable;
	size_t unfinished;
};

static void
acquire(sem_t *sem)
{
	while (sem_wait(sem) == -1)
		continue; /* A signal handler has interrupted the wait. */
}

void
task_wake(struct task *t)
{
	if (!t->awake && t->scheduler != NULL) {
		STAILQ_INSERT_TAIL(&t->scheduler->runnable, t, next);
		t->scheduler->has_runnable = true;
	}
	t->awake = true;
}

void
task_suspend(struct task *t, int64_t deadline)
{
	t->awake = false;
	if (t->scheduler == NULL) {
		(void)bk_loop_run_until(t->loop, &t->awake, deadline);
		return;
	}
	if (deadline != BK_FOREVER)
		bk_timer_set(t->timer, deadline - bk_clock_now());
	(void)sem_post(&t->scheduler->resumed);
	acquire(&t->resumed);
	bk_timer_stop(t->timer);
}

static void
on_deadline(void *arg)
{
	task_wake(arg);
}

static void *
task_main(void *arg)
{
	struct task *t = arg;
	struct scheduler *s = t->scheduler;

	acquire(&t->resumed);
	if (s->run != NULL)
		s->run(t->arg);
	s->unfinished--;
	(void)sem_post(&s->resumed);
	return (NULL);
}

/* Creates the thread of a task and makes the task runnable. Returns 0 or an
 * errno value. */
static int
start(struct scheduler *s, struct task *t)
{
	int error;

	if ((t->timer = bk_timer_new(t->loop, on_deadline, t)) == NULL)
		return (ENOMEM);
	(void)sem_init(&t->resumed, 0, 0);
	t->scheduler = s;
	if ((error = bk_thread_start(&t->thread, task_main, t)) != 0) {
		t->scheduler = NULL;
		bk_timer_free(t->timer);
		return (error);
	}
	s->unfinished++;
	t->awake = false;
	task_wake(t);
	return (0);
}

static void
limit_stack_size(void)
{
	pthread_attr_t attr;

	(void)pthread_attr_init(&attr);
	(void)pthread_attr_setstacksize(&attr, STACK_SIZE);
	(void)pthread_setattr_default_np(&attr);
	(void)pthread_attr_destroy(&attr);
}

int
tasks_run(struct task *tasks, size_t n, void (*run)(void *arg))
{
	struct scheduler s = {.run = run};
	struct task *t;
	int error = 0;

	if (n == 1) {
		run(tasks->arg);
		return (0);
	}
	STAILQ_INIT(&s.runnable);
	(void)sem_init(&s.resumed, 0, 0);
	limit_stack_size();
	for (size_t i = 0; i < n && error == 0; i++)
		error = start(&s, &tasks[i]);
	if (error != 0)
		s.run = NULL;
	while (s.unfinished > 0) {
		(void)bk_loop_run_until(tasks->loop, &s.has_runnable,
		    BK_FOREVER);
		while ((t = STAILQ_FIRST(&s.runnable)) != NULL) {
			STAILQ_REMOVE_HEAD(&s.runnable, next);
			(void)sem_post(&t->resumed);
			acquire(&s.resumed);
		}
		s.has_runnable = false;
	}
	for (t = tasks; t < tasks + n && t->scheduler != NULL; t++) {
		(void)pthread_join(t->thread, NULL);
		(void)sem_destroy(&t->resumed);
		bk_timer_free(t->timer);
		t->scheduler = NULL;
	}
	(void)sem_destroy(&s.resumed);
	return (error);
}
