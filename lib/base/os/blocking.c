/* blocking.c - runs a task on a helper thread during blocking system calls. */
#include "base/os/blocking.h"

#include "base/os/thread.h"

#include <errno.h>
#include <poll.h>
#include <stdlib.h>
#include <sys/eventfd.h>
#include <unistd.h>

#define INTERVAL_MS 1000

struct bk_blocking_task {
	/* The thread that created the task holds this lock, except between
	 * bk_blocking_begin() and bk_blocking_end(). The helper thread runs the
	 * task only if it can take the lock. */
	pthread_mutex_t lock;
	pthread_t thread;
	int stop; /* An eventfd; writing to it ends the helper thread. */
	void (*run)(void *arg);
	void *arg;
};

static thread_local struct bk_blocking_task *current;

/* The helper thread's main loop. Once per interval, run the task if the lock is
 * free, which means that the owning thread is in a blocking call. The helper
 * only tries the lock and never waits for it. Otherwise every
 * bk_blocking_begin() would need a system call to wake the helper. */
static void *
run_helper(void *arg)
{
	struct bk_blocking_task *t = arg;
	struct pollfd p = {.fd = t->stop, .events = POLLIN};

	while (poll(&p, 1, INTERVAL_MS) != 1)
		if (pthread_mutex_trylock(&t->lock) == 0) {
			t->run(t->arg);
			(void)pthread_mutex_unlock(&t->lock);
		}
	return (NULL);
}

static void
destroy(struct bk_blocking_task *t)
{
	(void)pthread_mutex_unlock(&t->lock);
	(void)pthread_mutex_destroy(&t->lock);
	if (t->stop != -1)
		(void)close(t->stop);
	free(t);
}

struct bk_blocking_task *
bk_blocking_task_new(void (*run)(void *arg), void *arg)
{
	struct bk_blocking_task *t = calloc(1, sizeof(*t));
	int error;

	if (t == NULL)
		return (NULL);
	t->run = run;
	t->arg = arg;
	(void)pthread_mutex_init(&t->lock, NULL);
	(void)pthread_mutex_lock(&t->lock);
	t->stop = eventfd(0, EFD_CLOEXEC);
	error =
	    t->stop == -1 ? errno : bk_thread_start(&t->thread, run_helper, t);
	if (error != 0) {
		destroy(t);
		errno = error;
		return (NULL);
	}
	current = t;
	return (t);
}

void
bk_blocking_task_free(struct bk_blocking_task *t)
{
	if (t == NULL)
		return;
	current = NULL;
	(void)eventfd_write(t->stop, 1);
	(void)pthread_join(t->thread, NULL);
	destroy(t);
}

void
bk_blocking_begin(void)
{
	if (current != NULL)
		(void)pthread_mutex_unlock(&current->lock);
}

void
bk_blocking_end(void)
{
	int saved = errno;

	if (current != NULL)
		(void)pthread_mutex_lock(&current->lock);
	errno = saved;
}
