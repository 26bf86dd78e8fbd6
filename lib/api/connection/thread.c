/* thread.c - runs a connection's thread, and passes tasks to it. */
#include "api/connection/api.h"

#include "base/os/thread.h"
#include "loop/core/lookup.h"
#include "meta/lmdb/lmdb_store.h"

#include <errno.h>
#include <stdlib.h>

/* Counts the forks that have led to this process. */
static unsigned generation;

/* The functions below run on the connection's thread. */

static void
run_tasks(void *arg)
{
	struct bk_connection *c = arg;
	struct bk_api_task *task;

	(void)pthread_mutex_lock(&c->lock);
	/* Leave later tasks to the next iteration, so that they cannot starve
	 * the loop. */
	for (size_t n = c->ntasks;
	     n > 0 && (task = TAILQ_FIRST(&c->tasks)) != NULL; n--) {
		bk_api_withdraw(c, task);
		(void)pthread_mutex_unlock(&c->lock);
		task->run(task->arg);
		(void)pthread_mutex_lock(&c->lock);
	}
	if (c->references == 0)
		bk_loop_stop(c->loop);
	(void)pthread_mutex_unlock(&c->lock);
}

static void
free_loop(struct bk_connection *c)
{
	bk_wake_free(c->wake);
	bk_loop_free(c->loop);
}

static void *
thread_main(void *arg)
{
	struct bk_connection *c = arg;

	bk_profile_use(&c->profile);
	bk_api_logger_attach(c);
	/* The loop fails only if the kernel lacks memory. Calls may be waiting,
	 * so it must be tried again. */
	while (bk_loop_run(c->loop) != 0)
		continue;
	bk_fiber_cancel_all(bk_loop_env(c->loop));
	bk_api_close_hubs(c);
	bk_runtime_close(c->runtime);
	bk_api_logger_detach(c);
	/* Fibers must end on the thread on which they began. */
	free_loop(c);
	return (NULL);
}

/* The functions below run on application threads. */

static void
after_fork(void)
{
	generation++;
	bk_api_logger_after_fork();
	bk_lookup_after_fork();
	bk_lmdb_after_fork();
}

static void
init_process(void)
{
	bk_api_logger_init();
	(void)pthread_atfork(NULL, NULL, after_fork);
}

static void
free_connection(struct bk_connection *c)
{
	bk_api_outbox_fini(c);
	bk_api_settings_fini(&c->settings);
	bk_buf_fini(&c->hub_command);
	bk_profile_fini(&c->profile);
	(void)pthread_mutex_destroy(&c->lock);
	free(c);
}

struct bk_connection *
bk_api_start(void)
{
	static pthread_once_t once = PTHREAD_ONCE_INIT;
	struct bk_connection *c = calloc(1, sizeof(*c));
	int error;

	(void)pthread_once(&once, init_process);
	if (c == NULL)
		return (NULL);
	c->generation = generation;
	c->references = 1;
	c->profile.common = &c->common;
	TAILQ_INIT(&c->tasks);
	bk_api_outbox_init(c);
	(void)pthread_mutex_init(&c->lock, NULL);
	if ((c->loop = bk_loop_new()) == NULL ||
	    (c->wake = bk_wake_new(c->loop, run_tasks, c)) == NULL)
		error = errno;
	else if ((error = bk_thread_start(&c->thread, thread_main, c)) == 0)
		return (c);
	free_loop(c);
	free_connection(c);
	errno = error;
	return (NULL);
}

bool
bk_api_is_usable(const struct bk_connection *c)
{
	const char *why;

	if (c == NULL)
		why = "the handle is NULL";
	else if (c->generation != generation)
		why =
		    "the handle was opened before a fork; connect again in the child";
	else if (bk_api_is_connection_thread())
		why = "the logger must not call the library";
	else
		return (true);
	(void)bk_api_fail(bk_api_why(), BK_INVALID, "%s", why);
	return (false);
}

void
bk_api_post(struct bk_connection *c, struct bk_api_task *task)
{
	if (task->is_queued)
		return;
	task->is_queued = true;
	TAILQ_INSERT_TAIL(&c->tasks, task, link);
	c->ntasks++;
	bk_wake_up(c->wake);
}

void
bk_api_withdraw(struct bk_connection *c, struct bk_api_task *task)
{
	if (!task->is_queued)
		return;
	task->is_queued = false;
	TAILQ_REMOVE(&c->tasks, task, link);
	c->ntasks--;
}

int64_t
bk_api_deadline(int timeout_ms)
{
	if (timeout_ms <= 0)
		return (timeout_ms < 0 ? BK_FOREVER : 0);
	return (bk_clock_now() + timeout_ms * BK_MS);
}

void
bk_api_hold(struct bk_connection *c)
{
	(void)pthread_mutex_lock(&c->lock);
	c->references++;
	(void)pthread_mutex_unlock(&c->lock);
}

void
bk_api_release(struct bk_connection *c)
{
	bool is_last;

	(void)pthread_mutex_lock(&c->lock);
	if ((is_last = --c->references == 0))
		bk_wake_up(c->wake);
	(void)pthread_mutex_unlock(&c->lock);
	if (!is_last)
		return;
	(void)pthread_join(c->thread, NULL);
	free_connection(c);
}
